import type { Clock } from '../util/time/clock.ts';
import { cancelledError, outOfTimeError } from './errors.ts';

/** A timer can fire this much before the clock shows its time. */
const TIMER_TOLERANCE_MS = 5;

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
  /** The latest of their deadlines. */
  deadline: number;
}

/** @param throwIfLate to call just before sending, since the request may have waited in a queue */
type Start<T> = (signal: AbortSignal, throwIfLate: () => void) => Promise<T>;

/**
 * Joins the request that is in flight under `key`, or starts one. Each caller gives up on its own; the request is cancelled only
 * when no callers are left waiting.
 */
export type ShareRequest<T> = (key: string, limit: WaitLimit, start: Start<T>) => Promise<T>;

export function createSharedRequests<T>(clock: Clock): ShareRequest<T> {
  const inFlight = new Map<string, InFlight<T>>();

  function startRequest(key: string, start: Start<T>, deadline: number): InFlight<T> {
    const abort = new AbortController();
    // At a call's deadline, its requests are cancelled one by one, and each frees a slot. Without this check, every queued request
    // would be sent just before its own turn to be cancelled, and the server would still work on all of them.
    const throwIfLate = (): void => {
      const latestDeadline = inFlight.get(key)?.deadline ?? deadline;
      if (clock.now() >= latestDeadline - TIMER_TOLERANCE_MS) throw outOfTimeError();
    };
    const result = start(abort.signal, throwIfLate).finally(() => {
      // If this request was cancelled, a new one may have taken its key.
      const isStillCurrent = inFlight.get(key)?.abort === abort;
      if (isStillCurrent) inFlight.delete(key);
    });
    const request = { result, abort, waiting: 0, deadline };
    inFlight.set(key, request);
    return request;
  }

  return (key, { signal, deadline }, start) => {
    // An abort event that has already fired would never reach our listener.
    if (signal.aborted) return Promise.reject(cancelledError());
    const running = inFlight.get(key);
    const request = running === undefined || running.abort.signal.aborted ? startRequest(key, start, deadline) : running;
    request.deadline = Math.max(request.deadline, deadline);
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
