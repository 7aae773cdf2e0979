/**
 * A scheduled report can read the cluster several times, and only its last attempt counts. If something hangs meanwhile,
 * requests that worked before are held back. This file answers them from the earlier attempts.
 */

import { LRUCache } from 'lru-cache';
import type { Params } from '../../api/allow-list.ts';
import type { Call } from '../../api/call.ts';
import { isHang, toApiError } from '../../api/errors.ts';
import type { ApiResponse } from '../../api/response.ts';
import type { Session } from '../../api/session.ts';
import { endpointSpec, type endpoints } from './endpoints.ts';
import { isSameRequest, lostRequestsOn } from './lost-requests.ts';

type Get = Call<typeof endpoints>['get'];

const MAX_CACHE_CHARS = 16 * 1024 * 1024;

const responsesBySession = new WeakMap<Session, LRUCache<string, ApiResponse>>();

/**
 * Returns the same reader, except that in a report, a request that is held back gets its last response. Otherwise a disk that hangs
 * would hide another's errors. A response that can't change is reused too.
 */
export function withEarlierAttempts(session: Session, get: Get): Get {
  if (!session.isForReport) return get;
  const responses = responsesBySession.get(session) ?? new LRUCache<string, ApiResponse>({ maxSize: MAX_CACHE_CHARS });
  responsesBySession.set(session, responses);

  return async (path, params, query, options) => {
    const isImmutable = options?.keep === 'for good';
    if (!isImmutable && endpointSpec(path).blocks === 'nothing') return get(path, params, query, options);
    const { node }: Params = params;
    const key = JSON.stringify([path, params, query]);
    try {
      const cached = isImmutable ? responses.get(key) : undefined;
      const response = cached ?? (await get(path, params, query, options));
      responses.set(key, response, { size: Math.max(1, response.chars) });
      return response;
    } catch (thrown) {
      const error = toApiError(thrown);
      const earlier = responses.get(key);
      const isLostItself = lostRequestsOn(session.ledger, String(node)).some((lost) =>
        isSameRequest(lost, { path, params, query: query ?? {} }),
      );
      const wasHeldBack = isHang(error) && error.isUnsent;
      if (wasHeldBack && !isLostItself && earlier !== undefined) return earlier;
      responses.delete(key);
      throw thrown;
    }
  };
}
