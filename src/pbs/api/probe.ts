/**
 * Tries a datastore with requests that wait for its file system on threads of their own, so that most hangs cost no worker at all.
 * A cache can answer for names, and one file can hang alone, so the best probe opens all that the real request will open.
 */
import { randomBytes } from 'node:crypto';
import { oncePerCall } from '../../api/call-cache.ts';
import { toApiError } from '../../api/errors.ts';
import { intOf, rawOf, rowsOf, textOf } from '../../api/lenient.ts';
import type { ApiResponse } from '../../api/response.ts';
import { listableNamespace, readRights } from './rights.ts';
import { perServer, type ServerCall } from './server-call.ts';
import { mayStillRun, type Watch } from './silence.ts';

const SNAPSHOTS = '/admin/datastore/{store}/snapshots';
/** For how long a probe counts. */
const PROBE_VALID_MS = 5_000;
/** Even cold disks open this many snapshots within seconds. */
const MAX_SMALL_SNAPSHOTS = 300;
/** With more index files, counting the snapshots costs too much. A snapshot has one for each disk. */
const MAX_INDEX_FILES_TO_COUNT = 1_000;

/** The datastores that are known to be too large to be opened twice. */
const largeStoresOn = perServer(() => new Set<string>());

export interface Probes {
  /** Looks up a name that no cache has seen. This also has the server load the datastore, which it would otherwise do on a worker. */
  lookUp(store: string): Promise<void>;
  isFresh(store: string): boolean;
  /** Opens what a request will open, except the groups' notes. `groupsOf` is the namespace whose groups it lists, if it does. */
  rehearse(store: string, groupsNamespace: string | undefined): Promise<void>;
  /** Opens all of a small datastore's directories to find out. */
  isSmall(store: string): Promise<boolean>;
}

/** @param walkDatastore opens every directory off the workers, and counts the snapshots. On one, it only loads the datastore, as `lookUp` has */
export function createProbes(call: ServerCall, watch: Watch, walkDatastore: (store: string) => Promise<ApiResponse>): Probes {
  const largeStores = largeStoresOn(call);
  const lookUps = new Map<string, { readonly done: Promise<unknown>; answeredAt?: number }>();

  async function lookUp(store: string): Promise<void> {
    const ns = textOf(listableNamespace(await readRights(call), store));
    watch.throwIfSilent(store);
    let latestLookUp = lookUps.get(store);
    if (latestLookUp === undefined || (latestLookUp.answeredAt !== undefined && !isFresh(store))) {
      // The server's access log shows this name.
      const id = `mcp-proxmox-probe-${randomBytes(4).toString('hex')}`;
      latestLookUp = { done: ignoringFileErrors(call.get(SNAPSHOTS, { store }, { ns, 'backup-id': id })) };
      lookUps.set(store, latestLookUp);
    }
    await latestLookUp.done;
    latestLookUp.answeredAt ??= call.now();
  }

  function isFresh(store: string): boolean {
    const answeredAt = lookUps.get(store)?.answeredAt;
    return answeredAt !== undefined && call.now() - answeredAt < PROBE_VALID_MS;
  }

  const countSnapshots = oncePerCall(async (_: ServerCall, store: string): Promise<number> => {
    const { counts } = rawOf((await ignoringFileErrors(walkDatastore(store)))?.data);
    return Object.values(rawOf(counts)).reduce((sum: number, type) => sum + (intOf(rawOf(type)['snapshots']) ?? 0), 0);
  }, String);

  const isSmall = oncePerCall(async (_: ServerCall, store: string): Promise<boolean> => {
    if (largeStores.has(store)) return false;
    const [gcStatus] = rowsOf((await ignoringFileErrors(call.get('/admin/gc', {}, { store })))?.data);
    const indexFiles = intOf(gcStatus?.['index-file-count']) ?? 0;
    // Before the first garbage collection, the count is 0 whatever the size.
    const hasBeenCollected = textOf(gcStatus?.['upid']) !== undefined;
    if (hasBeenCollected && indexFiles <= MAX_SMALL_SNAPSHOTS) watch.noteSmall(store);
    const isLarge = indexFiles > MAX_INDEX_FILES_TO_COUNT || (await countSnapshots(call, store)) > MAX_SMALL_SNAPSHOTS;
    if (isLarge) largeStores.add(store);
    else watch.noteSmall(store);
    return !largeStores.has(store);
  }, String);

  async function rehearse(store: string, groupsNamespace: string | undefined): Promise<void> {
    await lookUp(store);
    await countSnapshots(call, store);
    // The files of the groups' owners are what a walk leaves out.
    if (groupsNamespace !== undefined) await ignoringFileErrors(call.get(SNAPSHOTS, { store }, { ns: textOf(groupsNamespace) }));
  }

  return { lookUp, isFresh, rehearse, isSmall: (store) => isSmall(call, store) };
}

/** An error from the file system is an answer too, and gives undefined. A refusal is none: it comes before anything is opened. */
async function ignoringFileErrors<T>(response: Promise<T>): Promise<T | undefined> {
  try {
    return await response;
  } catch (thrown) {
    const error = toApiError(thrown);
    const isAnswer = error.status === 400 || error.kind === 'unsupported-by-this-release';
    if (!isAnswer || mayStillRun(error)) throw error;
    return undefined;
  }
}
