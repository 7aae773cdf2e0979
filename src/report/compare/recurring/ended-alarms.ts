/**
 * Remembers for eight days the alarms that have ended, so that one which returns can be recognised as recurring. Only those that
 * can end by themselves are remembered: high load can, whereas a crashed VM waits for a person, so each crash is news.
 */

import type { SavedFinding } from '../../../findings/health-run.ts';
import { isAlarm } from '../../../findings/severity.ts';
import { HOUR } from '../../../util/time/durations.ts';
import type { EndedAlarm } from '../../runs.ts';
import { isEvent } from '../finding-kinds.ts';
import type { PairedRuns } from '../paired-runs.ts';
import { ALL_CLEAR_AFTER_S } from './recurrence.ts';

/** Returns the ended alarms to save: today's, and those of the last eight days. Each is listed once, with its latest end. */
export function listEndedAlarms(runs: PairedRuns, endedToday: readonly SavedFinding[]): readonly EndedAlarm[] {
  const mayReturn = endedToday.filter((old) => isAlarm(old) && canEndByItself(old, runs));
  const ended = [...selectRecentlyEnded(runs), ...mayReturn.map((old) => ({ key: runs.keyOf(old), endedAt: runs.now.asOf }))];
  return [...new Map(ended.map((alarm) => [alarm.key, alarm])).values()];
}

/** Returns the alarms that earlier reports have seen end in the last eight days. */
export function selectRecentlyEnded({ before: { endedAlarms = [] }, now }: PairedRuns): readonly EndedAlarm[] {
  // The report of the eighth day still counts, even if it runs a little later than that of the all-clear.
  return endedAlarms.filter(({ endedAt }) => Math.abs(now.asOf - endedAt) < ALL_CLEAR_AFTER_S + HOUR);
}

function canEndByItself(old: SavedFinding, runs: PairedRuns): boolean {
  const check = runs.checkById.get(old.check);
  // A check that reports events names the single faults that do, such as a process that was killed at its memory limit.
  if (isEvent(old, runs)) return check?.faultsThatComeAndGo?.includes(old.fault ?? '') === true;
  // A side effect ends with the problem that it is listed `under`, such as a storage that is nearly full.
  const checkOfCause = runs.checkById.get(old.under ?? '');
  return check?.comesAndGoes === true || checkOfCause?.comesAndGoes === true;
}
