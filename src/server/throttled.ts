/** Reports the progress of a long read. */
export type Report = (done: number, total: number, what: string) => void;

/**
 * Delays the first progress message, because most calls finish before anyone could read it, and a message sent together with the
 * result can get lost.
 */
const AFTER_MS = 1_000;
const EVERY_MS = 500;

/** Drops progress reports during the first second, then forwards at most one every half second. */
export function throttled(report: Report, now: () => number = Date.now): Report {
  let next = now() + AFTER_MS;
  let last = 0;
  return (done, total, what) => {
    if (now() < next || done <= last || done >= total) return;
    next = now() + EVERY_MS;
    last = done;
    report(done, total, what);
  };
}
