/** Within a call, nothing is asked twice. What outlives a call is in `response-cache.ts` and `caller-memory.ts`. */

import { LRUCache } from 'lru-cache';
import { LIMIT_MS } from '../util/time/limits.ts';
import { type Endpoints, endpointIn } from './allow-list.ts';
import type { Call } from './call.ts';
import type { ApiResponse } from './response.ts';

/** A call that reads thousands of guests keeps only the responses that it used last. */
const MAX_CHARS = 8 * 1024 * 1024;

/**
 * Makes a function run once per call, so that all parts of an answer rest on the same result.
 *
 * @param keyOf tells the function's arguments apart, if it has any
 */
export function oncePerCall<C extends Pick<Call<Endpoints>, 'started'>, T, A extends readonly unknown[] = []>(
  read: (call: C, ...args: A) => T,
  keyOf: (...args: A) => string = () => '',
): (call: C, ...args: A) => T {
  return (call, ...args) => {
    const results = call.started.get(read) ?? new Map<string, unknown>();
    call.started.set(read, results);
    const key = keyOf(...args);
    if (!results.has(key)) results.set(key, read(call, ...args));
    // The cast is safe, because results are keyed by the function that produced them.
    return results.get(key) as T;
  };
}

const outcomesOf = oncePerCall(({ now }: Pick<Call<Endpoints>, 'started' | 'now'>) => ({
  // A longer call, such as a report's, reads again.
  responses: new LRUCache<string, ApiResponse>({ maxSize: MAX_CHARS, ttl: LIMIT_MS.call, ttlResolution: 0, perf: { now } }),
  failures: new Map<string, unknown>(),
}));

/**
 * Returns a `get` that reuses the call's responses, and never repeats a request that has failed: one that hung would block another
 * worker. Requests that are still in flight are shared by the session.
 */
export function sharingResponses<E extends Endpoints>(call: Call<E>): Call<E>['get'] {
  return async (path, params, query = {}, options = {}) => {
    const { responses, failures } = outcomesOf(call);
    const key = JSON.stringify([path, params, query]);
    if (failures.has(key)) throw failures.get(key);
    const known = responses.get(key);
    if (known !== undefined) return known;
    const askedAt = call.now();
    const response = await call.get(path, params, query, options).catch((thrown: unknown) => {
      failures.set(key, thrown);
      throw thrown;
    });
    // What an earlier call has left is only for the readers that accept its age.
    const isRemembered = options.memory !== undefined && response.at < askedAt;
    const { isReadAnew = false } = endpointIn(call.session.product.endpoints, path);
    if (!isRemembered && !isReadAnew) responses.set(key, response, { size: response.chars });
    return response;
  };
}
