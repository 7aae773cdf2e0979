/** Works out how much of a ZFS pool's data none of its storages holds. */

import { sum } from 'd3-array';
import type { ZfsDevice, ZfsPool } from '../../pve/nodes/read-zfs.ts';
import { byFileSystem } from '../../pve/storage/file-systems.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';
import { zfsPoolOf } from './storage-health.ts';

/** Returns roughly how many bytes lie outside the pool's storages, if that is most of its data and its layout is known. */
export function bytesOutsideStorages(pool: ZfsPool, node: string, storages: readonly Storage[]): number | undefined {
  const inStorages = bytesInStorages(pool, node, storages);
  if (inStorages === undefined || pool.used === undefined || pool.detail === undefined) return undefined;
  // A pool's figure includes the parity of RAIDZ, and a storage's doesn't.
  const data = pool.used * Math.min(1, ...pool.detail.tree.map(dataShareOf));
  return inStorages < data / 2 ? data - inStorages : undefined;
}

/** Adds up the pool's ZFS storages, and the directories that share their free space. Undefined if it has no storage. */
export function bytesInStorages({ name }: ZfsPool, node: string, storages: readonly Storage[]): number | undefined {
  const isOnPool = (storage: Storage): boolean => zfsPoolOf(storage) === name || `${storage.place}/`.startsWith(`/${name}/`);
  const groups = byFileSystem(storages.filter(({ nodes, state }) => nodes.includes(node) && state === 'available'));
  const onPool = groups.filter((group) => group.some(isOnPool)).flat();
  return onPool.length === 0 ? undefined : sum(onPool, ({ used }) => used);
}

/** The least share of a device's space that isn't parity. */
function dataShareOf({ name, children }: ZfsDevice): number {
  // `raidz2-0` has two disks of parity. `draid2:4d:11c:1s-0` has two for every four of data.
  const [, parity, dataDisks] = /^(?:raidz|draid)(\d)(?::(\d+)d)?/.exec(name) ?? [];
  if (parity === undefined) return Math.min(1, ...children.map(dataShareOf));
  const width = dataDisks === undefined ? children.length : Number(dataDisks) + Number(parity);
  return 1 - Number(parity) / width;
}
