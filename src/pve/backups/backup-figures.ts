/** How long each guest of a backup task took, and how much data that was, going by the task's log. */

import { sizeOf } from '../../api/lenient.ts';
import { HOUR, MINUTE } from '../../util/time/durations.ts';
import type { LogLine } from '../tasks/read-task-log.ts';
import { backupStepOf } from '../tasks/task-failure.ts';

/** A figure is absent if the log doesn't give it. */
export interface BackupFigures {
  /** In seconds. */
  took?: number | undefined;
  /** In bytes: what was read of a VM's disks, packed of a container, or found changed in one for a backup server. */
  transferred?: number | undefined;
  archiveSize?: number | undefined;
  /** The disks that had to be read whole although they go to a backup server, each with the state of its dirty bitmap. */
  bitmaps: string[];
}

const TRANSFERRED = /^INFO: (?:transferred |Total bytes written: |\S+: had to backup )(\d[\d.]*(?: [KMGTP]?i?B)?)/;
const ARCHIVE_SIZE = /^INFO: archive file size: (\S+)/;
/** Not that of `tpmstate0-backup`, which is new in every run. */
const UNUSED_BITMAP = /^INFO: (\w+): dirty-bitmap status: (?!OK)(.+)/;
const START_OR_FAILURE_TIME = /^INFO: (Backup started|Failed) at (\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d)$/;

export function backupFigures(lines: readonly LogLine[]): ReadonlyMap<number, Readonly<BackupFigures>> {
  const byGuest = new Map<number, BackupFigures>();
  let figures: BackupFigures = { bitmaps: [] };
  let startedAtMs: number | undefined;
  for (const { text } of lines) {
    const boundary = backupStepOf(text);
    // A guest that can't be found fails without having started.
    if (boundary !== undefined && !byGuest.has(boundary.vmid)) {
      figures = { bitmaps: [] };
      startedAtMs = undefined;
      byGuest.set(boundary.vmid, figures);
    }
    if (boundary?.step === 'finished') figures.took = durationIn(text);
    // Only the node's clock tells how long a failed backup took.
    const [, event, day, time] = START_OR_FAILURE_TIME.exec(text) ?? [];
    if (event === 'Backup started') startedAtMs = Date.parse(`${day}T${time}Z`);
    if (event === 'Failed' && startedAtMs !== undefined)
      figures.took = Math.max(0, Date.parse(`${day}T${time}Z`) - startedAtMs) / 1000;
    const amount = sizeOf(TRANSFERRED.exec(text)?.[1]?.replace(' ', ''));
    // A container has a line for each of its archives.
    if (amount !== undefined) figures.transferred = (figures.transferred ?? 0) + amount;
    figures.archiveSize ??= sizeOf(ARCHIVE_SIZE.exec(text)?.[1]);
    const [, disk, state] = UNUSED_BITMAP.exec(text) ?? [];
    if (disk !== undefined) figures.bitmaps.push(`${disk} bitmap ${state?.replace(/^existing bitmap /, '')}`);
  }
  return byGuest;
}

export function durationIn(line: string): number | undefined {
  const [, hours, minutes, seconds] = /\((\d+):(\d\d):(\d\d)\)/.exec(line) ?? [];
  return hours === undefined ? undefined : Number(hours) * HOUR + Number(minutes) * MINUTE + Number(seconds);
}
