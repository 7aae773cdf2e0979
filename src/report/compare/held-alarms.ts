/**
 * Applies the rules of hold-back.ts to today's new and worse alarms. Say that Monday's report announced a stale lock on guest 100,
 * and today that guest's last backup is too old because of it. This file chooses the earlier findings (`old`) that may explain
 * such an alarm, and notes which of the alarms that are held back a later report still has to announce.
 */

import type { CurrentFinding, SavedFinding } from '../../findings/health-run.ts';
import type { CarriedFinding } from '../runs.ts';
import { wasNeverAnnounced } from './announced.ts';
import type { FindingChange } from './classify-changes.ts';
import { isEvent } from './finding-kinds.ts';
import type { StatusLookup } from './finding-status.ts';
import { createHoldDecider, type EarlierFindings, type Hold } from './hold-back.ts';
import type { PairedRuns } from './paired-runs.ts';

interface History {
  readonly runs: PairedRuns;
  /** For each of today's findings that isn't new, the same one in the earlier run. */
  readonly earlierFindings: ReadonlyMap<CurrentFinding, CarriedFinding>;
  /** Says what has become of an earlier finding, and why. */
  readonly statusOf: StatusLookup;
  /** The earlier findings whose object has gone, such as a disk that was removed. */
  readonly noLongerListed: readonly CarriedFinding[];
}

interface HeldAlarms {
  /** Why each alarm is held back, or undefined if it is announced today. */
  readonly holds: ReadonlyMap<CurrentFinding, Hold | undefined>;
  /** The alarms that a later report has to announce, each with the severity that was last announced. */
  readonly postponed: ReadonlyMap<CurrentFinding, SavedFinding['toldAs']>;
}

export function holdBackAlarms(alarms: readonly FindingChange[], history: History): HeldAlarms {
  const { runs, earlierFindings } = history;
  const decideHold = createHoldDecider(sortEarlierFindings(history), runs);
  const holds = new Map(alarms.map(({ finding }) => [finding, decideHold(finding, earlierFindings.get(finding))]));
  const postponed = alarms.filter(({ finding }) => isAnnouncedLater(finding, holds.get(finding), runs));
  return { holds, postponed: new Map(postponed.map(({ finding, was }) => [finding, was ?? 'nothing'] as const)) };
}

function sortEarlierFindings({ runs, statusOf, noLongerListed }: History): EarlierFindings {
  const { earlier, carriedBefore: notSeenLastTime, gone } = runs;
  const withoutObject = new Set(noLongerListed);
  function canExplainAlarms(old: CarriedFinding): boolean {
    if (wasNeverAnnounced(old)) return false;
    // A finding whose object has gone mustn't hold back the news of what depended on that object.
    if (withoutObject.has(old)) return false;
    // Nor may a recurring warning that was away last time, and still is.
    if (notSeenLastTime.has(old) && statusOf(old).why === 'recurring') return false;
    // An accepted finding explains alarms only while it can't be checked. Its effects, which are normally accepted along with it,
    // show up as open then.
    return old.accepted !== true || statusOf(old).state === 'not checked';
  }
  return {
    possibleCauses: earlier.filter(canExplainAlarms),
    notSeenLastTime,
    goneToday: gone,
    uncheckedToday: gone.filter((old) => statusOf(old).state === 'not checked'),
    lacksOptionalData: (old) => statusOf(old).why === 'in doubt',
    openUntilNewerBackup: gone.filter((old) => statusOf(old).why === 'only logs'),
  };
}

/**
 * Whether the announcement is postponed. That is so for every alarm that is held back, with one exception: an event, such as the
 * unclean boot of a node that was known to be down, is never announced if it follows from a known problem or is being fixed.
 */
function isAnnouncedLater(finding: CurrentFinding, hold: Hold | undefined, runs: PairedRuns): boolean {
  if (hold === undefined) return false;
  const isDataMissing = hold === 'unchecked';
  return isDataMissing || !isEvent(finding, runs);
}
