import { type GuestDisk, isIsoImage } from '../../pve/guests/guest-disks.ts';
import type { GuestType } from '../../pve/inventory/inventory.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';

/** Returns why a node can't use a storage, or undefined if there is no known problem. */
export function whyStorageUnusable(
  { enabled, nodes = [] }: Partial<StorageDefinition>,
  node: string,
  isInactive = false,
): string | undefined {
  if (enabled === false) return 'disabled';
  if (nodes.length > 0 && !nodes.includes(node)) return `not on ${node}`;
  return isInactive ? 'not reachable' : undefined;
}

/** The content type that a storage must allow to hold the volume. */
export function contentOf(disk: GuestDisk, type: GuestType): string {
  if (type === 'lxc') return 'rootdir';
  return disk.kind === 'cdrom' || isIsoImage(disk) ? 'iso' : 'images';
}

export function allowsVolume(content: readonly string[], disk: GuestDisk, type: GuestType): boolean {
  if (disk.kind === 'state' && content.includes('vm-state')) return true;
  return content.length === 0 || content.includes(contentOf(disk, type));
}

/** Whether a storage's content types let a guest start. A container's subvolume is mounted whatever they are. */
export function allowsStart(content: readonly string[], disk: GuestDisk, type: GuestType): boolean {
  return /[:/]subvol-/.test(disk.volume) || allowsVolume(content, disk, type);
}
