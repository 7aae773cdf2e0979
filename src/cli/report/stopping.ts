/**
 * Ends all of a run's work on a signal to stop. One handler must serve it all: with one for each cluster, the first to finish
 * would end the process while the others still wait for their last responses.
 */

import { closeOnSignal } from '../../server/close-on-signal.ts';

type Close = () => Promise<unknown>;

/**
 * Runs `work`, and calls `close` if a signal comes meanwhile. After a signal, no work starts and none returns, so that a read
 * which the signal has cancelled is never saved or sent as a failure of its cluster.
 */
export type RunStoppable = <T>(work: () => Promise<T>, close: Close) => Promise<T>;

/** @param listen replaces the process's signals, for tests */
export function createStoppableRunner(listen: (close: Close) => () => void = closeOnSignal): RunStoppable {
  const running = new Set<{ readonly close: Close }>();
  let restoreSignals: (() => void) | undefined;
  let untilProcessEnds: Promise<never> | undefined;

  function closeAll(): Promise<unknown> {
    untilProcessEnds = new Promise(() => undefined);
    return Promise.allSettled([...running].map(({ close }) => close()));
  }

  return async (work, close) => {
    if (untilProcessEnds !== undefined) return untilProcessEnds;
    const entry = { close };
    if (running.size === 0) restoreSignals = listen(closeAll);
    running.add(entry);
    try {
      return await work();
    } finally {
      running.delete(entry);
      if (running.size === 0) restoreSignals?.();
      await untilProcessEnds;
    }
  };
}

export const runStoppable: RunStoppable = createStoppableRunner();
