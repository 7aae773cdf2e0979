import { attemptReading } from '../../api/attempt.ts';
import { eachOnItsNode } from '../../api/fan-out.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { readCurrentConfigs } from '../../pve/guests/config-scan.ts';
import type { Guest, Inventory } from '../../pve/inventory/inventory.ts';
import { guestCoverage } from '../../pve/inventory/inventory-gaps.ts';
import { type DiskSection, type NodeDisks, readNodeDisks } from '../../pve/nodes/read-node-disks.ts';
import { readStorageDefinitions } from '../../pve/storage/read-storage.ts';
import type { StorageMap } from './storage-map.ts';

const POOL_SECTIONS: readonly DiskSection[] = ['lvm', 'zfs'];

/**
 * Reads which pools, storages and guests are on the disks of some nodes. It requests no disk's health, no storage's content
 * and nothing from inside a guest. The programs that list the pools have just run for the list of disks.
 *
 * @param guests those whose configurations to read, sorted by vmid
 */
export async function readStorageMap(
  call: Call,
  inventory: Inventory,
  nodes: readonly NodeDisks[],
  guests: readonly Guest[],
): Promise<Reading<StorageMap>> {
  const [definitions, pools, configs, guestGaps] = await Promise.all([
    attemptReading(() => readStorageDefinitions(call)),
    eachOnItsNode(call, nodes, readPools),
    readCurrentConfigs(call, guests),
    guestCoverage(call),
  ]);
  const readings = pools.results.map(({ data }) => data);
  const map = {
    inventory,
    definitions: definitions.data ?? [],
    configs: configs.data,
    zfsPools: new Map(readings.map(({ data }) => [data.node, data.zfs ?? []])),
    volumeGroups: new Map(readings.map(({ data }) => [data.node, data.groups ?? []])),
  };
  return withGaps(map, definitions, pools.gaps, ...readings, configs, guestGaps);
}

/** Adds the pools that haven't been asked for yet. */
async function readPools(call: Call, nodeDisks: NodeDisks): Promise<Reading<NodeDisks>> {
  const missingSections = POOL_SECTIONS.filter((section) => !nodeDisks.asked.has(section));
  const withSmartHealth = false;
  const { data, ...gaps } = await readNodeDisks(call, nodeDisks.node, new Set(missingSections), withSmartHealth);
  return withGaps({ ...nodeDisks, zfs: nodeDisks.zfs ?? data.zfs, groups: nodeDisks.groups ?? data.groups }, gaps);
}
