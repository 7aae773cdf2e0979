/** Within a call, or one pass of a report, nothing is asked twice. What outlives a call is in `response-cache.ts` and `caller-cache.ts`. */

import { LRUCache } from 'lru-cache';
import { derivedBy } from '../util/collections/derive.ts';
import { LIMIT_MS } from '../util/time/limits.ts';
import { type Endpoints, endpointIn, type Params, type Query } from './allow-list.ts';
import type { Call } from './call.ts';
import { lacksResponse, toApiError } from './errors.ts';
import type { ApiResponse } from './response.ts';
import type { Session } from './session.ts';

/** A call that reads thousands of guests keeps only the responses that it used last. Large ones mustn't push out the many small ones. */
const MAX_CACHE_CHARS = { small: 3 * 1024 * 1024, large: 6 * 1024 * 1024 };
const LARGE_RESPONSE_CHARS = 32 * 1024;

/**
 * Makes a function run once per call, so that all parts of an answer rest on the same result.
 *
 * @param keyOf tells the function's arguments apart, if it has any
 */
export function oncePerCall<C extends Pick<Call<Endpoints>, 'memoised'>, T, A extends readonly unknown[] = []>(
  read: (call: C, ...args: A) => T,
  keyOf: (...args: A) => string = () => '',
): (call: C, ...args: A) => T {
  return (call, ...args) => {
    const results = call.memoised.get(read) ?? new Map<string, unknown>();
    call.memoised.set(read, results);
    const key = keyOf(...args);
    if (!results.has(key)) results.set(key, read(call, ...args));
    // The cast is safe, because results are keyed by the function that produced them.
    return results.get(key) as T;
  };
}

interface SharedCache {
  readonly small: LRUCache<string, ApiResponse>;
  readonly large: LRUCache<string, ApiResponse>;
  /** The errors that the server itself answered with, and when. */
  readonly errors: Map<string, { readonly error: unknown; readonly at: number }>;
}

const sharedCacheFor = derivedBy<object, Session, SharedCache>(() => ({
  small: new LRUCache({ maxSize: MAX_CACHE_CHARS.small }),
  large: new LRUCache({ maxSize: MAX_CACHE_CHARS.large }),
  errors: new Map(),
}));

const cachesFor = oncePerCall(({ backlog, session }: Pick<Call<Endpoints>, 'memoised' | 'backlog' | 'session'>) => ({
  // The questions of a report have one backlog for each pass.
  ...sharedCacheFor(backlog ?? {}, session),
  failures: new Map<string, unknown>(),
}));

/**
 * Returns a `get` that reuses the call's responses, and never repeats a request that has failed: one that hung would block another
 * worker. Requests that are still in flight are shared by the session.
 *
 * @param isLive whether a response says what is running now. A longer call, such as a report's, reads that again.
 */
export function sharingResponses<E extends Endpoints>(
  call: Call<E>,
  isLive: (path: string, query: Query) => boolean,
): Call<E>['get'] {
  return async (path, params, query = {}, options = {}) => {
    const { small, large, errors, failures } = cachesFor(call);
    const key = requestKey(path, params, query);
    if (failures.has(key)) throw failures.get(key);
    const askedAt = call.now();
    const serverError = errors.get(key);
    if (serverError !== undefined && askedAt - serverError.at <= LIMIT_MS.call) throw serverError.error;
    function find(): ApiResponse | undefined {
      const cached = options.bypassCache ? undefined : (small.get(key) ?? large.get(key));
      const isOutdated = cached !== undefined && askedAt - cached.at > LIMIT_MS.call && isLive(path, query);
      return isOutdated ? undefined : cached;
    }
    function keep(response: ApiResponse): void {
      if (options.keep === 'never' || endpointIn(call.session.product.endpoints, path).isReadAnew) return;
      small.delete(key);
      (response.chars < LARGE_RESPONSE_CHARS ? small : large).set(key, response, { size: response.chars });
    }
    const cached = find();
    if (cached !== undefined) return cached;
    const response = await call.get(path, params, query, { store: { find, keep }, ...options }).catch((thrown: unknown) => {
      failures.set(key, thrown);
      // Another question may have more time.
      const error = toApiError(thrown);
      if (!lacksResponse(error) && error.kind !== 'cancelled') errors.set(key, { error, at: call.now() });
      throw thrown;
    });
    // What an earlier call has left is only for the readers that accept its age.
    if (options.cachePolicy === undefined || response.at >= askedAt) keep(response);
    return response;
  };
}

/** For a call that starts over, because the cluster has changed. */
export function forgetReads(call: Pick<Call<Endpoints>, 'memoised' | 'backlog' | 'session'>): void {
  const { small, large, errors } = cachesFor(call);
  for (const store of [small, large, errors, call.memoised]) store.clear();
}

/** Readers give the same parameters in any order. */
function requestKey(path: string, params: Params, query: Query): string {
  const names = [...Object.keys(params), ...Object.keys(query)];
  return JSON.stringify([path, params, query], names.sort());
}
