/** Words the alarm on a storage that an answer recommends, or that backups are written to. */

import { evidenceWithDoubt } from '../../findings/evidence.ts';
import { titleOf } from '../../findings/finding.ts';
import { sentenceOf, whatHappened } from '../../findings/titles.ts';
import type { StorageAlarm } from '../../health/subject/examine-storages.ts';
import { storageLabel } from '../../pve/storage/read-storage.ts';
import type { FirstLines } from './first-lines.ts';

/** For example, `Storage nas is running out of space`. An alarm about what lies beneath the storage names both. */
export function describeStorageAlarm({ storage, alarm }: StorageAlarm): string {
  const sentence = sentenceOf([alarm]);
  return alarm.finding.on.storage === storage.storage ? sentence : `${sentence}, which can affect ${storageLabel(storage)}`;
}

/** Gives an alarm's severity and evidence. */
export function storageAlarmNote({ alarm }: StorageAlarm): string {
  return `${whatHappened(alarm)} (${alarm.severity}), ${titleOf(alarm.finding.on)}: ${evidenceWithDoubt(alarm.finding)}.`;
}

/** Drops the first alarm's sentence if it found no room in the opening, since `storageAlarmNote` would follow it. */
export function withoutRepeatedAlarm(lines: FirstLines, [first]: readonly StorageAlarm[]): FirstLines {
  const sentence = first && `${describeStorageAlarm(first)}.`;
  return { ...lines, asides: lines.asides?.filter((aside) => aside !== sentence) };
}
