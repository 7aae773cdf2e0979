/**
 * Reads each node's LVM thin pools, with the storages that use them and how much space their volumes have been promised.
 *
 * The storage `local-lvm` may keep its volumes in the pool `pve/data`. With two disks of 32 GiB, 64 GiB of that pool are
 * *provisioned*, however little the guests have written. That figure needs a token that can see every guest's disks, and is
 * left out otherwise.
 */

import { eachNode, fanOut } from '../../api/fan-out.ts';
import { hiddenDetailGaps, hiddenGaps } from '../../api/make-gaps.ts';
import { coverageOf, type Gaps, mergeGaps, NO_GAPS, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { type Inventory, onlineNodes } from '../../pve/inventory/inventory.ts';
import { isDefinedFor } from '../../pve/inventory/storage-kinds.ts';
import { readThinPools, type ThinPool } from '../../pve/nodes/read-lvm.ts';
import { volumeName } from '../../pve/storage/read-guest-volumes.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';
import { parseVolumes, type Volume } from '../../pve/storage/read-storage-content.ts';

export interface ThinPoolUse extends ThinPool {
  readonly node: string;
  readonly storages: readonly string[];
  /** Total provisioned size of the pool's volumes, in bytes; undefined unless all volumes could be read. */
  readonly provisioned: number | undefined;
}

/**
 * Reads the thin pools on the online nodes, including their provisioned size if the token can see all guest disks.
 *
 * Source: GET /nodes/{node}/disks/lvmthin (Sys.Audit on /), /nodes/{node}/storage/{storage}/content (rows need VM.Config.Disk).
 */
export async function readThinPoolUse(
  call: Call,
  inventory: Inventory,
  definitions: readonly StorageDefinition[],
  onlyNode: string | undefined,
): Promise<Reading<readonly ThinPoolUse[]>> {
  const thinStorages = definitions.filter((definition) => definition.plugin === 'lvmthin' && definition.enabled);
  const online = onlineNodes(inventory).filter((node) => onlyNode === undefined || node === onlyNode);
  const nodes = online.filter((node) => thinStorages.some((definition) => isDefinedFor(definition, node)));
  if (nodes.length === 0) return { data: [], ...NO_GAPS };
  if (!(await call.rights.has('Sys.Audit', '/'))) {
    const hidden = [{ what: 'thin pools and their metadata', privilege: 'Sys.Audit', path: '/' }];
    return withGaps([], hiddenGaps(hidden));
  }
  const diskAccess = await call.rights.canSeeAll({
    privilege: 'VM.Config.Disk',
    under: '/vms',
    what: 'provisioned size of guest disks in thin pools',
  });
  const canSeeAllDisks = coverageOf(diskAccess) === 'complete';
  const poolLists = await eachNode(call, nodes, readThinPools);
  const nodePools = poolLists.results.flatMap(({ item: node, data: pools }) =>
    pools.map((pool) => ({ node, pool, storages: storagesOn(pool, node, thinStorages) })),
  );
  // A list without some guests' disks would give too low a total, so none is read then.
  const volumeLists = canSeeAllDisks ? await readVolumeLists(call, nodePools) : undefined;
  const volumesOn = (node: string, storage: string): readonly Volume[] | undefined =>
    volumeLists?.results.find(({ item }) => item.node === node && item.storage === storage)?.data;
  const data = nodePools.map(({ node, pool, storages }): ThinPoolUse => {
    const lists = storages.map((storage) => volumesOn(node, storage));
    // Volumes are listed through a storage, so a pool that no storage uses has no figure.
    const areAllRead = lists.length > 0 && lists.every((list) => list !== undefined);
    return { ...pool, node, storages, provisioned: areAllRead ? provisionedSize(lists.flat()) : undefined };
  });
  // Mention that some volumes are hidden from the token, but don't mark the whole answer as incomplete.
  const hiddenDisks: Gaps = canSeeAllDisks ? NO_GAPS : hiddenDetailGaps(diskAccess.hidden);
  return { data, ...mergeGaps(poolLists.gaps, volumeLists?.gaps ?? NO_GAPS, hiddenDisks) };
}

function readVolumeLists(call: Call, pools: readonly Pick<ThinPoolUse, 'node' | 'storages'>[]) {
  return fanOut(
    call,
    pools.flatMap(({ node, storages }) => storages.map((storage) => ({ node, storage }))),
    (place) => place,
    async (place) => parseVolumes((await call.get('/nodes/{node}/storage/{storage}/content', place)).data),
  );
}

/** The enabled storages that keep their volumes in a node's thin pool. */
export function storagesOn(pool: ThinPool, node: string, definitions: readonly StorageDefinition[]): readonly string[] {
  return definitions
    .filter((definition) => definition.enabled && isDefinedFor(definition, node))
    .filter(({ vgname, thinpool }) => `${vgname}/${thinpool}` === pool.name)
    .map((definition) => definition.storage);
}

/** The total size of a thin pool's volumes. Storages that share a pool each list all of them, so each name counts once. */
export function provisionedSize(volumes: readonly Pick<Volume, 'volid' | 'size'>[]): number {
  const sizes = new Map(volumes.map(({ volid, size }) => [volumeName(volid), size ?? 0]));
  return [...sizes.values()].reduce((sum, size) => sum + size, 0);
}
