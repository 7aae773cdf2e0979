import { eachGuest } from '../../api/fan-out.ts';
import type { Call } from '../api/call.ts';
import type { Guest } from '../inventory/inventory.ts';
import { type GuestConfig, parseGuestConfig } from './read-guest-config.ts';
import { readPending } from './read-pending.ts';
import { byFullestDisk } from './root-disk.ts';

/**
 * Reads the running configurations of the containers with the fullest root disks, by VMID. One that can't be read is left out:
 * `measureRootDisk` then goes by Proxmox VE's figures.
 */
export async function readFullestConfigs(
  call: Call,
  containers: readonly Guest[],
  maxCount: number,
): Promise<ReadonlyMap<number, GuestConfig>> {
  const fullest = containers.toSorted(byFullestDisk).slice(0, maxCount);
  const { results } = await eachGuest(call, fullest, readPending);
  return new Map(results.map(({ item, data }) => [item.vmid, parseGuestConfig(data.running, item.type)]));
}
