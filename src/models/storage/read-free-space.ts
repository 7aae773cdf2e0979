import { gather, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { hasCephProblem } from '../../pve/ceph/read-ceph-map.ts';
import { type CephMap, dataPoolOf } from '../../pve/ceph-map/ceph-map.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { type LiveState, readVerifiedState } from '../../pve/storage/read-space.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';
import { CEPH_FULL_RATIO, freeSpaceInPool } from './ceph-room.ts';
import { type CephStorages, readCephStorages } from './ceph-storages.ts';

/**
 * The free space that every answer uses: what the node reports, and on Ceph no more than the OSDs can still take. If that
 * couldn't be read, there is no figure, because the node's can be far too high.
 */
export async function readFreeSpace(
  call: Call,
  storages: readonly Storage[],
  inventory: Inventory,
): Promise<Reading<LiveState & { readonly map: CephMap | undefined }>> {
  const enabled = storages.filter(({ state }) => state !== 'disabled');
  const { data, ...gaps } = await gather({
    live: readVerifiedState(call, enabled, inventory),
    ceph: readCephStorages(call, inventory, enabled),
  });
  const { map } = data.ceph;
  const capByCeph = (storage: Storage, reportedBytes: number): number => {
    const pool = map && dataPoolOf(map, storage.ceph);
    const room = map && pool && freeSpaceInPool(map, pool, CEPH_FULL_RATIO);
    return room === undefined ? reportedBytes : Math.min(reportedBytes, room.bytes);
  };
  const known = [...data.live.free].filter(([storage, bytes]) => bytes === 0 || !isCephUnread(storage, data.ceph));
  const free = new Map(known.map(([storage, bytes]) => [storage, capByCeph(storage, bytes)]));
  return withGaps({ ...data.live, free, map }, gaps);
}

function isCephUnread({ plugin, ceph, place }: Storage, { map, isAbsent }: CephStorages): boolean {
  // A storage without a `place` has no definition, which alone says whether it is on this cluster's Ceph.
  if (ceph === undefined) return (plugin === 'rbd' || plugin === 'cephfs') && place === undefined;
  if (map === undefined) return !isAbsent;
  // While Ceph is healthy, its own figure is right.
  return hasCephProblem(map.status) && [map.pools, map.osds, map.rules].includes(undefined);
}
