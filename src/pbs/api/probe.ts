/**
 * Tests whether a datastore responds, before a request that would block one of the server's few worker threads if it hung. A
 * probe is a request that waits for the file system on a separate thread, so most hangs cost no worker at all. A file
 * system's cache can answer for known names, and a single file can hang, so the best probe opens everything that the real
 * request will open.
 *
 * Limit: a server with a single core can still freeze, if a mount dies just after its probe.
 */
import { randomBytes } from 'node:crypto';
import { sum } from 'd3-array';
import { oncePerCall } from '../../api/call-cache.ts';
import { toApiError } from '../../api/errors.ts';
import { intOf, rawOf, rowsOf, textOf } from '../../api/lenient.ts';
import type { ApiResponse } from '../../api/response.ts';
import { listableNamespace, readRights } from './rights.ts';
import { perServer, type ServerCall } from './server-call.ts';
import { mayStillRun, type Watch } from './silence.ts';

const SNAPSHOTS = '/admin/datastore/{store}/snapshots';
const PROBE_VALID_MS = 5_000;
/** A datastore with up to this many snapshots counts as small: even cold disks open them within seconds. */
const MAX_SMALL_SNAPSHOTS = 300;
/** With more index files, counting the snapshots costs too much. A snapshot has one for each disk. */
const MAX_INDEX_FILES_TO_COUNT = 1_000;

/** The datastores that are known to be too large to open twice, for a probe and then for the real request. */
const largeStoresOn = perServer(() => new Set<string>());

export interface Probes {
  /**
   * Looks up a random backup id, which no cache can answer for. This also makes the server load the datastore, which it
   * would otherwise do on a worker.
   */
  lookUp(store: string): Promise<void>;
  /** Whether the datastore has answered a `lookUp` recently. */
  isFresh(store: string): boolean;
  /**
   * Opens everything that a listing will open, except the groups' notes.
   *
   * @param groupsNamespace the namespace whose groups will be listed; undefined for a listing of namespaces
   */
  rehearse(store: string, groupsNamespace: string | undefined): Promise<void>;
  /** Whether a datastore is small enough for `rehearse`. Finding out can open all its directories. */
  isSmall(store: string): Promise<boolean>;
}

/**
 * Creates the probes for one call.
 *
 * @param watch tracks which datastores have stopped responding. It gives a small one less time, so it is told of those
 * @param walkDatastore sends a request that opens every directory on a separate thread, and counts the snapshots. It uses a
 * worker only to load the datastore, which `lookUp` has done already
 */
export function createProbes(call: ServerCall, watch: Watch, walkDatastore: (store: string) => Promise<ApiResponse>): Probes {
  const largeStores = largeStoresOn(call);
  const lookUps = new Map<string, { readonly done: Promise<unknown>; answeredAt?: number }>();

  async function lookUp(store: string): Promise<void> {
    const ns = textOf(listableNamespace(await readRights(call), store));
    watch.throwIfSilent(store);
    let latestLookUp = lookUps.get(store);
    const hasExpired = latestLookUp?.answeredAt !== undefined && !isFresh(store);
    if (latestLookUp === undefined || hasExpired) {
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

  const walkAndCountSnapshots = oncePerCall(async (_: ServerCall, store: string): Promise<number> => {
    const { counts } = rawOf((await ignoringFileErrors(walkDatastore(store)))?.data);
    return sum(Object.values(rawOf(counts)), (type) => intOf(rawOf(type)['snapshots']));
  }, String);

  const isSmall = oncePerCall(async (_: ServerCall, store: string): Promise<boolean> => {
    if (largeStores.has(store)) return false;
    const [gcStatus] = rowsOf((await ignoringFileErrors(call.get('/admin/gc', {}, { store })))?.data);
    const indexFiles = intOf(gcStatus?.['index-file-count']) ?? 0;
    // Tell the watch early if we can, because the walk below may hang. Before the first garbage collection, the count of
    // index files is 0 whatever the size.
    const hasBeenCollected = textOf(gcStatus?.['upid']) !== undefined;
    if (hasBeenCollected && indexFiles <= MAX_SMALL_SNAPSHOTS) watch.noteSmall(store);
    const isLarge = indexFiles > MAX_INDEX_FILES_TO_COUNT || (await walkAndCountSnapshots(call, store)) > MAX_SMALL_SNAPSHOTS;
    if (isLarge) largeStores.add(store);
    else watch.noteSmall(store);
    return !largeStores.has(store);
  }, String);

  async function rehearse(store: string, groupsNamespace: string | undefined): Promise<void> {
    await lookUp(store);
    // Only the walk matters here, not the count.
    await walkAndCountSnapshots(call, store);
    // The walk doesn't open the groups' owner files, but listing the snapshots does.
    if (groupsNamespace !== undefined) await ignoringFileErrors(call.get(SNAPSHOTS, { store }, { ns: textOf(groupsNamespace) }));
  }

  return { lookUp, isFresh, rehearse, isSmall: (store) => isSmall(call, store) };
}

/**
 * Returns the response, or undefined for an error from the file system, which also proves that it responds. A refusal is
 * rethrown, because it comes before anything is opened.
 */
async function ignoringFileErrors<T>(response: Promise<T>): Promise<T | undefined> {
  try {
    return await response;
  } catch (thrown) {
    const error = toApiError(thrown);
    const hasServerResponded = error.status === 400 || error.kind === 'unsupported-by-this-release';
    if (!hasServerResponded || mayStillRun(error)) throw error;
    return undefined;
  }
}
