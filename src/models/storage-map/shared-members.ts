/** Finds the disks that both a node's ZFS pool and one of its VMs can write to. */

import { boolOf, propertiesOf } from '../../api/lenient.ts';
import type { ConfigScan } from '../../pve/guests/config-scan.ts';
import type { GuestDisk } from '../../pve/guests/guest-disks.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { type Disk, devicesOverlap } from '../../pve/nodes/read-disks.ts';
import { allDevices, type ZfsPool } from '../../pve/nodes/read-zfs.ts';
import { isDevice } from './storage-map.ts';

/** A VM, with those of its drives that are members of a pool. */
export interface SharedMembers {
  readonly guest: Guest;
  readonly drives: readonly GuestDisk[];
}

/** Returns the node's devices that are passed through to a VM, and that it can write to. */
export function writableDevicesOf({ type, disks }: GuestConfig): readonly GuestDisk[] {
  const isReadOnly = ({ options }: GuestDisk): boolean => boolOf(propertiesOf(options.join()).get('ro')) === true;
  return type === 'qemu' ? disks.filter((disk) => disk.kind === 'disk' && isDevice(disk.volume) && !isReadOnly(disk)) : [];
}

/**
 * Only a member that ZFS uses counts, because the name of one that has gone may since belong to another disk.
 *
 * Limit: the API doesn't say which disk a name in `/dev/disk/by-path` or `by-partuuid` stands for, so it matches only itself.
 *
 * @param configs of the guests on the pool's node
 * @param disks that node's disks, which tie a disk's names together
 */
export function findSharedMembers(
  pool: ZfsPool,
  configs: ConfigScan['configs'],
  disks: readonly Disk[],
): readonly SharedMembers[] {
  const members = allDevices(pool.detail?.tree.flatMap(({ children }) => children) ?? []).filter(
    ({ state, children }) => children.length === 0 && (state === 'ONLINE' || state === 'DEGRADED'),
  );
  const isMember = ({ volume }: GuestDisk): boolean => members.some(({ name }) => devicesOverlap(volume, name, disks));
  return configs.flatMap(({ guest, config }) => {
    const drives = guest.template ? [] : writableDevicesOf(config).filter(isMember);
    return drives.length === 0 ? [] : [{ guest, drives }];
  });
}
