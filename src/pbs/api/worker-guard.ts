/**
 * Keeps a datastore that hangs from freezing the whole backup server. The server has one worker thread per core and never
 * cancels a request, so each request that opens a dead mount on a worker blocks that worker for good.
 *
 * Such a request must take a lock (worker-lock.ts), so that we never block more than one worker. A probe comes first
 * (probe.ts), so that we rarely block any. One risk remains: after a restart or a change to datastore.cfg, any client's
 * first request reopens all datastores while it holds a lock within the server.
 */

import { formatDuration } from '../../answer/units.ts';
import { endpointIn, type Params, type PathParams, type Query } from '../../api/allow-list.ts';
import { type ReadOptions, withTimeout } from '../../api/call.ts';
import { oncePerCall } from '../../api/call-cache.ts';
import { ApiError, lateError } from '../../api/errors.ts';
import { textOf } from '../../api/lenient.ts';
import type { ApiResponse } from '../../api/response.ts';
import { withoutCall } from '../../api/session.ts';
import { waitAtMost } from '../../util/time/clock.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import { type BackupServerEndpoint, endpoints } from './endpoints.ts';
import { isReadable, readListedDatastores } from './listed-datastores.ts';
import { createProbes } from './probe.ts';
import { needsAudit, readRights } from './rights.ts';
import type { ServerCall, UnguardedCall } from './server-call.ts';
import { createWatch } from './silence.ts';
import { createWorkerLock, HeldBack } from './worker-lock.ts';

const NAMESPACES = '/admin/datastore/{store}/namespace';
const GROUPS = '/admin/datastore/{store}/groups';
/** The share of a call's time that one step (probing, or the request itself) can take, so that the rest is still read. */
const STEP_TIME_SHARE = 0.55;

type Path = keyof typeof endpoints;
type Request<P extends Path = Path> = readonly [path: P, params: PathParams<P>, query?: Query | undefined];

/** Returns the same call with a `get` that applies the probes and the lock. */
export function withWorkerGuard(unguarded: UnguardedCall): ServerCall {
  const { clock } = unguarded.session;
  const watch = createWatch(unguarded);
  const call: ServerCall = { ...unguarded, silence: watch, get };
  const stepMs = call.remaining() * STEP_TIME_SHARE;
  const probes = createProbes(call, watch, (store) =>
    watch.track(store, unguarded.get('/admin/datastore/{store}/status', { store }, { verbose: true })),
  );
  const workerLock = createWorkerLock(call, watch);

  /** Lists a namespace's snapshots once per call, because both a probe and a reader ask for them. */
  const listAllSnapshots = oncePerCall(
    (_: ServerCall, store: string, ns: string) =>
      watch.track(store, unguarded.get('/admin/datastore/{store}/snapshots', { store }, { ns: textOf(ns) })),
    (store, ns) => `${store}/${ns}`,
  );

  /**
   * Sends a request. A time limit ends only the wait: the request goes on, so that `watch` learns whether its datastore is
   * silent.
   */
  async function get(path: Path, params: PathParams<Path>, query?: Query, { limit }: ReadOptions = {}): Promise<ApiResponse> {
    if (limit === undefined) return send(path, params, query);
    const msLeft = limit.deadline - clock.now();
    const response = msLeft > 0 ? await waitAtMost(clock, msLeft, send(path, params, query)) : undefined;
    if (response !== undefined) return response;
    throw new ApiError('timeout', `It did not respond within ${formatDuration(Math.max(0, limit.ms) / 1000)}.`);
  }

  /** Applies the precautions that the endpoint needs, according to what it `opens`. */
  async function send(...request: Request): Promise<ApiResponse> {
    const [path, params, query = {}] = request;
    const { opens } = endpointIn<BackupServerEndpoint>(endpoints, path);
    if (opens === 'no-datastore') return watch.track(undefined, unguarded.get(...request));
    if (opens === 'all-on-a-worker') return sendWithLock(request, undefined, await readEveryDatastore(call));
    const store = requiredStoreName(params, query);
    const namespace = textOf(query['ns']) ?? '';
    if (opens === 'off-the-workers') {
      const isUnfiltered = query['backup-type'] === undefined && query['backup-id'] === undefined;
      return isUnfiltered ? listAllSnapshots(call, store, namespace) : watch.track(store, unguarded.get(...request));
    }
    // The request opens one datastore on a worker.
    const groupsNamespace = path === GROUPS ? namespace : undefined;
    if (path === NAMESPACES || path === GROUPS) await withStepTimeout(probeListing(store, groupsNamespace));
    const response = await sendWithLock(request, store, [store]);
    if (path === GROUPS) watch.noteListed(store);
    return response;
  }

  /**
   * Probes before a listing of namespaces, or of the groups in `groupsNamespace`. A small datastore is probed in full, and a
   * large one gets only a look-up. But if a large one has readers that no task explains, which may be requests that hang, a
   * listing of groups is refused, and a listing of namespaces is probed in full.
   */
  async function probeListing(store: string, groupsNamespace: string | undefined): Promise<void> {
    await probes.lookUp(store);
    if (await probes.isSmall(store)) return probes.rehearse(store, groupsNamespace);
    if (!(await workerLock.hasUnexplainedReaders(store))) return;
    if (groupsNamespace !== undefined) throw new HeldBack('the datastore has readers that no task explains');
    await probes.rehearse(store, undefined);
  }

  /**
   * Probes the datastores, and sends the request once it has the lock. The probe comes first, so that a dead datastore holds
   * up no other. If it expires during the wait for the lock, both steps are repeated.
   *
   * @param store the datastore to blame if no response comes; undefined if the request opens all
   */
  async function sendWithLock(request: Request, store: string | undefined, stores: readonly string[]): Promise<ApiResponse> {
    const [path, params, query = {}] = request;
    await withStepTimeout(Promise.all(stores.map(probes.lookUp)));
    // If the endpoint needs a minimum release, read the server's now. The session would otherwise do so as part of the
    // request, and a failure would be blamed on the datastore.
    if (endpointIn<BackupServerEndpoint>(endpoints, path).since !== undefined) await call.release();
    let response: Promise<ApiResponse> | undefined;
    await workerLock.take(stores, () => {
      if (!stores.every(probes.isFresh)) return undefined;
      // The session merges the two `get` calls into one request. The first is the caller's. The second holds the lock, and
      // goes on if the caller gives up, as the server does.
      response = withStepTimeout(unguarded.get(path, params, query));
      // Avoid an unhandled rejection: the caller gets the failure below, once `take` has returned.
      void Promise.allSettled([response]);
      const detachedRequester = withoutCall(call.now() + LIMIT_MS.listenToBackupServer);
      return watch.track(store, call.session.get(path, params, query, detachedRequester));
    });
    // If `response` is unset, a probe had expired and nothing was sent.
    return response ?? sendWithLock(request, store, stores);
  }

  async function withStepTimeout<T>(step: Promise<T>): Promise<T> {
    const ended = await withTimeout(call, stepMs).wait(Promise.allSettled([step]));
    if (ended === undefined) throw lateError('It');
    return step;
  }

  return call;
}

function requiredStoreName(params: Params, query: Query): string {
  const store = params['store'] ?? query['store'];
  if (typeof store !== 'string') throw new Error('a request that opens a datastore must name it');
  return store;
}

/**
 * Returns the datastores to probe before a request that opens them all. Throws if some may be hidden from the token, because
 * the request would open those too, and they can't be probed.
 */
async function readEveryDatastore(call: ServerCall): Promise<readonly string[]> {
  const rights = await readRights(call);
  const { hidden } = rights.canSeeAll('datastores', 'Datastore.Audit', '/datastore');
  // A longer path than `/datastore/main` is only a namespace.
  const isWholeDatastore = (path: string): boolean => path.split('/').length <= 3;
  if (rights.ownAcl === undefined || hidden.some(({ path }) => isWholeDatastore(path))) throw needsAudit('/datastore');
  return (await readListedDatastores(call)).filter(isReadable).map(({ datastore }) => datastore);
}
