/**
 * Keeps a datastore that hangs from freezing the whole backup server. The server has one worker thread per core and never
 * cancels a request, so each request that opens a dead mount on a worker blocks that worker for good.
 *
 * Three things guard such a request:
 * - A probe comes first, so that we rarely block a worker. It opens the datastore on a separate thread: a look-up tries one
 *   name, and a rehearsal opens what the real request will.
 * - A lock admits one such request at a time, so that we never block more than one worker.
 * - A watch notes which datastores are silent, so that they aren't asked again at once.
 *
 * One risk remains: after a restart or a change to datastore.cfg, any client's first request reopens all datastores while it
 * holds a lock within the server.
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

/** The datastores that a request opens on a worker. */
interface Opened {
  readonly stores: readonly string[];
  /** The datastore that counts as silent if no response comes. A request that opens them all can't blame any. */
  readonly storeToBlame?: string;
}

/** One request to the server, which two parties wait for. */
interface SentRequest {
  /** Rejects when the caller's time is up. */
  readonly forCaller: Promise<ApiResponse>;
  /** Outlasts the caller, as the work on the server does. The lock is held meanwhile. */
  readonly forLock: Promise<ApiResponse>;
}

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
    if (opens === 'all-on-a-worker') return sendWithLock(request, { stores: await readEveryDatastore(call) });
    const store = requiredStoreName(params, query);
    const namespace = textOf(query['ns']) ?? '';
    if (opens === 'off-the-workers') {
      const isUnfiltered = query['backup-type'] === undefined && query['backup-id'] === undefined;
      return isUnfiltered ? listAllSnapshots(call, store, namespace) : watch.track(store, unguarded.get(...request));
    }
    // The request opens one datastore on a worker.
    const groupsNamespace = path === GROUPS ? namespace : undefined;
    if (path === NAMESPACES || path === GROUPS) await withStepTimeout(probeListing(store, groupsNamespace));
    const response = await sendWithLock(request, { stores: [store], storeToBlame: store });
    if (path === GROUPS) watch.noteListed(store);
    return response;
  }

  /** Probes before a listing of the groups in `groupsNamespace` or, without that, a listing of namespaces. */
  async function probeListing(store: string, groupsNamespace: string | undefined): Promise<void> {
    await probes.lookUp(store);
    if (await probes.isSmall(store)) return probes.rehearse(store, groupsNamespace);
    // Rehearsing on a large datastore is costly, so the look-up must do, unless something may hang there already.
    const mayHaveLostRequest = await workerLock.hasUnexplainedReaders(store);
    if (!mayHaveLostRequest) return;
    const listsGroups = groupsNamespace !== undefined;
    if (listsGroups) throw new HeldBack('the datastore has readers that no task explains');
    await probes.rehearse(store, undefined);
  }

  /**
   * Probes the datastores, waits for the lock, and sends the request. The probes come before the lock, so that a dead
   * datastore holds up no other. If they have expired by the time the lock is ours, we start again.
   */
  async function sendWithLock(request: Request, opened: Opened): Promise<ApiResponse> {
    const [path] = request;
    await withStepTimeout(Promise.all(opened.stores.map(probes.lookUp)));
    // Get the release into the cache now. If it were read as part of the request, its failure would be blamed on the datastore.
    const needsRelease = endpointIn<BackupServerEndpoint>(endpoints, path).since !== undefined;
    if (needsRelease) await call.release();
    const sent = await workerLock.take(opened.stores, () => sendIfProbesAreFresh(request, opened));
    return sent === undefined ? sendWithLock(request, opened) : sent.forCaller;
  }

  function sendIfProbesAreFresh([path, params, query = {}]: Request, { stores, storeToBlame }: Opened): SentRequest | undefined {
    if (!stores.every(probes.isFresh)) return undefined;
    const forCaller = withStepTimeout(unguarded.get(path, params, query));
    // Avoid an unhandled rejection: it can fail before `sendWithLock` returns it.
    void Promise.allSettled([forCaller]);
    // This sends nothing more: the session joins it to the identical request above, but with a deadline of its own.
    const patientRequester = withoutCall(call.now() + LIMIT_MS.listenToBackupServer);
    const forLock = watch.track(storeToBlame, call.session.get(path, params, query, patientRequester));
    return { forCaller, forLock };
  }

  /** Returns the step's result, or throws if it takes longer than `stepMs`. */
  async function withStepTimeout<T>(step: Promise<T>): Promise<T> {
    const hasEnded = (await withTimeout(call, stepMs).wait(Promise.allSettled([step]))) !== undefined;
    if (!hasEnded) throw lateError('It');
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
  const canRuleOutNoAccess = rights.ownAcl !== undefined;
  if (!canRuleOutNoAccess || hidden.some(({ path }) => isWholeDatastore(path))) throw needsAudit('/datastore');
  return (await readListedDatastores(call)).filter(isReadable).map(({ datastore }) => datastore);
}
