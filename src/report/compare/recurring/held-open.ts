/**
 * Keeps a recurring finding open while it is away, until it has been away for eight days. A storage that hovers around its limit
 * then gets one all-clear at the end, and not one for every good day.
 *
 * A finding is *away* if the reader knows of it, and today's run has checked it and found it gone or only an info.
 */

import type { Recurrence } from '../../../findings/health-run.ts';
import { hasPassed } from '../../../util/time/has-passed.ts';
import type { CarriedFinding } from '../../runs.ts';
import { wasAnnouncedAsOpen, wasPostponed } from '../announced.ts';
import { RESOLVED, type StatusLookup } from '../finding-status.ts';
import type { PairedRuns } from '../paired-runs.ts';
import { findCriticalSuccessor } from '../successors.ts';
import { ALL_CLEAR_AFTER_S } from './recurrence.ts';
import { selectWaiting } from './summaries.ts';

interface HeldOpen {
  /** The findings that are away and stay open, as the next report must know them. */
  readonly heldOpen: readonly CarriedFinding[];
  /** The other findings that are away. */
  readonly endedToday: readonly CarriedFinding[];
  /** Says what has become of an earlier finding, allowing for those that come and go. */
  readonly statusOf: StatusLookup;
}

const AWAITING_RETURN: Recurrence = { returnedAt: undefined, isAnnounced: false };

/** @param ordinaryStatusOf says what has become of an earlier finding, if it doesn't come and go */
export function holdRecurring(runs: PairedRuns, ordinaryStatusOf: StatusLookup): HeldOpen {
  const away = selectAway(runs, ordinaryStatusOf);
  // A return that ended before it was announced doesn't count.
  const recurring = away.filter((old) => old.recurrence !== undefined && !wasPostponed(old));
  // After a wrong clock, a finding may seem to have been seen in the future.
  const recentlySeen = recurring.filter(({ seenAt }) => !hasPassed(ALL_CLEAR_AFTER_S, Math.abs(runs.now.asOf - seenAt)));
  const held = new Set([...recentlySeen, ...selectWaiting({ away, recurring, recentlySeen }, runs)]);
  const dueAllClear = new Set(recurring.filter((old) => !held.has(old)));
  return {
    heldOpen: away.filter((old) => held.has(old)).map((old) => ({ ...old, recurrence: old.recurrence && AWAITING_RETURN })),
    endedToday: away.filter((old) => !held.has(old)),
    statusOf(old) {
      if (held.has(old)) return { state: 'open', why: 'recurring' };
      if (!dueAllClear.has(old)) return ordinaryStatusOf(old);
      const successor = findCriticalSuccessor(old, runs);
      return successor === undefined ? RESOLVED : { state: 'open', why: 'taken over', successor };
    },
  };
}

function selectAway({ gone, nowInfo }: PairedRuns, statusOf: StatusLookup): readonly CarriedFinding[] {
  // Infos and events count too, because an unused storage and some of the journal's faults come and go.
  const announced = [...gone, ...nowInfo].filter(wasAnnouncedAsOpen);
  // A finding that can't be checked isn't known to be away. Nor is one whose disk was removed, or whose job is off.
  return announced.filter((old) => statusOf(old).state !== 'not checked' && statusOf(old).why !== 'object gone');
}
