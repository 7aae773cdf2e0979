/**
 * Follows a storage that is unreachable, but that nothing needs at the moment, such as an old NAS. That is only an info, and gets
 * no all-clear, so it counts as recurring from its first absence:
 *
 *     day 1        unreachable   announced, unless the storage is usually away
 *     day 2        reachable     no message
 *     days 3, 4    unreachable   no message
 *     day 5        unreachable   announced, because it has lasted two days, unless the storage is usually away for that long
 */

import { CHECK } from '../../../findings/check-ids.ts';
import type { CurrentFinding, SavedFinding } from '../../../findings/health-run.ts';
import { hasLastedTwoDays, markAsPresent, ORDINARY, type Tracking } from './recurrence.ts';

export function isUnusedStorageAbsent({ check, severity }: SavedFinding): boolean {
  return check === CHECK.storageUnreachable && severity === 'info';
}

/** @param old the same finding in the earlier run, if the reader knows of it */
export function trackUnusedStorage(finding: CurrentFinding, old: SavedFinding | undefined, now: number): Tracking {
  const isUnexpected = finding.isUnexpectedAbsence === true;
  // Day 1: the absence is announced as a new finding, if at all.
  if (old === undefined) return { recurrence: { returnedAt: now, isAnnounced: isUnexpected }, isDue: false };
  // The absence began as an alarm, when the storage was still in use.
  if (old.severity !== 'info' || old.recurrence === undefined) return ORDINARY;
  // Days 3 to 5. The storage stays recurring even once it is announced.
  const recurrence = markAsPresent(old.recurrence, now);
  const isDue = isUnexpected && !recurrence.isAnnounced && hasLastedTwoDays(recurrence, now);
  return { recurrence: isDue ? { ...recurrence, isAnnounced: true } : recurrence, isDue };
}
