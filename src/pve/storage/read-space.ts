import { attempt } from '../../api/attempt.ts';
import { eachNode } from '../../api/fan-out.ts';
import { boolOf, listOf, numberOf, textOf } from '../../api/lenient.ts';
import { coverageOf, type Reading, withGaps } from '../../api/reading.ts';
import { unique } from '../../util/collections/unique.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import { type Call, createCall } from '../api/call.ts';
import { WouldHang } from '../api/hang-gate.ts';
import { overdueRequestsOn } from '../api/lost-requests.ts';
import { type Inventory, onlineNodes } from '../inventory/inventory.ts';
import { isOnRoot } from './file-systems.ts';
import { mergeStorages, type Storage, storagesOf } from './read-storage.ts';

/** A storage that doesn't respond although the inventory lists it as available. The inventory lags by about five minutes. */
export interface SilentStorage {
  readonly node: string;
  /**
   * What shows the silence:
   * - `inactive`: the node says that it can't reach the storage
   * - `hangs`: the node didn't report on its storages in time
   * - `unasked`: the node wasn't asked, because its status daemon, pvestatd, is stuck on something
   */
  readonly how: 'inactive' | 'hangs' | 'unasked';
  /** Never empty. If the node hangs, any of these may be the cause. */
  readonly suspects: readonly Storage[];
}

export interface LiveState {
  /**
   * Free bytes, keyed by the very objects that were passed in. It can be less than the unused space, because file systems
   * and pools keep a reserve.
   */
  readonly free: ReadonlyMap<Storage, number>;
  readonly silentStorages: readonly SilentStorage[];
  /** Whether every node that was needed has answered. */
  readonly isConfirmed: boolean;
}

/**
 * Reads the storages' current state and free space from their nodes. A node touches all its storages for that, so a dead one
 * delays the response.
 *
 * Source: GET /nodes/{node}/storage, one request per node involved (rows need Datastore.Audit).
 */
export async function readVerifiedState(
  call: Call,
  storages: readonly Storage[],
  inventory: Inventory,
): Promise<Reading<LiveState>> {
  const assignments = assignNodes(storages, inventory);
  const nodesWithStuckStatd = new Set<string>();
  const perNode = await eachNode(call, unique(assignments.map(({ node }) => node)), (_, node) =>
    readStorageStates(call, node).catch((thrown: unknown) => {
      // Note if we held the request back because of pvestatd. The gap that the error becomes doesn't say so.
      if (thrown instanceof WouldHang && thrown.sign === 'pvestatd') nodesWithStuckStatd.add(node);
      throw thrown;
    }),
  );
  const free = new Map<Storage, number>();
  const silentStorages: SilentStorage[] = [];
  for (const { storage, node } of assignments) {
    const row = perNode.byItem.get(node)?.get(storage.storage);
    if (row?.free !== undefined) free.set(storage, row.free);
    if (row?.isInactive === true) silentStorages.push({ node, how: 'inactive', suspects: [storage] });
  }
  // Look for suspects only where no known outage or dead storage explains why the node didn't answer.
  const timeouts = perNode.gaps.problems.filter(({ kind, outage }) => kind === 'timeout' && outage === undefined);
  const lateNodes = [...timeouts.flatMap(({ where }) => where.node ?? []), ...perNode.left];
  const suspicions = lateNodes
    .filter((node) => !hasDeadStorage(node, inventory))
    .flatMap((node) => findSuspects(call, node, inventory, nodesWithStuckStatd.has(node)) ?? []);
  silentStorages.push(...(await withoutSlowNodes(call, suspicions)));
  const isConfirmed = coverageOf(perNode.gaps) === 'complete';
  return withGaps({ free, silentStorages, isConfirmed }, perNode.gaps);
}

/** Drops the suspected hangs on nodes that are slow as a whole, where no storage is to blame. */
async function withoutSlowNodes(call: Call, suspicions: readonly SilentStorage[]): Promise<readonly SilentStorage[]> {
  const isOnSlowNode = await Promise.all(suspicions.map(({ node, how }) => how === 'hangs' && isNodeSlow(call, node)));
  return suspicions.filter((_, index) => !isOnSlowNode[index]);
}

/** Chooses the node to query for each available storage. A shared storage prefers a node that is being queried anyway. */
function assignNodes(storages: readonly Storage[], inventory: Inventory): readonly { storage: Storage; node: string }[] {
  const online = new Set(onlineNodes(inventory));
  const available = storages.filter(({ state }) => state === 'available');
  const queriedNodes = new Set(available.flatMap(({ shared, nodes }) => (shared ? [] : nodes)));
  return available.flatMap((storage) => {
    const candidates = storage.nodes.filter((name) => online.has(name) && !storage.unreachableFrom.includes(name));
    const node = [...queriedNodes].find((name) => candidates.includes(name)) ?? candidates[0];
    if (node === undefined) return [];
    queriedNodes.add(node);
    return [{ storage, node }];
  });
}

/** Returns the storages that may have kept a node from answering, or undefined if our request may only have been queuing. */
function findSuspects(call: Call, node: string, inventory: Inventory, isStatdStuck: boolean): SilentStorage | undefined {
  // The node touches all its storages, not only those in question.
  const nodeStorages = storagesOf(node, mergeStorages(inventory, [])).filter(({ state }) => state === 'available');
  // Ignore a request that we have stopped listening to (`left`), because it may have ended unnoticed.
  const hangs = overdueRequestsOn(call.session, node).some(
    ({ resources, state }) => resources.includes('storages') && state !== 'left',
  );
  if (!hangs) return isStatdStuck ? { node, how: 'unasked', suspects: nodeStorages } : undefined;
  // The root file system is an unlikely cause: if that hangs, a node doesn't answer at all.
  const outsideRoot = nodeStorages.filter((storage) => !isOnRoot(storage, inventory.nodes));
  return { node, how: 'hangs', suspects: outsideRoot.length > 0 ? outsideRoot : nodeStorages };
}

/**
 * Whether even a request for the node's time is slow. Uses a new call, because a health check that has waited for a storage
 * sends nothing more.
 */
async function isNodeSlow({ session, signal }: Call, node: string): Promise<boolean> {
  const call = createCall(session, { signal, budgetMs: LIMIT_MS.slowNode });
  const { problems } = await attempt({ node }, () => call.get('/nodes/{node}/time', { node }));
  return problems.some(({ kind }) => kind === 'timeout');
}

/** Whether the inventory already says that the node can't reach one of its shared storages. */
export function hasDeadStorage(node: string, { storages }: Inventory): boolean {
  return storages.some((row) => row.node === node && row.shared && row.status === 'inactive');
}

/** Corrects the inventory's state of a storage by what its nodes have just said. */
export function withLiveState(storage: Storage, silentStorages: readonly SilentStorage[]): Storage {
  const silence = silentStorages.find(
    ({ node, suspects }) => storage.nodes.includes(node) && suspects.some((suspect) => suspect.storage === storage.storage),
  );
  if (silence === undefined) return storage;
  if (silence.how !== 'inactive') return { ...storage, state: 'unknown' };
  const unreachableFrom = [...storage.unreachableFrom, silence.node];
  if (unreachableFrom.length < storage.nodes.length) return { ...storage, unreachableFrom };
  return { ...storage, state: 'inactive', unreachableFrom: [], used: undefined, total: undefined };
}

/** Describes a storage without free space. If some space is unused all the same, the file system or a quota reserves it. */
export function noRoomText(storage: Storage | undefined): string {
  const hasUnused = (storage?.used ?? 0) < (storage?.total ?? 0);
  return `${hasUnused ? 'the remaining space is reserved' : 'no space is left'}, so writes fail`;
}

/** Free bytes by storage, as reported by one node. Source: GET /nodes/{node}/storage. */
export async function readFreeOn(call: Call, node: string): Promise<ReadonlyMap<string, number>> {
  const rows = await readStorageStates(call, node);
  return new Map([...rows].flatMap(([storage, { free }]) => (free === undefined ? [] : [[storage, free] as const])));
}

async function readStorageStates(call: Call, node: string) {
  const { data } = await call.get('/nodes/{node}/storage', { node });
  return new Map(
    listOf(data, 'storages of the node').flatMap((row) => {
      const storage = textOf(row['storage']);
      const isActive = boolOf(row['active']);
      // An inactive storage reports meaningless zeros. So does an active one that can't tell its size, such as a backup
      // server whose user has privileges only on a namespace.
      const hasSize = isActive === true && numberOf(row['total']) !== 0;
      const free = hasSize ? numberOf(row['avail']) : undefined;
      // A storage that has just been disabled isn't active either, but that is no failure.
      const isInactive = isActive === false && boolOf(row['enabled']) !== false;
      return storage === undefined ? [] : [[storage, { free, isInactive }] as const];
    }),
  );
}
