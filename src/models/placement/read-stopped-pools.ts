import type { Reading } from '../../api/reading.ts';
import { hasStopped } from '../../findings/zfs-advice.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Inventory } from '../../pve/inventory/read-inventory.ts';
import { readDependencies } from '../../pve/needs/read-dependencies.ts';
import { isUsedUp } from '../../pve/nodes/read-lvm.ts';

/** Names the pools beneath these storages that take no writes. Such a storage can go on reporting that it is active and has room. */
export async function readStoppedPools(
  call: Call,
  inventory: Inventory,
  node: string,
  storages: readonly string[],
): Promise<Reading<readonly string[]>> {
  const local = inventory.storages.filter((row) => row.node === node && !row.shared && storages.includes(row.storage));
  const { data, ...gaps } = await readDependencies(call, inventory, { node, storages: local.map(({ storage }) => storage) });
  const { zfs = [], thin = [] } = data.parts;
  const stopped = [
    ...zfs.filter(({ health }) => hasStopped(health)),
    ...thin.filter(({ metadataUsed, metadataSize }) => isUsedUp(metadataUsed, metadataSize)),
  ];
  const beneath = data.list.filter(({ kind, name }) => kind !== 'storage' && stopped.some((pool) => pool.name === name));
  return { data: beneath.map(({ kind, name }) => `${kind} ${name}`), ...gaps };
}
