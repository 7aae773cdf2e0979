/**
 * A clock on which computing takes no time, so that a busy machine changes no result. It moves only while something sleeps on it,
 * and nothing else is left to do. A timer alone, such as a client's time limit, never moves it.
 */
import { setImmediate } from 'node:timers/promises';

/** Work that yields to the event loop has gone on within this many turns. */
const IDLE_TURNS = 12;

export interface SimulatedClock {
  /** In epoch milliseconds. */
  now(): number;
  elapsed(): number;
  /** Returns a function that cancels the timer. */
  after(ms: number, run: () => void): () => void;
  /** Lets the time pass. The timers on the way run in order, each once the work of the one before is done. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
  /** Lets time pass until the work is done. */
  run<T>(work: Promise<T>): Promise<T>;
  /** Sets the date forward or back. Timers and the stopwatch don't notice. */
  skip(ms: number): void;
}

interface Timer {
  readonly at: number;
  run(): void;
}

export function createSimulatedClock(start: number): SimulatedClock {
  const timers = new Set<Timer>();
  let elapsed = 0;
  let skipped = 0;
  let sleepers = 0;
  let idleTurns = 0;
  let isMoving = false;

  function after(ms: number, run: () => void): () => void {
    // As in Node.js, a timer takes whole milliseconds, and at least one.
    const timer = { at: elapsed + Math.max(1, Math.ceil(ms)), run };
    timers.add(timer);
    idleTurns = 0;
    return () => {
      if (timers.delete(timer)) idleTurns = 0;
    };
  }

  async function move(): Promise<void> {
    isMoving = true;
    for (idleTurns = 0; sleepers > 0; idleTurns += 1) {
      if (idleTurns >= IDLE_TURNS) runNextTimer();
      await setImmediate();
    }
    isMoving = false;
  }

  function runNextTimer(): void {
    idleTurns = 0;
    if (timers.size === 0 || isUsingFiles()) return;
    const next = [...timers].reduce((first, timer) => (timer.at < first.at ? timer : first));
    timers.delete(next);
    elapsed = next.at;
    next.run();
  }

  function run<T>(work: Promise<T>): Promise<T> {
    sleepers += 1;
    if (!isMoving) void move();
    return work.finally(() => {
      sleepers -= 1;
    });
  }

  async function sleep(ms: number, signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted();
    await run(
      new Promise<void>((wake) => {
        after(ms, wake);
        signal?.addEventListener('abort', () => wake(), { once: true });
      }),
    );
    signal?.throwIfAborted();
  }

  return {
    now: () => start + skipped + elapsed,
    elapsed: () => elapsed,
    after,
    sleep,
    run,
    skip(ms) {
      skipped += ms;
    },
  };
}

function isUsingFiles(): boolean {
  return process.getActiveResourcesInfo().some((resource) => /^(?:FSReq|CloseReq)/.test(resource));
}
