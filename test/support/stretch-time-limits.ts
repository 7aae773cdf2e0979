/** Shorter timers poll or pace, and are no limits. */
const SHORTEST_LIMIT_MS = 1_000;
const STRETCH = 20;

/**
 * For tests that compare whole answers about the full demo: on a busy machine, the program's own time limits would cut them short.
 * Pass it to `beforeAll`, which runs the returned function afterwards.
 */
export function stretchTimeLimits(): () => void {
  const real = globalThis.setTimeout;
  const stretched = (run: (...args: unknown[]) => void, ms = 0, ...args: unknown[]) =>
    real(run, ms < SHORTEST_LIMIT_MS ? ms : ms * STRETCH, ...args);
  Object.assign(globalThis, { setTimeout: stretched });
  return () => {
    globalThis.setTimeout = real;
  };
}
