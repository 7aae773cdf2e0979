/**
 * Keeps a datastore that hangs from freezing the whole backup server. The server has one worker thread per core and never cancels
 * a request, so each request that opens a dead mount on a worker takes that worker for good.
 *
 * Such a request is sent only right after a proof that its datastore responds, which needs no memory of earlier calls. A mount can
 * still die in between, so a server gets one such request at a time, and none after one has gone unanswered.
 */
import pLimit, { type LimitFunction } from 'p-limit';
import { endpointIn, type Params, type PathParams, type Query } from '../../api/allow-list.ts';
import { ApiError, cancelledError, outOfTimeError, toApiError } from '../../api/errors.ts';
import { textOf } from '../../api/lenient.ts';
import { attempt } from '../../api/reading.ts';
import type { ApiResponse } from '../../api/response.ts';
import { withTimeout } from '../../promises/with-timeout.ts';
import { type BackupServerEndpoint, endpoints } from './endpoints.ts';
import { isReadable, readListedDatastores } from './listed-datastores.ts';
import { createProofs, type Opened } from './proof.ts';
import { needsAudit, readRights } from './rights.ts';
import { rememberSampleGroup } from './sample-group.ts';
import { perServer, type ServerCall, type UnguardedCall } from './server-call.ts';
import { createWatch, isUnanswered } from './silence.ts';

/** How long a request waits to see whether the datastore that holds it back has recovered. */
const RECOVERY_MS = 2_000;
/** Longer than any request's own timeout. */
const UNHURRIED_MS = 3_600_000;
/** Stands for a route that opens every datastore. No datastore can have this name. */
const ALL = '*';

type Path = keyof typeof endpoints;
type Request<P extends Path = Path> = readonly [path: P, params: PathParams<P>, query?: Query | undefined];

interface Workers {
  readonly inTurn: LimitFunction;
  /** What the request opened that went unanswered, and may have taken a worker. */
  lost?: Opened | undefined;
}

const workersOf = perServer((): Workers => ({ inTurn: pLimit(1) }));

/** The error for a request that wasn't sent, because the server may have no worker to spare. Its own datastore responds. */
export class HeldBack extends ApiError {
  /** For a list of groups: their snapshots, if the proof has listed them. */
  readonly snapshots: ApiResponse | undefined;

  constructor(snapshots: ApiResponse | undefined) {
    super(
      'upstream',
      "It was not read in full: an earlier request went unanswered, and a second could stop the server's backups.",
    );
    this.snapshots = snapshots;
  }
}

export function withWorkerGuard(unguarded: UnguardedCall): ServerCall {
  const watch = createWatch(unguarded);
  const call: ServerCall = { ...unguarded, silence: watch, get };
  const workers = workersOf(call);
  const recoveries = new Map<Opened, Promise<unknown>>();
  // Both requests only load the datastore on a worker, and the proof's first request has done that for them.
  const proofs = createProofs(call, watch, {
    walk: (store) => watch.over(store, unguarded.get('/admin/datastore/{store}/status', { store }, { verbose: true })),
    collection: (store) =>
      workers.inTurn(() => (workers.lost ? undefined : send(['/admin/gc', {}, { store }], store, { stores: [store] }))),
  });

  async function get(...request: Request): Promise<ApiResponse> {
    const [path, params, query = {}] = request;
    const { opens } = endpointIn<BackupServerEndpoint>(endpoints, path);
    if (opens === 'no-datastore') return watch.over(undefined, unguarded.get(...request));
    if (opens === 'all-on-a-worker') return sendProven(request, ALL, { stores: await readEveryDatastore(call) });
    const store = storeIn(params, query);
    const namespace = textOf(query['ns']) ?? '';
    if (opens === 'off-the-workers') {
      const isWhole = query['backup-type'] === undefined && query['backup-id'] === undefined;
      return (isWhole ? proofs.listed(store, namespace) : undefined) ?? watch.over(store, unguarded.get(...request));
    }
    if (path !== '/admin/datastore/{store}/groups') return sendProven(request, store, { stores: [store] });
    const groups = await sendProven(request, store, { stores: [store], groupsOf: namespace });
    rememberSampleGroup(call, store, namespace, groups.data);
    return groups;
  }

  /** The proof comes before the queue, so that a dead datastore holds up no other. If it expires there, it is made again. */
  async function sendProven(request: Request, store: string, opened: Opened): Promise<ApiResponse> {
    watch.throwIfSilent(store);
    await proofs.prove(opened);
    if (workers.lost !== undefined) await withTimeout(RECOVERY_MS, recoveryOf(workers.lost));
    const response = await workers.inTurn(() => {
      watch.throwIfSilent(store);
      if (workers.lost) throw new HeldBack(opened.groupsOf === undefined ? undefined : proofs.listed(store, opened.groupsOf));
      return opened.stores.every(proofs.isFresh) ? send(request, store, opened) : undefined;
    });
    if (response === undefined) return sendProven(request, store, opened);
    watch.noteOpened(store);
    return response;
  }

  /** Waits for the request's own outcome even if the caller leaves, because the server goes on working on it. */
  async function send<P extends Path>(request: Request<P>, store: string, opened: Opened): Promise<ApiResponse> {
    // The session may ask for the release first, and a failure of that says nothing about the datastore.
    if (endpointIn<BackupServerEndpoint>(endpoints, request[0]).since !== undefined) await call.release();
    if (call.signal.aborted) throw cancelledError();
    if (call.remaining() <= 0) throw outOfTimeError();
    const [path, params, query = {}] = request;
    const unhurried = { signal: new AbortController().signal, deadline: call.now() + UNHURRIED_MS, sent: () => undefined };
    // The session sends the two as one request, and counts it for the call.
    const forCaller = unguarded.get(path, params, query);
    const [, outcome] = await Promise.allSettled([
      forCaller,
      watch.over(store, call.session.get(path, params, query, unhurried)),
    ]);
    if (outcome.status === 'rejected' && isUnanswered(toApiError(outcome.reason))) workers.lost = opened;
    return forCaller;
  }

  /** Tries once per call. A failure leaves the requests held back, and they say so. */
  function recoveryOf(lost: Opened): Promise<unknown> {
    const recovery = recoveries.get(lost) ?? attempt({}, () => recover(lost));
    recoveries.set(lost, recovery);
    return recovery;
  }

  async function recover(lost: Opened): Promise<void> {
    const [listed, rights] = await Promise.all([readListedDatastores(call), readRights(call)]);
    const isInUse = (store: string): boolean => {
      const found = listed.find(({ datastore }) => datastore === store);
      // A datastore that this token can't see may well be there.
      return found === undefined ? !rights.has('Datastore.Audit', `/datastore/${store}`) : isReadable(found);
    };
    await proofs.proveRecovered({ ...lost, stores: lost.stores.filter(isInUse) });
    if (workers.lost === lost) workers.lost = undefined;
  }

  return call;
}

function storeIn(params: Params, query: Query): string {
  const store = params['store'] ?? query['store'];
  if (typeof store !== 'string') throw new Error('a request that opens a datastore must name it');
  return store;
}

/** A route that opens every datastore also opens those that the token can't see, and so can't prove. */
async function readEveryDatastore(call: ServerCall): Promise<readonly string[]> {
  const rights = await readRights(call);
  const { hidden } = rights.canSeeAll('datastores', 'Datastore.Audit', '/datastore');
  const isWholeDatastore = (path: string): boolean => path.split('/').length <= 3;
  if (rights.ownAcl === undefined || hidden.some(({ path }) => isWholeDatastore(path))) throw needsAudit('/datastore');
  return (await readListedDatastores(call)).filter(isReadable).map(({ datastore }) => datastore);
}
