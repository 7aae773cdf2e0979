/** The only source of time and timers. The runtime hands it down, so that a test can put its own in its place. */
export interface Clock {
  /** The date, in epoch milliseconds. */
  now(): number;
  /** A stopwatch: the milliseconds since the program started. It goes on even if the date is set back. */
  elapsed(): number;
  /** Sets a timer, and returns a function that cancels it. One in the background doesn't keep the program from ending. */
  after(ms: number, run: () => void, options?: { readonly inBackground: boolean }): () => void;
  sleep(ms: number): Promise<void>;
}

export const systemClock: Clock = {
  now: () => Date.now(),
  elapsed: () => performance.now(),
  after(ms, run, options) {
    const timer = setTimeout(run, Math.max(0, ms));
    if (options?.inBackground) timer.unref();
    return () => clearTimeout(timer);
  },
  sleep: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
};

/** Waits for `work`, and returns undefined if it takes longer than `ms`. The work isn't cancelled. Readers use `call.wait`. */
export function waitAtMost<T>(clock: Clock, ms: number, work: Promise<T>): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const cancel = clock.after(ms, () => resolve(undefined));
    work.then(resolve, reject).finally(cancel);
  });
}

export function abortAfter(clock: Clock, ms: number): AbortSignal {
  const limit = new AbortController();
  clock.after(ms, () => limit.abort(new DOMException(`no answer within ${ms / 1000} s`, 'TimeoutError')), { inBackground: true });
  return limit.signal;
}
