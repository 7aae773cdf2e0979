import type { DiskKind, GuestDisk } from '../../pve/guests/guest-disks.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import type { StorageRow } from '../../pve/inventory/inventory.ts';
import { LUN_PLUGINS } from '../../pve/inventory/storage-kinds.ts';

const IN_SNAPSHOT: ReadonlySet<DiskKind> = new Set(['root', 'disk', 'mount', 'efi', 'tpm']);
/** Storage types that have no snapshots of their own, so that only a qcow2 image on them has any. */
const WITHOUT_SNAPSHOTS: ReadonlySet<string | undefined> = new Set(['dir', 'nfs', 'cifs', 'glusterfs', 'lvm', ...LUN_PLUGINS]);

/**
 * Names the mounts and disks that can't take part in a snapshot, such as `bind mount mp0`. One of them is enough to rule out
 * snapshots of the whole guest, even if it is left out of backups. A storage of an unknown type isn't blamed.
 */
export function snapshotBlockers(
  { disks }: Pick<GuestConfig, 'disks'>,
  storages: readonly Pick<StorageRow, 'storage' | 'plugin'>[],
): readonly string[] {
  return disks.flatMap((disk) => {
    const { key, kind, storage, volume } = disk;
    if (kind === 'bind') return [`bind mount ${key}`];
    if (!IN_SNAPSHOT.has(kind)) return [];
    if (storage === undefined) return [`host disk ${key}`];
    const plugin = storages.find((row) => row.storage === storage)?.plugin;
    if (plugin === undefined || !WITHOUT_SNAPSHOTS.has(plugin) || volume.endsWith('.qcow2')) return [];
    return [`${key} (${formatOf(disk)} on ${plugin} storage ${storage})`];
  });
}

function formatOf({ volume }: GuestDisk): string {
  return /\.(vmdk|subvol|iso)$/.exec(volume)?.[1] ?? 'raw';
}
