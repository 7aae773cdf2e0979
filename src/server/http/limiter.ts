import { LRUCache } from 'lru-cache';
import { systemClock } from '../../util/time/clock.ts';
import type { CallerLimits } from './options.ts';

/** Why a request is refused. */
export interface Overload {
  readonly refused: 'rate' | 'concurrency' | 'batch';
  readonly retryAfterSeconds: number;
}

interface Admitted {
  readonly refused?: undefined;
  /**
   * Counts a batch's additional messages (all but the first) against the caller's limits. Returns undefined if no limit is
   * exceeded.
   */
  add(messages: number): Overload | undefined;
  /** Must be called when the request has ended. */
  release(): void;
}

export type Admission = Admitted | Overload;

/** Limits each caller's message rate and concurrency. */
export interface Limiter {
  /**
   * Call this before reading the request body, because buffering the body already uses memory. The request counts as one message
   * until `add` is called.
   */
  admit(caller: string, limits: CallerLimits): Admission;
}

interface Account {
  /** How many messages are left in the bucket. */
  tokens: number;
  /** When the bucket was last refilled, in epoch milliseconds. */
  at: number;
  running: number;
}

/**
 * Maximum number of callers to track, since a proxy can send any number of names. The least recently seen callers are evicted
 * first.
 */
const MAX_ACCOUNTS = 10_000;

/** Gives each caller a token bucket holding one minute's worth of messages, plus a count of messages in flight. */
export function createLimiter(now: () => number = systemClock.now): Limiter {
  const accounts = new LRUCache<string, Account>({ max: MAX_ACCOUNTS });

  /** Refills the bucket and takes the messages from it, or returns the limit that they would exceed. */
  function take(account: Account, { ratePerMinute, maxConcurrent }: CallerLimits, messages: number): Overload | undefined {
    const time = now();
    // Setting the clock back must not drain a caller's bucket.
    const elapsedMs = Math.max(0, time - account.at);
    account.tokens = Math.min(ratePerMinute, account.tokens + (elapsedMs * ratePerMinute) / 60_000);
    account.at = time;
    if (account.tokens < messages) {
      const waitSeconds = ((messages - account.tokens) * 60) / ratePerMinute;
      return { refused: 'rate', retryAfterSeconds: Math.max(1, Math.ceil(waitSeconds)) };
    }
    if (account.running + messages > maxConcurrent) return { refused: 'concurrency', retryAfterSeconds: 1 };
    account.tokens -= messages;
    account.running += messages;
    return undefined;
  }

  return {
    admit(caller, limits) {
      const account = accounts.get(caller) ?? { tokens: limits.ratePerMinute, at: now(), running: 0 };
      accounts.set(caller, account);
      const overload = take(account, limits, 1);
      if (overload !== undefined) return overload;
      let heldMessages = 1;
      return {
        add(messages) {
          // Retrying wouldn't help: the batch alone exceeds the limit.
          if (messages + 1 > Math.min(limits.maxConcurrent, limits.ratePerMinute))
            return { refused: 'batch', retryAfterSeconds: 0 };
          const batchOverload = messages === 0 ? undefined : take(account, limits, messages);
          if (batchOverload === undefined) heldMessages += messages;
          return batchOverload;
        },
        release() {
          account.running -= heldMessages;
          heldMessages = 0;
        },
      };
    },
  };
}
