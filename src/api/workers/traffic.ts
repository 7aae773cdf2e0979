/**
 * Tracks a session's open requests, so that one which could block a node (see limiter.ts) can wait until the others are
 * done.
 */
import { type Clock, waitAtMost } from '../../util/time/clock.ts';

/** The session counts as quiet after this long without a request. A follow-up request would have been sent by then. */
const QUIET_MS = 200;

export interface Traffic {
  track<T>(request: Promise<T>): Promise<T>;
  /** Waits until no request is queued or under way, but no longer than `maxMs`. */
  untilQuiet(maxMs: number): Promise<unknown>;
}

export function createTraffic(clock: Clock): Traffic {
  let openRequests = 0;
  let lastEndedAt = 0;
  /**
   * The running poll. All waiters share it, so that the first to resume doesn't keep the others waiting with its own
   * request.
   */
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
