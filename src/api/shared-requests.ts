import type { Clock } from '../util/time/clock.ts';
import { cancelledError, outOfTimeError } from './errors.ts';

/** How long a caller is willing to wait. */
export interface WaitLimit {
  readonly signal: AbortSignal;
  /** In epoch milliseconds. */
  readonly deadline: number;
}

interface InFlight<T> {
  readonly result: Promise<T>;
  readonly abort: AbortController;
  /** The number of callers that are waiting for the result. */
  waiting: number;
}

/**
 * Joins the request that is in flight under `key`, or starts one. Each caller gives up on its own; the request is cancelled only
 * when no callers are left waiting.
 */
export type ShareRequest<T> = (key: string, limit: WaitLimit, start: (signal: AbortSignal) => Promise<T>) => Promise<T>;

export function createSharedRequests<T>(clock: Clock): ShareRequest<T> {
  const inFlight = new Map<string, InFlight<T>>();

  function startRequest(key: string, start: (signal: AbortSignal) => Promise<T>): InFlight<T> {
    const abort = new AbortController();
    const result = start(abort.signal).finally(() => {
      // If this request was cancelled, a new one may have taken its key.
      const isStillCurrent = inFlight.get(key)?.abort === abort;
      if (isStillCurrent) inFlight.delete(key);
    });
    const request = { result, abort, waiting: 0 };
    inFlight.set(key, request);
    return request;
  }

  return (key, { signal, deadline }, start) => {
    // An abort event that has already fired would never reach our listener.
    if (signal.aborted) return Promise.reject(cancelledError());
    const running = inFlight.get(key);
    const request = running === undefined || running.abort.signal.aborted ? startRequest(key, start) : running;
    return waitFor(request, { signal, deadline }, clock);
  };
}

function waitFor<T>(request: InFlight<T>, { signal, deadline }: WaitLimit, clock: Clock): Promise<T> {
  request.waiting += 1;
  return new Promise<T>((resolve, reject) => {
    const stopWatching = (): void => {
      cancelTimer();
      signal.removeEventListener('abort', onAbort);
    };
    const giveUp = (error: Error): void => {
      stopWatching();
      request.waiting -= 1;
      if (request.waiting === 0) request.abort.abort();
      reject(error);
    };
    const onAbort = (): void => giveUp(cancelledError());
    const cancelTimer = clock.after(deadline - clock.now(), () => giveUp(outOfTimeError()));
    signal.addEventListener('abort', onAbort, { once: true });
    request.result.then(resolve, reject).finally(stopWatching);
  });
}
