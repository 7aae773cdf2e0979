/** Lets a request that may cost a node its last slot wait until the others are done. */
import { type Clock, waitAtMost } from '../../util/time/clock.ts';

/** A request that follows from an answer is sent within this many milliseconds. */
const QUIET_MS = 200;

export interface Traffic {
  track<T>(request: Promise<T>): Promise<T>;
  /** Waits until no request is queued or under way, but no longer than `maxMs`. */
  untilQuiet(maxMs: number): Promise<unknown>;
}

export function createTraffic(clock: Clock): Traffic {
  let openRequests = 0;
  let lastEndedAt = 0;
  /** All waiters share it, so that the first to go on doesn't keep the others waiting. */
  let quiet: Promise<void> | undefined;

  async function pollUntilQuiet(): Promise<void> {
    do await clock.sleep(QUIET_MS);
    while (openRequests > 0 || clock.elapsed() - lastEndedAt < QUIET_MS);
    quiet = undefined;
  }

  return {
    track(request) {
      openRequests += 1;
      return request.finally(() => {
        openRequests -= 1;
        lastEndedAt = clock.elapsed();
      });
    },
    untilQuiet(maxMs) {
      quiet ??= pollUntilQuiet();
      return waitAtMost(clock, maxMs, quiet);
    },
  };
}
