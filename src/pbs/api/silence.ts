/**
 * Watches a call's requests to notice when a datastore, or the whole backup server, is silent: it has stopped responding. If
 * a request is slow, a ping shows which of the two is at fault. A "target" is a datastore's name, or `SERVER`.
 */
import { formatDuration } from '../../answer/units.ts';
import { isOutOfTime, withTimeout } from '../../api/call.ts';
import { ApiError, toApiError } from '../../api/errors.ts';
import type { ApiResponse } from '../../api/response.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import { perServer, type Silence, type UnguardedCall } from './server-call.ts';

/**
 * How long a silent datastore is left alone. The pause doubles each time, because every lost request blocks one of the
 * server's few hundred threads.
 *
 * Limit: the server may still be busy with a listing when the pause ends and that listing is retried.
 */
const PAUSE_MS = { first: 8_000, longest: 3_600_000 };
/** Stands for the server itself. No datastore can have this name. */
const SERVER = '';

/** A request whose response is outstanding. */
interface Wait {
  /** A datastore, or `SERVER` for a ping. */
  readonly target: string;
  readonly since: number;
  readonly response: Promise<ApiResponse>;
}

/** The state that outlives a call: how long each silent target is left alone, and all outstanding requests of this process. */
const sharedStateOf = perServer(() => ({
  pauses: new Map<string, { readonly ms: number; readonly until: number }>(),
  waits: new Set<Wait>(),
}));

/** Adds the methods that worker-guard.ts, its probes and its lock use. */
export interface Watch extends Silence {
  /** Watches a request: returns its response, and notes if none comes. `store` is the datastore that it opens, if any. */
  track(store: string | undefined, response: Promise<ApiResponse>): Promise<ApiResponse>;
  /** Throws if the datastore was silent in this call, or shortly before. */
  throwIfSilent(store: string): void;
  /** Notes that a datastore has so few snapshots that even cold disks list them within seconds. */
  noteSmall(store: string): void;
  /** Notes that a datastore's groups have been listed, which resets the doubling of its pause. */
  noteListed(store: string): void;
  /** Notes that the server hangs in an earlier request for the datastore. */
  noteHang(store: string, error: ApiError): void;
  /** How many requests for the datastore this process is waiting for. */
  countWaiting(store: string): number;
}

/**
 * Creates the watch for one call. A target counts as silent in three cases:
 * - A request to it has ended without a response (`silenceErrors`).
 * - A request to it is still outstanding, and overdue (`callWaits`).
 * - An earlier call found it silent, and it is still being left alone (`pauses`).
 */
export function createWatch(call: UnguardedCall): Watch {
  const { pauses, waits: processWaits } = sharedStateOf(call);
  const silenceErrors = new Map<string, ApiError>();
  const callWaits = new Set<Wait>();
  // When each target last responded in this call. Any successful request counts for `SERVER` too.
  const answeredAt = new Map<string, number>();
  const smallStores = new Set<string>();
  let pendingPing: Promise<unknown> | undefined;

  /** Awaits a response, and pings the server if it is slow or never comes. */
  async function track(target: string | undefined, response: Promise<ApiResponse>): Promise<ApiResponse> {
    const cancelPing = call.session.clock.after(LIMIT_MS.beforePing, sendPing, { inBackground: true });
    try {
      const answer = await (target === undefined ? response : awaitAndRecord({ target, since: call.now(), response }));
      answeredAt.set(SERVER, call.now());
      return answer;
    } catch (thrown) {
      if (mayStillRun(toApiError(thrown))) sendPing();
      throw thrown;
    } finally {
      cancelPing();
    }
  }

  /** Awaits a response, and records whether its target answered or was silent. */
  async function awaitAndRecord(wait: Wait): Promise<ApiResponse> {
    for (const set of [processWaits, callWaits]) set.add(wait);
    try {
      const answer = await wait.response;
      answeredAt.set(wait.target, call.now());
      return answer;
    } catch (thrown) {
      const error = toApiError(thrown);
      if (showsSilence(wait, error)) noteSilence(wait.target, error);
      throw error;
    } finally {
      for (const set of [processWaits, callWaits]) set.delete(wait);
    }
  }

  /** Whether a request's failure shows that its target is silent. */
  function showsSilence(wait: Wait, error: ApiError): boolean {
    if (!mayStillRun(error)) return false;
    // If the call's own deadline ended the request, the wait may have been too short to show anything.
    if (isOutOfTime(call)) return isOverdue(wait);
    // A connection that fails says something about the server, and nothing about a datastore.
    const isConnectionFailure = error.kind !== 'timeout' && error.status === undefined;
    return wait.target === SERVER || !isConnectionFailure;
  }

  /**
   * Whether a request has waited long enough for its target to count as silent. Any other answer from the target restarts
   * the wait, because it is then only busy. A large datastore that has answered once is never overdue.
   */
  function isOverdue({ target, since }: Wait): boolean {
    const waitedMs = call.now() - Math.max(since, answeredAt.get(target) ?? since);
    if (target === SERVER) return waitedMs >= LIMIT_MS.backupServerSilence.server;
    if (!answeredAt.has(target)) return waitedMs >= LIMIT_MS.backupServerSilence.unopened;
    return smallStores.has(target) && waitedMs >= LIMIT_MS.backupServerSilence.small;
  }

  /** Records the error, and starts a pause twice as long as the target's last one. */
  function noteSilence(target: string, error: ApiError): void {
    if (silenceErrors.has(target)) return;
    silenceErrors.set(target, error);
    const previousPauseMs = pauses.get(target)?.ms ?? 0;
    const ms = Math.min(PAUSE_MS.longest, Math.max(PAUSE_MS.first, 2 * previousPauseMs));
    pauses.set(target, { ms, until: call.now() + ms });
  }

  /** Checks that the server still responds. Skipped if it has answered nothing yet, which already shows that it is off. */
  function sendPing(): void {
    if (pendingPing !== undefined || !answeredAt.has(SERVER) || silenceErrors.has(SERVER)) return;
    // The result isn't needed here: `awaitAndRecord` records it.
    pendingPing = Promise.allSettled([
      awaitAndRecord({ target: SERVER, since: call.now(), response: call.get('/ping', {}) }),
    ]).then(() => {
      pendingPing = undefined;
    });
  }

  function isSilent(target: string): boolean {
    return silenceErrors.has(target) || [...callWaits].some((wait) => wait.target === target && isOverdue(wait));
  }

  return {
    track,
    isSilent,
    isSmall: (store) => smallStores.has(store),
    awaitSpinUp(maxMs) {
      const unansweredWaits = [...callWaits].filter(({ target }) => !answeredAt.has(target));
      const msLeft = ({ since }: Wait): number => Math.min(maxMs, since + LIMIT_MS.spinUp - call.now());
      return Promise.allSettled(unansweredWaits.map((wait) => withTimeout(call, msLeft(wait)).wait(wait.response)));
    },
    async hasStopped() {
      if (pendingPing !== undefined && !isSilent(SERVER))
        await withTimeout(call, LIMIT_MS.backupServerSilence.server).wait(pendingPing);
      return isSilent(SERVER);
    },
    throwIfSilent(store) {
      const pauseMsLeft = (pauses.get(store)?.until ?? 0) - call.now();
      if (pauseMsLeft > 0 && !silenceErrors.has(store)) {
        const message = `It did not respond earlier; next retry in ${formatDuration(pauseMsLeft / 1000)}.`;
        silenceErrors.set(store, new ApiError('timeout', message));
      }
      const error = silenceErrors.get(store);
      if (error !== undefined) throw error;
    },
    noteSmall: (store) => smallStores.add(store),
    noteListed: (store) => pauses.delete(store),
    noteHang: (store, error) => silenceErrors.set(store, error),
    countWaiting: (store) => [...processWaits].filter(({ target }) => target === store).length,
  };
}

/**
 * Whether the server may still be working on the request, or never got it. A status above 500 comes from a proxy, which may
 * have given up waiting. "Unable to acquire lock" means that the server gave up on its configuration's lock, as it does when
 * another request hangs while holding it.
 */
export function mayStillRun({ kind, status = 0, reason = '' }: ApiError): boolean {
  return kind === 'timeout' || kind === 'unreachable' || status > 500 || reason.includes('Unable to acquire lock');
}
