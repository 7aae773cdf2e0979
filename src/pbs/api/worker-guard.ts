/**
 * Keeps a datastore that hangs from freezing the whole backup server. The server has one worker thread per core and never cancels
 * a request, so each request that opens a dead mount on a worker takes that worker for good.
 *
 * Such a request needs its turn (worker-turn.ts), so that we never hold more than one. A probe comes first (probe.ts), so that we
 * rarely hold any. One risk stays: after a restart or a change to datastore.cfg, any client's first request reopens all datastores
 * under a lock.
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
import { createTurns, HeldBack } from './worker-turn.ts';

const NAMESPACES = '/admin/datastore/{store}/namespace';
const GROUPS = '/admin/datastore/{store}/groups';
/** The part of a call's time that one step can take, so that the rest of the answer is still read. */
const STEP_TIME_SHARE = 0.55;

type Path = keyof typeof endpoints;
type Request<P extends Path = Path> = readonly [path: P, params: PathParams<P>, query?: Query | undefined];

export function withWorkerGuard(unguarded: UnguardedCall): ServerCall {
  const { clock } = unguarded.session;
  const watch = createWatch(unguarded);
  const call: ServerCall = { ...unguarded, silence: watch, get };
  const stepMs = call.remaining() * STEP_TIME_SHARE;
  const probes = createProbes(call, watch, (store) =>
    watch.over(store, unguarded.get('/admin/datastore/{store}/status', { store }, { verbose: true })),
  );
  const workerLock = createTurns(call, watch);

  /** A probe and a reader both ask for this. */
  const listAllSnapshots = oncePerCall(
    (_: ServerCall, store: string, ns: string) =>
      watch.over(store, unguarded.get('/admin/datastore/{store}/snapshots', { store }, { ns: textOf(ns) })),
    (store, ns) => `${store}/${ns}`,
  );

  /** A shorter deadline ends only the wait. The request goes on, so that the watch learns whether its datastore is silent. */
  async function get(path: Path, params: PathParams<Path>, query?: Query, { limit }: ReadOptions = {}): Promise<ApiResponse> {
    if (limit === undefined) return send(path, params, query);
    const msLeft = limit.deadline - clock.now();
    const response = msLeft > 0 ? await waitAtMost(clock, msLeft, send(path, params, query)) : undefined;
    if (response !== undefined) return response;
    throw new ApiError('timeout', `It did not respond within ${formatDuration(Math.max(0, limit.ms) / 1000)}.`);
  }

  async function send(...request: Request): Promise<ApiResponse> {
    const [path, params, query = {}] = request;
    const { opens } = endpointIn<BackupServerEndpoint>(endpoints, path);
    if (opens === 'no-datastore') return watch.over(undefined, unguarded.get(...request));
    if (opens === 'all-on-a-worker') return sendWithLock(request, undefined, await readEveryDatastore(call));
    const store = storeIn(params, query);
    const namespace = textOf(query['ns']) ?? '';
    if (opens === 'off-the-workers') {
      const isUnfiltered = query['backup-type'] === undefined && query['backup-id'] === undefined;
      return isUnfiltered ? listAllSnapshots(call, store, namespace) : watch.over(store, unguarded.get(...request));
    }
    const groupsNamespace = path === GROUPS ? namespace : undefined;
    if (path === NAMESPACES || path === GROUPS) await withStepTimeout(probeListing(store, groupsNamespace));
    const response = await sendWithLock(request, store, [store]);
    if (path === GROUPS) watch.noteListed(store);
    return response;
  }

  async function probeListing(store: string, groupsNamespace: string | undefined): Promise<void> {
    await probes.lookUp(store);
    if (await probes.isSmall(store)) return probes.rehearse(store, groupsNamespace);
    if (!(await workerLock.isInDoubt(store))) return;
    if (groupsNamespace !== undefined) throw new HeldBack('the datastore has readers that no task explains');
    await probes.rehearse(store, undefined);
  }

  /** The probe comes before the queue, so that a dead datastore holds up no other. If it expires there, it is made again. */
  async function sendWithLock(request: Request, store: string | undefined, stores: readonly string[]): Promise<ApiResponse> {
    const [path, params, query = {}] = request;
    await withStepTimeout(Promise.all(stores.map(probes.lookUp)));
    // The session may ask for the release first, and a failure of that says nothing about the datastore.
    if (endpointIn<BackupServerEndpoint>(endpoints, path).since !== undefined) await call.release();
    let response: Promise<ApiResponse> | undefined;
    await workerLock.take(stores, () => {
      if (!stores.every(probes.isFresh)) return undefined;
      // The session sends the two as one request. The second goes on if the caller leaves, as the server does.
      response = withStepTimeout(unguarded.get(path, params, query));
      // The caller gets a failure below, once the turn is over.
      void Promise.allSettled([response]);
      const detachedRequester = withoutCall(call.now() + LIMIT_MS.listenToBackupServer);
      return watch.over(store, call.session.get(path, params, query, detachedRequester));
    });
    return response ?? sendWithLock(request, store, stores);
  }

  async function withStepTimeout<T>(step: Promise<T>): Promise<T> {
    const ended = await withTimeout(call, stepMs).wait(Promise.allSettled([step]));
    if (ended === undefined) throw lateError('It');
    return step;
  }

  return call;
}

function storeIn(params: Params, query: Query): string {
  const store = params['store'] ?? query['store'];
  if (typeof store !== 'string') throw new Error('a request that opens a datastore must name it');
  return store;
}

/** A route that opens every datastore also opens those that the token can't see, and so can't probe. */
async function readEveryDatastore(call: ServerCall): Promise<readonly string[]> {
  const rights = await readRights(call);
  const { hidden } = rights.canSeeAll('datastores', 'Datastore.Audit', '/datastore');
  const isWholeDatastore = (path: string): boolean => path.split('/').length <= 3;
  if (rights.ownAcl === undefined || hidden.some(({ path }) => isWholeDatastore(path))) throw needsAudit('/datastore');
  return (await readListedDatastores(call)).filter(isReadable).map(({ datastore }) => datastore);
}
