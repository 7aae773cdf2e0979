/** Reads the cluster again before a report announces a problem that may be temporary, such as a server that is rebooting. */

import { abortAfter, type Clock } from '../../util/time/clock.ts';
import { linePrinter } from '../print-line.ts';

/** The pause before each retry. Each attempt reads everything, so there are few. */
const PAUSES_MS = [30_000, 90_000, 150_000];
/** A shorter pause changes nothing. */
const MIN_PAUSE_MS = 10_000;

type Attempt<T> = (signal?: AbortSignal) => Promise<T>;

/**
 * Returns the first result without a problem that may be temporary, or else the last that there is time for. Attempts never
 * overlap, and must share their sessions: these know which requests may still hold a worker, and don't repeat them.
 */
export async function retryUntilSettled<T>(
  clock: Clock,
  attempt: Attempt<T>,
  isUnsettled: (result: T) => boolean,
  budgetMs: number,
  printLine: (line: string) => void = linePrinter('report'),
): Promise<T> {
  const deadline = clock.now() + budgetMs;
  let started = clock.now();
  let result = await attempt();
  for (const maxPause of PAUSES_MS) {
    const lastDuration = clock.now() - started;
    // Leave twice the time of the last attempt, because a server that is back has more to read.
    const pause = Math.min(maxPause, deadline - clock.now() - 2 * lastDuration);
    if (!isUnsettled(result) || pause < MIN_PAUSE_MS) break;
    if (process.stderr.isTTY)
      printLine(`found a problem that may be temporary, such as a reboot: retrying in ${Math.round(pause / 1000)} s`);
    await clock.sleep(pause);
    started = clock.now();
    result = (await attemptUntilAborted(abortAfter(clock, deadline - started), attempt)) ?? result;
  }
  return result;
}

/** Returns undefined if the time runs out, because a partial result could lack a problem that the previous attempt found. */
async function attemptUntilAborted<T>(signal: AbortSignal, attempt: Attempt<T>): Promise<T | undefined> {
  try {
    const result = await attempt(signal);
    return signal.aborted ? undefined : result;
  } catch (thrown) {
    if (signal.aborted) return undefined;
    throw thrown;
  }
}
