/** Colours and orders guests by the alarms about their backups, so that those in trouble come first. */

import { type Alarms, isAlarm, type Level, WORST_FIRST, worstLevel } from './alarms.ts';
import type { Row } from './answers.ts';
import { groupByVerdict, kindOf } from './restore-verdict.ts';

/**
 * Returns the colour of a guest's cell. A guest that may lack a backup also takes the colour of a cluster-wide finding, such
 * as that there is no backup job at all.
 */
export function backupLevel(alarms: Alarms, guest: Row): Level {
  const mayLackBackup = ['old', 'none', 'unseen', 'no-job'].includes(kindOf(guest));
  return worstLevel([alarms('backup', guest['vmid']), mayLackBackup ? alarms('backup', 'cluster') : undefined]);
}

export interface BackupGroup {
  readonly words: string;
  readonly guests: readonly Row[];
  /** False only for the guests that have a fresh, complete backup and no alarm about it. */
  readonly isInTrouble: boolean;
}

function byLevel(a: Level, b: Level): number {
  return WORST_FIRST.indexOf(a) - WORST_FIRST.indexOf(b);
}

/**
 * Groups the guests by their verdicts. The groups, and the guests in each, are ordered by their worst alarm. If some
 * are unrated, the groups keep the order of their verdicts, or "No" would come after a warning about a fresh backup.
 */
export function groupWorstFirst(guests: readonly Row[], alarms: Alarms): readonly BackupGroup[] {
  const levelOf = (guest: Row): Level => backupLevel(alarms, guest);
  const hasAlarm = (guest: Row): boolean => isAlarm(levelOf(guest));
  const groupLevel = (group: BackupGroup): Level => worstLevel(group.guests.map(levelOf));
  const sorted = guests.toSorted((a, b) => byLevel(levelOf(a), levelOf(b)));
  const groups = groupByVerdict(sorted)
    .toReversed()
    .flatMap(({ kind, words, guests: group }): readonly BackupGroup[] => {
      if (kind !== 'fresh') return [{ words, guests: group, isInTrouble: true }];
      return [
        { words: `${words}, but with an alarm`, guests: group.filter(hasAlarm), isInTrouble: true },
        { words, guests: group.filter((guest) => !hasAlarm(guest)), isInTrouble: false },
      ];
    });
  const filled = groups.filter((group) => group.guests.length > 0);
  const hasUnrated = guests.some((guest) => levelOf(guest) === 'unrated');
  return hasUnrated ? filled : filled.sort((a, b) => byLevel(groupLevel(a), groupLevel(b)));
}
