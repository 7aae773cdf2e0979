import { LRUCache } from 'lru-cache';
import { type Clock, systemClock } from '../util/time/clock.ts';
import type { ApiError } from './errors.ts';
import type { ApiResponse } from './response.ts';

const MAX_CHARS = 48 * 1024 * 1024;
/** What an entry costs besides its body, so that the size limit also bounds the number of small entries. */
const ENTRY_CHARS = 1_000;
/** How long a 403 response is cached, in milliseconds. */
const DENIED_MS = 2_000;
const MAX_DENIALS = 500;

interface Failure {
  readonly error: ApiError;
  /** In epoch milliseconds. */
  readonly at: number;
}

/** One token's recent responses, by path and query. */
export interface ResponseCache {
  /** Returns the response or failure, if it is at most `maxAgeMs` old. */
  find(key: string, maxAgeMs: number): ApiResponse | Failure | undefined;
  /** Throws if the request has just been denied. */
  throwIfDenied(key: string): void;
  /** Returns the cached response whatever its age, and never throws. */
  last(key: string): ApiResponse | undefined;
  /** Keeps a response for `ms` milliseconds, or for as long as the one that it replaces would have been kept. */
  keep(key: string, response: ApiResponse | Failure, chars: number, ms: number): void;
  /** Remembers briefly that the token lacks the privilege for this request (403), and drops its cached response. */
  keepDenial(key: string, error: ApiError): void;
  /** Total size of the cached responses, in characters. */
  size(): number;
  clear(): void;
}

export function createResponseCache(clock: Clock): ResponseCache {
  // Makes the caches read our clock, afresh at each look-up.
  const timing = { ttlResolution: 0, perf: clock };
  // Evict entries as soon as they expire. Otherwise hundreds of idle sessions could each keep a cluster inventory in memory.
  // That takes the real clock: with one that stands still, each entry's timer would be set again for ever.
  const ttlAutopurge = clock === systemClock;
  const responses = new LRUCache<string, ApiResponse | Failure>({ maxSize: MAX_CHARS, ttlAutopurge, ...timing });
  const denials = new LRUCache<string, ApiError>({ max: MAX_DENIALS, ttl: DENIED_MS, ...timing });
  return {
    find(key, maxAgeMs) {
      const response = maxAgeMs > 0 ? responses.get(key) : undefined;
      return response !== undefined && clock.now() - response.at <= maxAgeMs ? response : undefined;
    },
    throwIfDenied(key) {
      const denial = denials.get(key);
      if (denial !== undefined) throw denial;
    },
    last(key) {
      const response = responses.peek(key);
      return response !== undefined && 'data' in response ? response : undefined;
    },
    keep(key, response, chars, ms) {
      const ttl = Math.ceil(Math.max(ms, responses.getRemainingTTL(key)));
      if (ttl > 0) responses.set(key, response, { ttl, size: chars + ENTRY_CHARS });
    },
    keepDenial(key, error) {
      responses.delete(key);
      denials.set(key, error);
    },
    size: () => responses.calculatedSize,
    clear() {
      responses.clear();
      denials.clear();
    },
  };
}
