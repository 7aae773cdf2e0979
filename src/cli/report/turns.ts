/** Runs jobs one after another, without letting one that hangs hold up the rest. */

import { type Clock, waitAtMost } from '../../util/time/clock.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';

/** A job has stalled if it takes fewer steps within `LIMIT_MS.stalledTurn`. A healthy cluster sends many times as many responses. */
const MIN_STEPS = 10;

/** Starts the job once the one before it has ended or stalled. A job calls `noteStep` whenever it makes progress. */
export type TakeTurn = <T>(job: (noteStep: () => void) => Promise<T>) => Promise<T>;

/**
 * A job that has stalled goes on beside the later ones.
 *
 * Limit: a stalled report and the next one are then in memory together. A cluster that is slow, but responds, keeps its turn.
 */
export function createTurns(clock: Clock): TakeTurn {
  let lastTurn: Promise<void> = Promise.resolve();
  return (job) => {
    let steps = 0;
    function noteStep(): void {
      steps += 1;
    }
    const result = lastTurn.then(() => job(noteStep));
    const ended = Promise.allSettled([result]);

    async function waitForEndOrStall(): Promise<void> {
      for (;;) {
        const stepsBefore = steps;
        const hasEnded = (await waitAtMost(clock, LIMIT_MS.stalledTurn, ended)) !== undefined;
        if (hasEnded || steps - stepsBefore < MIN_STEPS) return;
      }
    }
    lastTurn = lastTurn.then(waitForEndOrStall);
    return result;
  };
}
