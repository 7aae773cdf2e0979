/** Finds the disks that both a node's ZFS pool and one of its VMs can write to. */

import { boolOf, propertiesOf } from '../../api/lenient.ts';
import type { ConfigScan } from '../../pve/guests/config-scan.ts';
import type { GuestDisk } from '../../pve/guests/guest-disks.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { devicesOverlap } from '../../pve/nodes/read-disks.ts';
import type { NodeDisks } from '../../pve/nodes/read-node-disks.ts';
import { allDevices, type ZfsDevice, type ZfsPool } from '../../pve/nodes/read-zfs.ts';
import { isDevice } from './storage-map.ts';

/** A VM, with those of its drives that are members of a pool. */
export interface SharedMembers {
  readonly pool: string;
  readonly guest: Guest;
  readonly drives: readonly GuestDisk[];
}

/** Returns the node's devices that are passed through to a VM, and that it can write to. */
export function writableDevicesOf({ type, disks }: GuestConfig): readonly GuestDisk[] {
  const isReadOnly = ({ options }: GuestDisk): boolean => boolOf(propertiesOf(options.join()).get('ro')) === true;
  return type === 'qemu' ? disks.filter((disk) => disk.kind === 'disk' && isDevice(disk.volume) && !isReadOnly(disk)) : [];
}

/**
 * Finds the VMs on a node that can write to a member of one of its pools. The node's disks tie a disk's several names together.
 *
 * Limit: the API doesn't say which disk a name in `/dev/disk/by-path` or `by-partuuid` stands for, so it matches only itself.
 */
export function findSharedMembers(
  { node, zfs = [], disks = [] }: Pick<NodeDisks, 'node' | 'zfs' | 'disks'>,
  configs: ConfigScan['configs'],
): readonly SharedMembers[] {
  const writers = configs
    .filter(({ guest }) => guest.node === node && !guest.template)
    .map(({ guest, config }) => ({ guest, devices: writableDevicesOf(config) }));
  return zfs.flatMap((pool) => {
    const members = membersInUse(pool);
    const isMember = ({ volume }: GuestDisk): boolean => members.some(({ name }) => devicesOverlap(volume, name, disks));
    return writers.flatMap(({ guest, devices }) => {
      const drives = devices.filter(isMember);
      return drives.length === 0 ? [] : [{ pool: pool.name, guest, drives }];
    });
  });
}

/** Returns the pool's disks that ZFS uses. The name of one that has gone may since belong to another disk. */
function membersInUse({ detail }: ZfsPool): readonly ZfsDevice[] {
  const devices = allDevices(detail?.tree.flatMap(({ children }) => children) ?? []);
  return devices.filter(({ state, children }) => children.length === 0 && (state === 'ONLINE' || state === 'DEGRADED'));
}
