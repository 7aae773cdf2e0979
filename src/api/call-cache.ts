/**
 * Caches results and responses for the length of one tool call, so that several readers can ask for the same data at the
 * cost of one request. The caches that outlive a call are in `response-cache.ts` and `caller-cache.ts`.
 */

import { LRUCache } from 'lru-cache';
import { derivedBy } from '../util/collections/derive.ts';
import { LIMIT_MS } from '../util/time/limits.ts';
import { type Endpoints, endpointIn, type Params, type Query } from './allow-list.ts';
import type { Backlog } from './backlog.ts';
import { type Call, isPartOfReport } from './call.ts';
import { lacksResponse, toApiError } from './errors.ts';
import type { ApiResponse } from './response.ts';
import type { Session } from './session.ts';

/** Large responses have a cache of their own, so that they don't evict the many small ones. */
const MAX_CACHE_CHARS = { small: 3 * 1024 * 1024, large: 6 * 1024 * 1024 };
const LARGE_RESPONSE_CHARS = 32 * 1024;

/**
 * Memoises a function for the length of a call, so that all parts of an answer use the same result.
 *
 * @param keyOf returns the cache key for the function's further arguments, if it has any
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

/** The cached responses of one tool call. In a scheduled report, all tool calls of one attempt share them. */
interface SharedCache {
  readonly small: LRUCache<string, ApiResponse>;
  readonly large: LRUCache<string, ApiResponse>;
  /** The errors with which the server responded, and when (in epoch milliseconds). Timeouts aren't among them. */
  readonly serverErrors: Map<string, { readonly error: unknown; readonly at: number }>;
}

function createSharedCache(): SharedCache {
  return {
    small: new LRUCache({ maxSize: MAX_CACHE_CHARS.small }),
    large: new LRUCache({ maxSize: MAX_CACHE_CHARS.large }),
    serverErrors: new Map(),
  };
}

/** Returns one cache for each attempt at a report and each session. An attempt is known by the backlog that its calls share. */
const reportCacheFor = derivedBy<Backlog, Session, SharedCache>(createSharedCache);

type CacheUser = Pick<Call<Endpoints>, 'memoised' | 'backlog' | 'session'>;

/** Returns the report's cache if the call is part of one, and otherwise the call's own. */
const cacheFor = oncePerCall((call: CacheUser) =>
  isPartOfReport(call) ? reportCacheFor(call.backlog, call.session) : createSharedCache(),
);

/** Returns what each failed request threw, including timeouts. Unlike `serverErrors`, this is never shared with other calls. */
const failuresFor = oncePerCall((_call: CacheUser) => new Map<string, unknown>());

/**
 * Returns a `get` that reuses the call's responses. It never repeats a request that has failed, because one that hung would
 * block another of the node's API workers. Requests that are still in flight are shared by the session.
 *
 * @param isLive whether an endpoint shows what is running now. Such a response expires after an ordinary call's time limit.
 */
export function sharingResponses<E extends Endpoints>(
  call: Call<E>,
  isLive: (path: string, query: Query) => boolean,
): Call<E>['get'] {
  return async (path, params, query = {}, options = {}) => {
    const { small, large, serverErrors } = cacheFor(call);
    const thrownInThisCall = failuresFor(call);
    const key = requestKey(path, params, query);
    if (thrownInThisCall.has(key)) throw thrownInThisCall.get(key);
    const askedAt = call.now();
    const serverError = serverErrors.get(key);
    if (serverError !== undefined && askedAt - serverError.at <= LIMIT_MS.call) throw serverError.error;

    function find(): ApiResponse | undefined {
      if (options.bypassCache) return undefined;
      const response = small.get(key) ?? large.get(key);
      const isOutdated = response !== undefined && askedAt - response.at > LIMIT_MS.call && isLive(path, query);
      return isOutdated ? undefined : response;
    }

    function save(response: ApiResponse): void {
      const isSingleUse = options.keep === 'never' || endpointIn(call.session.product.endpoints, path).isNeverReused;
      if (isSingleUse) return;
      // `find` looks in `small` first, where an older response would hide a new, large one.
      small.delete(key);
      const cache = response.chars < LARGE_RESPONSE_CHARS ? small : large;
      cache.set(key, response, { size: response.chars });
    }

    function recordAndRethrow(thrown: unknown): never {
      const error = toApiError(thrown);
      // A request that has left its queue to try another node may come back.
      if (error.isUnsent && options.shouldLeaveQueue !== undefined) throw thrown;
      thrownInThisCall.set(key, thrown);
      // Timeouts and cancellations aren't shared, because another call of the report may have more time.
      if (!lacksResponse(error) && error.kind !== 'cancelled') serverErrors.set(key, { error, at: call.now() });
      throw thrown;
    }

    const cached = find();
    if (cached !== undefined) return cached;
    // The session gets both functions too, because it may make the request wait while another reader fetches the same data.
    // It calls `find` again just before sending, and `save` the moment that a new response arrives.
    const store = { find, save };
    const response = await call.get(path, params, query, { store, ...options }).catch(recordAndRethrow);
    // A response from the session's own cache, or from a request that it joined, is still unsaved. Saving twice is harmless.
    // Leave out an old response that only this reader's `cachePolicy` allowed.
    const suitsAllReaders = options.cachePolicy === undefined || response.at >= askedAt;
    if (suitsAllReaders) save(response);
    return response;
  };
}

/** Empties the call's caches, so that it can start again after the cluster has changed. */
export function forgetReads(call: CacheUser): void {
  const { small, large, serverErrors } = cacheFor(call);
  for (const cache of [small, large, serverErrors, call.memoised]) cache.clear();
}

/** Returns a cache key that doesn't depend on the order of the parameters. */
function requestKey(path: string, params: Params, query: Query): string {
  const sortedNames = [...Object.keys(params), ...Object.keys(query)].sort();
  // Given a list of names, `JSON.stringify` writes each object's properties in that order.
  return JSON.stringify([path, params, query], sortedNames);
}
