/**
 * How full a container's root disk is, as `df` inside shows it. Proxmox VE counts the file system's reserve as free space, so it
 * shows a full container at about 95%.
 *
 * Limit: histories, and `boot_disk` in lists, aren't corrected. They show Proxmox VE's size, which includes the reserve.
 *
 * Limit: if ext4's reserve was removed with `tune2fs -m 0`, the disk is called full while 5% is still free.
 */

import { shareOf } from '../../answer/units.ts';
import type { Guest } from '../inventory/inventory.ts';
import type { GuestConfig } from './read-guest-config.ts';

/** Sizes are in bytes, and shares are fractions from 0 to 1. */
export interface RootDisk {
  /** The size without the reserve. */
  readonly usable: number;
  readonly free: number;
  /** The share of `usable` that is in use. */
  readonly share: number;
  /** The share that Proxmox VE shows. Only set if there is a reserve. */
  readonly shareInProxmox: number | undefined;
}

type Figures = Pick<Guest, 'disk' | 'maxDisk'>;

/** Proxmox VE formats a volume with ext4's defaults, which keep this share of it for the host's root user. */
const RESERVED_SHARE = 0.05;
/** The kernel keeps this much more for itself, whichever is less. */
const KERNEL_RESERVE = { share: 0.02, bytes: 16 * 2 ** 20 };
/** A volume is larger than the size that its file system reports, by at most this factor. */
const MAX_VOLUME_FACTOR = 1.1;
const MAX_RESERVE_SHARE = (RESERVED_SHARE + KERNEL_RESERVE.share) * MAX_VOLUME_FACTOR;
/** Matches `tank:subvol-100-disk-0` and `local:100/subvol-100-disk-0.subvol`. Any other volume holds an ext4 file system. */
const SUBVOLUME = /[:/](?:sub|base)vol-[^/]*$|\.subvol$/;

/** Returns undefined unless the container's usage is known. Without its configuration, Proxmox VE's figures stand. */
export function measureRootDisk({ disk, maxDisk }: Figures, config: GuestConfig | undefined): RootDisk | undefined {
  if (disk === undefined || maxDisk === undefined || maxDisk <= 0) return undefined;
  const reserve = reserveOf(maxDisk, config);
  const usable = maxDisk - reserve;
  return {
    usable,
    free: Math.max(0, usable - disk),
    // The root user of a privileged container can write into the reserve.
    share: Math.min(1, disk / usable),
    shareInProxmox: reserve > 0 ? disk / maxDisk : undefined,
  };
}

function reserveOf(fileSystemSize: number, config: GuestConfig | undefined): number {
  const root = config?.disks.find(({ key }) => key === 'rootfs');
  if (root?.storage === undefined || SUBVOLUME.test(root.volume)) return 0;
  const { size = 0 } = root;
  // The configured size is outdated if the volume was resized by hand.
  const isSizeCurrent = size >= fileSystemSize && size <= fileSystemSize * MAX_VOLUME_FACTOR;
  const volumeSize = isSizeCurrent ? size : fileSystemSize;
  return Math.round(volumeSize * RESERVED_SHARE + Math.min(volumeSize * KERNEL_RESERVE.share, KERNEL_RESERVE.bytes));
}

/** Whether a container would use this percentage of its root disk if that had a reserve, so that its configuration matters. */
export function mayReachPercent({ type, disk, maxDisk }: Guest, percent: number): boolean {
  return type === 'lxc' && 100 * (shareOf(disk, maxDisk) ?? 0) >= percent * (1 - MAX_RESERVE_SHARE);
}

/** Sorts containers by Proxmox VE's figure, the fullest first. */
export function byFullestDisk(a: Figures, b: Figures): number {
  return (shareOf(b.disk, b.maxDisk) ?? 0) - (shareOf(a.disk, a.maxDisk) ?? 0);
}
