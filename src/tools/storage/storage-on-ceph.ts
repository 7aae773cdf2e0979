/** What a list of storages says about those on Ceph. */

import { copiesOf } from '../../models/placement/ceph-risks.ts';
import { dataPoolOf } from '../../pve/ceph-map/ceph-map.ts';
import { FULL, roomIn } from '../../pve/ceph-map/room.ts';
import { type CephStorages, onOwnCeph } from '../../pve/needs/ceph-storages.ts';
import type { Storage, StorageDefinition } from '../../pve/storage/read-storage.ts';
import { groupBy } from '../../util/collections/group-by.ts';

/** Limits the free bytes to what can really be written. */
export function withinCeph(
  free: ReadonlyMap<Storage, number>,
  { map }: CephStorages,
  definitions: readonly StorageDefinition[],
): ReadonlyMap<Storage, number> {
  const limitOf = ({ storage }: Storage): number | undefined => {
    const pool = map && dataPoolOf(map, definitions.find((one) => one.storage === storage)?.ceph);
    return map && pool && roomIn(map, pool, FULL)?.bytes;
  };
  return new Map([...free].map(([storage, bytes]) => [storage, Math.min(bytes, limitOf(storage) ?? bytes)]));
}

export function copiesNotes({ map }: CephStorages, definitions: readonly StorageDefinition[]): readonly string[] {
  const copies = onOwnCeph(definitions).flatMap(({ storage, ceph }) => {
    const pool = map && dataPoolOf(map, ceph);
    return pool?.size === undefined ? [] : [{ storage, text: copiesOf(pool) }];
  });
  const texts = [...groupBy(copies, ({ text }) => text)].map(
    ([text, same]) => `${text} on ${same.map(({ storage }) => storage).join(', ')}`,
  );
  if (texts.length === 0) return [];
  return [
    `Ceph keeps ${texts.join('; ')}. A total counts the data once, and pools share the free space, which their fullest OSD limits.`,
  ];
}
