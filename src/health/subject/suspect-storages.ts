/**
 * Picks the *suspects*: the storages that are worth examining in full, after a cheap first pass (the *screening*).
 *
 * If the screening finds that `tank` is full on pve1, the suspect is `{ node: 'pve1', storages: ['tank'] }`. That is an
 * `Operation`: a storage, and a node to examine it from.
 */

import type { RankedFinding } from '../../findings/check.ts';
import { isStorageFull } from '../../models/storage/storage-health.ts';
import { type Inventory, isOnline } from '../../pve/inventory/inventory.ts';
import { isOnRoot } from '../../pve/storage/file-systems.ts';
import type { LiveState } from '../../pve/storage/read-space.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';
import type { Operation } from './examine-operations.ts';
import { isAbout } from './match-dependency.ts';
import type { PoolsByNode } from './screen-storages.ts';
import { storagesAffectedBy } from './write-stops.ts';

/** The storages to examine. The caller can add which of them don't answer, and how much space is free (`LiveState`). */
export interface StorageList extends Partial<LiveState> {
  readonly storages: readonly Storage[];
  /** If set, the storages are examined only on this node. */
  readonly node?: string;
  /** The storages that may soon be full. They are examined in full, whatever the screening finds. */
  readonly filling?: readonly Storage[];
}

/** What the screening has found. */
interface Screening {
  /** The findings about a listed storage. */
  readonly storageFindings: readonly RankedFinding[];
  /** The warnings and critical findings about anything else, such as the pool under one. */
  readonly otherAlarms: readonly RankedFinding[];
  /** The storages that a fault in their node's journal may affect. */
  readonly withJournalFaults: readonly Operation[];
  readonly pools: PoolsByNode;
}

/** For an answer that explains problems: the storages with a finding, a faulty pool or a journal fault, and `filling`. */
export function suspectsForCauses(screening: Screening, inventory: Inventory, list: StorageList): readonly Operation[] {
  return [
    ...storagesOnFaultyPools(screening.otherAlarms, screening.pools),
    ...screening.withJournalFaults,
    ...storagesWithFindings(screening.storageFindings, inventory, list),
    ...fillingStorages(inventory, list),
  ];
}

/** For an answer that only needs to know whether writes fail: the storages for which the screening can't tell that. */
export function suspectsForWriteStops(screening: Screening, inventory: Inventory, list: StorageList): readonly Operation[] {
  const undecided = { ...list, storages: list.storages.filter(mayBeOnlyReserved) };
  return [
    ...screening.withJournalFaults,
    ...storagesWithFindings(screening.storageFindings, inventory, undecided),
    ...fillingStorages(inventory, list),
  ];
}

export function nodesToExamine(storage: Storage, { node }: StorageList): readonly string[] {
  return storage.nodes.filter((name) => node === undefined || name === node);
}

/** Whether a node is online and doesn't hang on a storage. A node that hangs has few API workers left, so it is left alone. */
export function canAsk(node: string, { nodes }: Inventory, { silentStorages = [] }: StorageList): boolean {
  return isOnline(nodes, node) && !silentStorages.some((storage) => storage.node === node && storage.how === 'hangs');
}

function concernsStorage(finding: RankedFinding, storage: Storage, node: string, { nodes }: Inventory): boolean {
  return isAbout(finding, { kind: 'storage', name: storage.storage, node, isOnRoot: isOnRoot(storage, nodes) });
}

export function concernsList(finding: RankedFinding, inventory: Inventory, list: StorageList): boolean {
  return list.storages.some((storage) =>
    nodesToExamine(storage, list).some((node) => concernsStorage(finding, storage, node, inventory)),
  );
}

/** Returns each storage that a finding concerns, with one node to examine it from. */
function storagesWithFindings(findings: readonly RankedFinding[], inventory: Inventory, list: StorageList): readonly Operation[] {
  return findings.flatMap((finding) =>
    list.storages.flatMap((storage) => {
      const node = nodesToExamine(storage, list).find(
        (name) => canAsk(name, inventory, list) && concernsStorage(finding, storage, name, inventory),
      );
      return node === undefined ? [] : [{ node, storages: [storage.storage] }];
    }),
  );
}

function fillingStorages(inventory: Inventory, list: StorageList): readonly Operation[] {
  return (list.filling ?? []).flatMap((storage) => {
    const node = nodesToExamine(storage, list).find((name) => canAsk(name, inventory, list));
    return node === undefined ? [] : [{ node, storages: [storage.storage] }];
  });
}

function storagesOnFaultyPools(alarms: readonly RankedFinding[], pools: PoolsByNode): readonly Operation[] {
  return alarms
    .flatMap((alarm) => [...pools.values()].flatMap((traced) => storagesAffectedBy(alarm, traced)))
    .map(({ node, storage }) => ({ node, storages: [storage] }));
}

/**
 * Whether a ZFS storage is full, but may merely have reserved all its space for its guests' disks. Only the guests' data shows
 * whether writes stop.
 */
function mayBeOnlyReserved(storage: Storage): boolean {
  return storage.plugin === 'zfspool' && storage.sparse !== true && isStorageFull(storage);
}
