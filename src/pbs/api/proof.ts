/**
 * Proves that a datastore's file system responds, with requests that wait for it on threads of their own and not on a worker.
 *
 * Caches answer for names that were looked up before, and a part of a datastore can hang alone. So the best proof is a rehearsal:
 * to open off the workers what the real request will open on one. Only a large datastore, where that costs too much, gets a sample.
 */
import { randomBytes } from 'node:crypto';
import { oncePerCall } from '../../api/ask-once.ts';
import { toApiError } from '../../api/errors.ts';
import { intOf, rawOf, rowsOf, textOf } from '../../api/lenient.ts';
import type { ApiResponse } from '../../api/response.ts';
import { readListedDatastores } from './listed-datastores.ts';
import { hasLostRequests, seesReaders } from './lost-requests.ts';
import { needsAudit, type Rights, readRights } from './rights.ts';
import { findSampleGroup } from './sample-group.ts';
import { perServer, type ServerCall } from './server-call.ts';
import { isUnanswered, type Watch } from './silence.ts';

const SNAPSHOTS = '/admin/datastore/{store}/snapshots';
const MAX_NAMESPACE_DEPTH = 7;
/** For how long a proof counts. */
const PROOF_MS = 5_000;
/** With more than this, cold disks may not get through a rehearsal in time. A snapshot has an index file for each disk. */
const MAX_REHEARSED = { snapshots: 300, indexFiles: 1_000 };

/** The datastores that are known to be too large for a rehearsal. */
const largeOn = perServer(() => new Set<string>());

/** What a request opens on a worker. */
export interface Opened {
  readonly stores: readonly string[];
  /** The namespace whose groups it lists, if it does. */
  readonly groupsOf?: string | undefined;
}

export interface Proofs {
  /** Resolves once all that the request opens has responded. */
  prove(opened: Opened): Promise<void>;
  /** Like `prove`, for a request that went unanswered: a sample is not enough while the server may still be stuck in it. */
  proveRecovered(opened: Opened): Promise<void>;
  isFresh(store: string): boolean;
  /** The snapshots of a namespace, if a rehearsal has listed them in this call. */
  listed(store: string, namespace: string): ApiResponse | undefined;
}

/** The two requests of a proof that the guard would otherwise demand a proof for. */
export interface ProofRequests {
  /** Opens every directory off the workers, and counts the snapshots. */
  walk(store: string): Promise<ApiResponse>;
  /** The figures of the last garbage collection; undefined if they can't be asked for now. */
  collection(store: string): Promise<ApiResponse | undefined>;
}

export function createProofs(call: ServerCall, watch: Watch, requests: ProofRequests): Proofs {
  const large = largeOn(call);
  const proofs = new Map<string, { readonly done: Promise<void>; answeredAt?: number }>();
  const lists = new Map<string, ApiResponse | undefined>();

  async function prove({ stores, groupsOf }: Opened): Promise<void> {
    await Promise.all(
      stores.map(async (store) => {
        await proveOrReuse(store);
        if (groupsOf !== undefined && !large.has(store)) await rehearseGroups(call, store, groupsOf);
      }),
    );
  }

  async function proveOrReuse(store: string): Promise<void> {
    watch.throwIfSilent(store);
    const last = proofs.get(store);
    if (last !== undefined && (last.answeredAt === undefined || isFresh(store))) return last.done;
    const next: NonNullable<typeof last> = { done: proveDatastore(store) };
    proofs.set(store, next);
    await next.done;
    next.answeredAt = call.now();
  }

  function isFresh(store: string): boolean {
    const answeredAt = proofs.get(store)?.answeredAt;
    return answeredAt !== undefined && call.now() - answeredAt < PROOF_MS;
  }

  async function proveDatastore(store: string): Promise<void> {
    // This has the server load the datastore off the workers. The requests that follow would load it on one.
    const ns = textOf(listableNamespace(await readRights(call), store));
    await answerTo(call.get(SNAPSHOTS, { store }, { ns, 'backup-id': unusedName() }));
    if (!large.has(store)) await measure(call, store);
    if (!large.has(store) || !(await isSampleEnough(store))) await walk(store);
    if (large.has(store)) await sample(store);
  }

  const measure = oncePerCall(async (_: ServerCall, store: string): Promise<void> => {
    const [figures] = rowsOf((await answerTo(requests.collection(store)))?.data);
    if ((intOf(figures?.['index-file-count']) ?? 0) > MAX_REHEARSED.indexFiles) large.add(store);
  }, String);

  async function walk(store: string): Promise<void> {
    const { counts } = rawOf((await answerTo(requests.walk(store)))?.data);
    const snapshots = Object.values(rawOf(counts)).reduce((sum: number, type) => sum + (intOf(rawOf(type)['snapshots']) ?? 0), 0);
    if (snapshots > MAX_REHEARSED.snapshots) large.add(store);
  }

  /** The files of the groups' owners are what a walk leaves out. */
  const rehearseGroups = oncePerCall(
    async (_: ServerCall, store: string, namespace: string): Promise<void> => {
      lists.set(`${store}/${namespace}`, await answerTo(call.get(SNAPSHOTS, { store }, { ns: textOf(namespace) })));
    },
    (store, namespace) => `${store}/${namespace}`,
  );

  /** Opens a real group. If none is known, looks up one more name that no cache has seen. */
  async function sample(store: string): Promise<void> {
    const group = await findSampleGroup(call, store);
    const listing = group && (await answerTo(call.get(SNAPSHOTS, { store }, group)));
    if (rowsOf(listing?.data).length > 0) return;
    const top = listableNamespace(await readRights(call), store);
    const below = top === '' ? [unusedName()] : [...top.split('/'), unusedName()];
    if (below.length <= MAX_NAMESPACE_DEPTH) await answerTo(call.get(SNAPSHOTS, { store }, { ns: below.join('/') }));
  }

  /** A sample without a real group is weak. It will do only if the next process could see that it has failed. */
  async function isSampleEnough(store: string): Promise<boolean> {
    if (await isInDoubt(call)) return false;
    return seesReaders(await readRights(call), store) || (await findSampleGroup(call, store)) !== undefined;
  }

  /** Whether an earlier process may have been misled by a sample, and have cost the server a worker on any of its datastores. */
  const isInDoubt = oncePerCall(async (_: ServerCall): Promise<boolean> => {
    const all = await readListedDatastores(call);
    return (await Promise.all(all.map(({ datastore }) => hasLostRequests(call, watch, datastore)))).includes(true);
  });

  async function proveRecovered(opened: Opened): Promise<void> {
    await prove(opened);
    for (const store of opened.stores.filter((one) => large.has(one)))
      if ((await hasLostRequests(call, watch, store)) !== false) await walk(store);
  }

  return { prove, proveRecovered, isFresh, listed: (store, namespace) => lists.get(`${store}/${namespace}`) };
}

/** An error from the file system is an answer too, and gives undefined. A refusal is none: it comes before anything is opened. */
async function answerTo<T>(response: Promise<T>): Promise<T | undefined> {
  try {
    return await response;
  } catch (thrown) {
    const error = toApiError(thrown);
    const isAnswer = ['upstream', 'not-found', 'unsupported-by-this-release'].includes(error.kind) && error.status !== 403;
    if (!isAnswer || isUnanswered(error)) throw error;
    return undefined;
  }
}

/** The server's access log shows this name. */
function unusedName(): string {
  return `mcp-proxmox-probe-${randomBytes(4).toString('hex')}`;
}

/** A namespace whose snapshots the token can list; the root if possible. */
function listableNamespace(rights: Rights, store: string): string {
  const top = `/datastore/${store}`;
  const path = [top, ...[...rights.granted.keys()].filter((one) => one.startsWith(`${top}/`))].find(
    (one) => rights.has('Datastore.Audit', one) || rights.has('Datastore.Backup', one),
  );
  if (path === undefined) throw needsAudit(top);
  return path.slice(top.length + 1);
}
