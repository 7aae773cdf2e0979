import { systemClock } from '../util/time/clock.ts';

/** Reports that one more item of a long read is done. `done` and `total` count only that read; a call can have several. */
export type ProgressReporter = (done: number, total: number) => void;

/**
 * Delays the first progress message, because most calls finish before anyone could read it, and a message sent together with the
 * result can get lost.
 */
const FIRST_DELAY_MS = 1_000;
const MIN_INTERVAL_MS = 500;

/**
 * Joins a call's reads into one running count, whose total grows as further reads start. Reports nothing during the first second,
 * then at most every half second.
 */
export function throttleProgress(report: ProgressReporter, now: () => number = systemClock.now): ProgressReporter {
  let nextReportAt = now() + FIRST_DELAY_MS;
  let overallDone = 0;
  let overallTotal = 0;
  return (done, total) => {
    overallDone += 1;
    const remainingInThisRead = total - done;
    overallTotal = Math.max(overallTotal, overallDone + remainingInThisRead);
    if (now() < nextReportAt || overallDone >= overallTotal) return;
    nextReportAt = now() + MIN_INTERVAL_MS;
    report(overallDone, overallTotal);
  };
}
