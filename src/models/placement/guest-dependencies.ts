/** What a guest needs in order to start, on any node. */

import { intOf } from '../../api/lenient.ts';
import type { DiskKind, GuestDisk } from '../../pve/guests/guest-disks.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';

/** Volumes that a guest can't run without. */
const ESSENTIAL_KINDS: ReadonlySet<DiskKind> = new Set(['root', 'disk', 'mount', 'efi', 'tpm']);

export function isEssentialDisk(disk: GuestDisk): boolean {
  return ESSENTIAL_KINDS.has(disk.kind);
}

/** Whether a guest can't run without this entry of its configuration: an essential disk, or a container's bind mount. */
export function isEssentialDiskOrBindMount(disk: GuestDisk): boolean {
  return isEssentialDisk(disk) || disk.kind === 'bind';
}

/** Returns a guest's essential disks on storages that are known not to be shared. */
export function localDisksOf(config: GuestConfig | undefined, { storages }: Inventory): readonly GuestDisk[] {
  return (
    config?.disks.filter(
      (disk) => isEssentialDisk(disk) && storages.some(({ storage, shared }) => storage === disk.storage && !shared),
    ) ?? []
  );
}

/**
 * How many CPUs a node must have for the guest to start. A VM doesn't start with more CPUs than its node has, counting those
 * that aren't plugged in. A container only gets a limit.
 */
export function cpusToStart({ type, values }: GuestConfig): number {
  if (type !== 'qemu') return 0;
  const sockets = intOf(values.get('sockets') ?? values.get('smp')) ?? 1;
  const cores = intOf(values.get('cores')) ?? 1;
  return sockets * cores;
}
