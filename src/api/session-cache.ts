/**
 * Decides how long one token's responses and errors are cached:
 *
 * | what | for whom | for how long |
 * | --- | --- | --- |
 * | a response | every reader | the endpoint's `cacheMs` |
 * | a response | the gate (the check for likely hangs) and `last` | the endpoint's `keepMs` |
 * | a response or lasting error | readers that accept older data | the reader's `cachePolicy.ms` |
 * | a missing privilege (403) | every reader | 2 s |
 *
 * Within those lifetimes, `admitCached` decides whether an entry is still recent enough for a tool call. A call has a cache of its
 * own too (call-cache.ts), and so do a scheduled report's later attempts (src/pve/api/earlier-attempts.ts).
 */

import type { Clock } from '../util/time/clock.ts';
import { endpointIn } from './allow-list.ts';
import type { ApiError } from './errors.ts';
import { admitCached, type CachePolicy, type CallFreshness } from './freshness.ts';
import type { GateRequest, Product } from './product.ts';
import type { ApiResponse } from './response.ts';
import { createResponseCache, type ResponseCache } from './response-cache.ts';

/** An error is cached without a body. */
const ERROR_BODY_CHARS = 0;

interface SessionCache extends Pick<ResponseCache, 'last' | 'size' | 'clear'> {
  /** Returns a response that the reader can reuse. Throws instead if the request is cached as having failed. */
  find(
    request: Required<GateRequest>,
    pathAndQuery: string,
    reader: { readonly cachePolicy?: CachePolicy; readonly freshness?: CallFreshness },
  ): ApiResponse | undefined;
  keepResponse(
    request: { path: string; pathAndQuery: string },
    response: ApiResponse,
    bodyChars: number,
    cachePolicy?: CachePolicy,
  ): void;
  /** Keeps a missing privilege, and any error that the reader's policy calls lasting. */
  keepErrorIfLasting(pathAndQuery: string, error: ApiError, cachePolicy?: CachePolicy): void;
}

export function createSessionCache(product: Product, clock: Clock): SessionCache {
  const cache = createResponseCache(clock);
  return {
    find(request, pathAndQuery, reader) {
      const { cacheMs = 0 } = endpointIn(product.endpoints, request.path);
      const cached = cache.find(pathAndQuery, Math.max(cacheMs, reader.cachePolicy?.ms ?? 0));
      // Nothing is cached that is recent enough for this call. The request may still have been denied a moment ago.
      if (cached === undefined || !admitCached(product, request, cached, reader)) {
        cache.throwIfDenied(pathAndQuery);
        return undefined;
      }
      if ('error' in cached) throw cached.error;
      return cached;
    },
    keepResponse({ path, pathAndQuery }, response, bodyChars, cachePolicy) {
      const { cacheMs = 0, keepMs = 0 } = endpointIn(product.endpoints, path);
      cache.keep(pathAndQuery, response, bodyChars, Math.max(cacheMs, keepMs, cachePolicy?.ms ?? 0));
    },
    keepErrorIfLasting(pathAndQuery, error, cachePolicy) {
      if (error.kind === 'forbidden') cache.keepDenial(pathAndQuery, error);
      else if (cachePolicy?.isLasting?.(error) === true)
        cache.keep(pathAndQuery, { error, at: clock.now() }, ERROR_BODY_CHARS, cachePolicy.ms);
    },
    last: cache.last,
    size: cache.size,
    clear: cache.clear,
  };
}
