/** Before a report tells of a state that may pass, such as a server that is rebooting, it looks again. */

import { setTimeout as sleep } from 'node:timers/promises';
import { linePrinter } from './print-line.ts';

/** In milliseconds. Each look reads everything, so there are few. */
const PAUSES = [30_000, 90_000, 150_000];
/** A shorter pause changes nothing. */
const MIN_PAUSE_MS = 10_000;

type Look<T> = (signal?: AbortSignal) => Promise<T>;

/**
 * Returns the first look that shows nothing that may pass, or else the last that there is time for. Looks never overlap, and they
 * must share their sessions: these know which requests may still hold a worker, and don't repeat them.
 */
export async function lookUntilSettled<T>(look: Look<T>, mayPass: (seen: T) => boolean, budgetMs: number): Promise<T> {
  const deadline = Date.now() + budgetMs;
  let started = Date.now();
  let seen = await look();
  for (const longest of PAUSES) {
    const took = Date.now() - started;
    // A server that is back has more to read.
    const pause = Math.min(longest, deadline - Date.now() - 2 * took);
    if (!mayPass(seen) || pause < MIN_PAUSE_MS) break;
    if (process.stderr.isTTY)
      linePrinter('report')(`found a problem that may be temporary, such as a reboot: retrying in ${Math.round(pause / 1000)} s`);
    await sleep(pause);
    started = Date.now();
    seen = (await lookWithin(deadline - started, look)) ?? seen;
  }
  return seen;
}

/** Undefined if the time runs out: half a look could lack an accident that the one before it saw. */
async function lookWithin<T>(ms: number, look: Look<T>): Promise<T | undefined> {
  const signal = AbortSignal.timeout(Math.max(0, ms));
  try {
    const seen = await look(signal);
    return signal.aborted ? undefined : seen;
  } catch (thrown) {
    if (signal.aborted) return undefined;
    throw thrown;
  }
}
