/** Reads what a guest, a task, a storage or a node rests on. It lists no storage, and wakes no disk. */

import { attempt, attemptReading, deniedAsHidden, gather, NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import { type Call, failingFast } from '../../pve/api/call.ts';
import { type Inventory, isOnline } from '../../pve/inventory/read-inventory.ts';
import { readThinPools, readVolumeGroups } from '../../pve/nodes/read-lvm.ts';
import { readNodeNetwork } from '../../pve/nodes/read-node-network.ts';
import { readZfsPools, type ZfsPool } from '../../pve/nodes/read-zfs.ts';
import { readStorageDefinitions } from '../../pve/storage/read-storage.ts';
import { type Dependency, dependenciesOf, type NodeParts, neededStorages, serversToReach } from './dependencies.ts';
import type { Needs } from './needs.ts';

export interface Dependencies {
  readonly dependencies: readonly Dependency[];
  /** The data that the list was derived from. */
  readonly parts: NodeParts;
}

/** A read that fails leaves its part out, and is among the gaps. */
export async function readDependencies(call: Call, inventory: Inventory, needs: Needs): Promise<Reading<Dependencies>> {
  const { node, storages, bridges = [] } = needs;
  const definitions = storages.length === 0 ? NOT_ASKED : await attemptReading(() => readStorageDefinitions(call));
  const knownParts = { inventory, definitions: definitions.data ?? [] };
  if (!isOnline(inventory.nodes, node))
    return withGaps({ dependencies: dependenciesOf(needs, knownParts), parts: knownParts }, definitions);
  const usesNetwork = bridges.length > 0 || serversToReach(needs, knownParts).length > 0;
  const { data, ...gaps } = await gather({
    pools: readPools(failingFast(call), needs, knownParts),
    network: usesNetwork ? attemptReading(() => readNodeNetwork(call, node), { node }) : NOT_ASKED,
  });
  const parts = { ...knownParts, ...data.pools, network: data.network };
  return withGaps({ dependencies: dependenciesOf(needs, parts), parts }, definitions, gaps);
}

/** Reads only those kinds of pool that the needed storages can be on. */
async function readPools(call: Call, needs: Needs, knownParts: NodeParts): Promise<Reading<Partial<NodeParts>>> {
  const { node } = needs;
  const plugins = new Set(neededStorages(needs, knownParts).map(({ plugin }) => plugin));
  const usesZfs = needs.storages === 'all' || plugins.has('zfspool') || plugins.has('dir');
  const selectNeededPools = (zfs: readonly ZfsPool[]): readonly ZfsPool[] => {
    const pools = dependenciesOf(needs, { ...knownParts, zfs }).filter(({ kind }) => kind === 'ZFS pool');
    return zfs.filter(({ name }) => pools.some((pool) => pool.name === name));
  };
  const { data, ...gaps } = await gather({
    zfs: usesZfs ? attemptReading(() => readZfsPools(call, node, selectNeededPools), { node }) : NOT_ASKED,
    thin: plugins.has('lvmthin') ? attempt({ node }, () => readThinPools(call, node)) : NOT_ASKED,
    groups: plugins.has('lvmthin') || plugins.has('lvm') ? attempt({ node }, () => readVolumeGroups(call, node)) : NOT_ASKED,
  });
  return withGaps(data, deniedAsHidden(gaps, 'pools and disks'));
}
