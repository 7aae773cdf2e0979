import { systemClock } from '../util/time/clock.ts';

/** Reports that one more item of a long read is done. `done` and `total` count only that read; a call can have several. */
export type ProgressReporter = (done: number, total: number) => void;

/**
 * Delays the first progress message, because most calls finish before anyone could read it, and a message sent together with the
 * result can get lost.
 */
const AFTER_MS = 1_000;
const EVERY_MS = 500;

/**
 * Joins a call's reads into one running count, whose total grows as further reads start. Reports nothing during the first second,
 * then at most every half second.
 */
export function throttled(report: ProgressReporter, now: () => number = systemClock.now): ProgressReporter {
  let next = now() + AFTER_MS;
  let count = 0;
  let known = 0;
  return (done, total) => {
    count += 1;
    known = Math.max(known, count + total - done);
    if (now() < next || count >= known) return;
    next = now() + EVERY_MS;
    report(count, known);
  };
}
