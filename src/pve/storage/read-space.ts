import type { Params } from '../../api/allow-list.ts';
import { eachNode } from '../../api/fan-out.ts';
import { boolOf, listOf, numberOf, textOf } from '../../api/lenient.ts';
import { attempt, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../api/call.ts';
import { type Inventory, onlineNodes } from '../inventory/read-inventory.ts';
import type { Storage } from './read-storage.ts';
import { ALL_STORAGES, createStorageWatch, type StorageWatch } from './storage-watch.ts';

/** A storage that the inventory calls available, as it does for about five minutes after a storage has stopped answering. */
export interface SilentStorage {
  readonly node: string;
  /** `inactive`: the node says that it can't reach the storage. `hangs`: the node didn't report on its storages in time. */
  readonly how: 'inactive' | 'hangs';
  /** Never empty. If the node hangs, any of these may be the cause. */
  readonly suspects: readonly Storage[];
}

interface LiveState {
  /** In bytes. It can be less than the unused space, because file systems and pools keep a reserve. */
  readonly free: ReadonlyMap<Storage, number>;
  readonly silent: readonly SilentStorage[];
}

/** Reads the available space on each storage, in bytes. Only the node knows this value. */
export async function readFreeSpace(
  call: Call,
  storages: readonly Storage[],
  inventory: Inventory,
): Promise<Reading<ReadonlyMap<Storage, number>>> {
  const { data, ...gaps } = await readLiveState(call, storages, inventory);
  return { data: data.free, ...gaps };
}

/**
 * Asks nodes about their storages as they are now. A node touches all its storages for that, so a dead one delays the response.
 *
 * Source: GET /nodes/{node}/storage, one request per node involved (rows need Datastore.Audit).
 */
export async function readLiveState(call: Call, storages: readonly Storage[], inventory: Inventory): Promise<Reading<LiveState>> {
  const online = new Set(onlineNodes(inventory));
  const available = storages.filter((s) => s.state === 'available');
  const nodes = new Set(available.flatMap((s) => (s.shared ? [] : s.nodes)));
  const places = available.flatMap((storage) => {
    const reached = storage.nodes.filter((n) => online.has(n) && !storage.unreachableFrom.includes(n));
    // For a shared storage, prefer a node that is being queried anyway.
    const node = [...nodes].find((n) => reached.includes(n)) ?? reached[0];
    if (node === undefined) return [];
    nodes.add(node);
    return [{ storage, node }];
  });
  const out = await eachNode(call, [...new Set(places.map(({ node }) => node))], readRows);
  const byNode = new Map(out.results.map(({ item, data }) => [item, data]));
  const free = new Map<Storage, number>();
  const silent: SilentStorage[] = [];
  for (const { storage, node } of places) {
    const row = byNode.get(node)?.get(storage.storage);
    if (row?.free !== undefined) free.set(storage, row.free);
    if (row?.isInactive === true) silent.push({ node, how: 'inactive', suspects: [storage] });
  }
  for (const { kind, broken, where } of out.gaps.problems) {
    const { node } = where;
    // A node that is silent as a whole, or that has a storage known to be dead, explains the wait.
    if (kind !== 'timeout' || broken !== undefined || node === undefined || hasDeadStorage(node, inventory)) continue;
    const here = available.filter((s) => s.nodes.includes(node));
    const shared = here.filter((s) => s.shared);
    silent.push({ node, how: 'hangs', suspects: shared.length > 0 ? shared : here });
  }
  return withGaps({ free, silent }, out.gaps);
}

/**
 * The same for a call that asks the nodes nothing else. A node that lists its storages too late is asked for the time, because no
 * storage is to blame if that is slow too.
 */
export async function readVerifiedState(
  call: Call,
  storages: readonly Storage[],
  inventory: Inventory,
): Promise<Reading<LiveState>> {
  const { watch, suspectsAmong } = createStorageWatch(call.now);
  const get: Call['get'] = (path, params, query) => {
    const { node }: Params = params;
    return watch(String(node), ALL_STORAGES, () => call.get(path, params, query));
  };
  const { data, ...gaps } = await readLiveState({ ...call, get }, storages, inventory);
  const late = data.silent.filter(({ how }) => how === 'hangs');
  // Only the time that it takes counts, and the node's failure is among the gaps already.
  const askTime = (node: string) =>
    attempt({ node }, () => watch(node, undefined, () => call.get('/nodes/{node}/time', { node })));
  await Promise.all(late.map(({ node }) => askTime(node)));
  return withGaps({ ...data, silent: withLikelySuspects(data.silent, suspectsAmong) }, gaps);
}

/** Drops the suspects that a call's other requests have cleared, and the nodes that have none left. */
export function withLikelySuspects(
  silent: readonly SilentStorage[],
  suspectsAmong: StorageWatch['suspectsAmong'],
): readonly SilentStorage[] {
  return silent.flatMap((one) => {
    if (one.how === 'inactive') return [one];
    const names = one.suspects.map(({ storage }) => storage);
    const left = suspectsAmong(one.node, names);
    return left.length === 0 ? [] : [{ ...one, suspects: one.suspects.filter(({ storage }) => left.includes(storage)) }];
  });
}

/** Whether the inventory already says that the node can't reach one of its shared storages. */
export function hasDeadStorage(node: string, { storages }: Inventory): boolean {
  return storages.some((row) => row.node === node && row.shared && row.status === 'inactive');
}

/** Corrects the inventory's state of a storage by what its nodes have just said. */
export function withLiveState(storage: Storage, silent: readonly SilentStorage[]): Storage {
  const found = silent.find(({ suspects }) => suspects.includes(storage));
  if (found === undefined) return storage;
  if (found.how === 'hangs') return { ...storage, state: 'unknown' };
  const unreachableFrom = [...storage.unreachableFrom, found.node];
  if (unreachableFrom.length < storage.nodes.length) return { ...storage, unreachableFrom };
  return { ...storage, state: 'inactive', unreachableFrom: [], used: undefined, total: undefined };
}

/** Shown when the only unused space is reserved by the file system or a quota. */
export const RESERVED = 'the remaining space is reserved, so writes fail';

/** Free bytes by storage, as reported by one node. Source: GET /nodes/{node}/storage. */
export async function readFreeOn(call: Call, node: string): Promise<ReadonlyMap<string, number>> {
  const rows = await readRows(call, node);
  return new Map([...rows].flatMap(([storage, { free }]) => (free === undefined ? [] : [[storage, free] as const])));
}

async function readRows(call: Call, node: string) {
  const { data } = await call.get('/nodes/{node}/storage', { node });
  return new Map(
    listOf(data, 'storages of the node').flatMap((row) => {
      const storage = textOf(row['storage']);
      const isActive = boolOf(row['active']);
      // An inactive storage reports meaningless zeros.
      const free = isActive === true ? numberOf(row['avail']) : undefined;
      // One that has just been disabled isn't active either.
      const isInactive = isActive === false && boolOf(row['enabled']) !== false;
      return storage === undefined ? [] : [[storage, { free, isInactive }] as const];
    }),
  );
}
