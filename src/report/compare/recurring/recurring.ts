/**
 * Recognises a warning that comes and goes, so that it costs a few messages, and not one a day. Take a storage that hovers around
 * its limit:
 *
 *     day 1        nearly full   announced
 *     day 2        fine          announced as resolved (the *all-clear*), and remembered by ended-alarms.ts
 *     day 3        nearly full   announced once more, as recurring, because it is back within eight days
 *     days 4 to 8  on and off    no message, because held-open.ts keeps it open
 *     day 16       fine          the all-clear, because it has been away for eight days
 *
 * A return that lasts two days, or turns critical, is an ordinary fault again, and is announced unless it was already.
 *
 * `finding` is today's, and `old` is the same finding in the earlier run, if the reader knows of it.
 */

import { CHECK } from '../../../findings/check-ids.ts';
import type { CurrentFinding, Recurrence, SavedFinding } from '../../../findings/health-run.ts';
import { wasNeverAnnounced } from '../announced.ts';
import type { FindingChange } from '../classify-changes.ts';
import { isEvent } from '../finding-kinds.ts';
import type { PairedRuns } from '../paired-runs.ts';
import { selectRecentlyEnded } from './ended-alarms.ts';
import { hasLastedTwoDays, markAsPresent, ORDINARY, type Tracking } from './recurrence.ts';
import { isSummary } from './summaries.ts';
import { isUnusedStorageAbsent, trackUnusedStorage } from './unused-storages.ts';

export interface Returns {
  /** Today's recurring findings, each with its state to save. */
  readonly recurrences: ReadonlyMap<CurrentFinding, Recurrence>;
  /** The findings that returned in silence, and have now lasted long enough to be announced. */
  readonly dueAnnouncements: readonly FindingChange[];
}

/** Works out which of today's open findings are returns of an earlier one. */
export function trackReturns(runs: PairedRuns, earlierFindings: ReadonlyMap<CurrentFinding, SavedFinding>): Returns {
  const endedKeys = new Set(selectRecentlyEnded(runs).map(({ key }) => key));
  const recurrences = new Map<CurrentFinding, Recurrence>();
  const dueAnnouncements: FindingChange[] = [];
  for (const finding of runs.now.findings.filter(({ accepted }) => accepted !== true)) {
    const earlier = earlierFindings.get(finding);
    const old = earlier === undefined || wasNeverAnnounced(earlier) ? undefined : earlier;
    const { recurrence, isDue } = isUnusedStorageAbsent(finding)
      ? trackUnusedStorage(finding, old, runs.now.asOf)
      : trackWarning(finding, old, endedKeys, runs);
    if (recurrence !== undefined) recurrences.set(finding, recurrence);
    if (isDue) dueAnnouncements.push({ kind: 'new', finding });
  }
  return { recurrences, dueAnnouncements };
}

/** @param endedKeys the alarms that have ended in the last eight days */
function trackWarning(
  finding: CurrentFinding,
  old: SavedFinding | undefined,
  endedKeys: ReadonlySet<string>,
  runs: PairedRuns,
): Tracking {
  const now = runs.now.asOf;
  // Day 3: a warning is back after its all-clear. In between, it was gone or only an info.
  const isNewWarning = finding.severity === 'warning' && (old === undefined || old.severity === 'info');
  if (isNewWarning && endedKeys.has(runs.keyOf(finding)))
    return { recurrence: { returnedAt: now, isAnnounced: true }, isDue: false };
  // The finding wasn't recurring, or has changed its severity.
  if (old?.recurrence === undefined || old.severity !== finding.severity) return ORDINARY;
  // Days 4 to 8: it goes on recurring, until a return lasts.
  const recurrence = markAsPresent(old.recurrence, now);
  const isOrdinaryAgain = hasLastedTwoDays(recurrence, now) && !normallyLastsForDays(finding, runs);
  return isOrdinaryAgain ? { recurrence: undefined, isDue: !recurrence.isAnnounced } : { recurrence, isDue: false };
}

/**
 * Whether being present for days says nothing about the finding:
 * - an event, such as a process that is killed every night, has returned each time
 * - a summary, such as "Backup job fails often", covers many days
 * - a storage that is usually away, such as a NAS that sleeps, is so for days
 */
function normallyLastsForDays(finding: CurrentFinding, runs: PairedRuns): boolean {
  const isUsualAbsence = finding.check === CHECK.storageUnreachable && finding.isUnexpectedAbsence !== true;
  return isEvent(finding, runs) || isSummary(finding, runs) || isUsualAbsence;
}
