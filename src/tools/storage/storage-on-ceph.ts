/** What a list of storages says about those on Ceph. */

import { describePoolCopies } from '../../models/placement/ceph-risks.ts';
import { storagesOnOwnCeph } from '../../models/storage/ceph-storages.ts';
import { type CephMap, dataPoolOf } from '../../pve/ceph-map/ceph-map.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';
import { groupBy } from '../../util/collections/group-by.ts';

/** Says how many copies of the data the cluster's own Ceph keeps for each of the storages. */
export function cephRedundancyNotes(map: CephMap, definitions: readonly StorageDefinition[]): readonly string[] {
  const copies = storagesOnOwnCeph(definitions).flatMap(({ storage, ceph }) => {
    const pool = dataPoolOf(map, ceph);
    return pool?.size === undefined ? [] : [{ storage, text: describePoolCopies(pool) }];
  });
  const texts = [...groupBy(copies, ({ text }) => text)].map(
    ([text, group]) => `${text} on ${group.map(({ storage }) => storage).join(', ')}`,
  );
  if (texts.length === 0) return [];
  return [`Ceph keeps ${texts.join('; ')}. Sizes count the data once, and pools on the same disks share their free space.`];
}
