/**
 * A *recurring* finding comes and goes: each day it is either present or *away*, and each stretch of presence is a *return*.
 * A report saves it with a `recurrence`, which says when the present return began, and whether the reader has heard of it.
 */

import type { Recurrence } from '../../../findings/health-run.ts';
import { DAY } from '../../../util/time/durations.ts';
import { hasPassed } from '../../../util/time/has-passed.ts';

/** How long a recurring finding must be away to count as ended. A day more than a week, so that a weekly rhythm counts. */
export const ALL_CLEAR_AFTER_S = 8 * DAY;

/** What a report does about one of today's findings. */
export interface Tracking {
  /** The state to save, or undefined for an ordinary finding. */
  readonly recurrence: Recurrence | undefined;
  /** True if the finding returned in silence, and has now lasted long enough to be announced. */
  readonly isDue: boolean;
}

export const ORDINARY: Tracking = { recurrence: undefined, isDue: false };

/** Sets `returnedAt` to now if the finding was away until today, or if a wrong clock has put its return in the future. */
export function markAsPresent(recurrence: Recurrence, now: number): Recurrence {
  return { ...recurrence, returnedAt: Math.min(recurrence.returnedAt ?? now, now) };
}

export function hasLastedTwoDays({ returnedAt }: Recurrence, now: number): boolean {
  return returnedAt !== undefined && hasPassed(2 * DAY, now - returnedAt);
}
