import { sizeOf } from '../world/guest-builder.ts';
import type { DemoGuest, DemoWorld, GuestConfig } from '../world/types.ts';

/** A disk in a guest's configuration or snapshot. */
export interface GuestVolume {
  readonly volid: string;
  readonly storage: string;
  /** The part of the volume id after the storage name. */
  readonly name: string;
  readonly guest: DemoGuest;
  /** In bytes. */
  readonly size: number;
}

const DISK_KEY = /^(?:(?:ide|sata|scsi|virtio|efidisk|tpmstate|unused|mp)\d+|rootfs|vmstate)$/;
/** Assumed size in bytes of small volumes (cloud-init, EFI) without a size in the configuration. */
const SMALL = 4_194_304;

function* volumesIn(config: GuestConfig, guest: DemoGuest): Generator<GuestVolume> {
  for (const [key, value] of Object.entries(config)) {
    if (!DISK_KEY.test(key) || typeof value !== 'string') continue;
    const volid = value.split(',')[0] ?? '';
    const match = /^([A-Za-z][\w.-]*):(.+)$/.exec(volid);
    if (!match || match[1] === undefined || match[2] === undefined || match[2].startsWith('iso/')) continue;
    const size =
      sizeOf(value) || (key === 'vmstate' ? Math.floor(guest.maxmem * 1.1) : key.startsWith('unused') ? guest.maxdisk : SMALL);
    yield { volid, storage: match[1], name: match[2], guest, size };
  }
}

/** Disks whose files were deleted by hand, so their guests fail to start. */
const DELETED: ReadonlySet<string> = new Set(['local:107/vm-107-disk-0.qcow2']);

const indexes = new WeakMap<DemoWorld, ReadonlyMap<string, readonly GuestVolume[]>>();

/**
 * Returns the disks by storage, without duplicates. The index is built lazily because it requires reading every guest's
 * configuration.
 */
export function guestVolumes(world: DemoWorld): ReadonlyMap<string, readonly GuestVolume[]> {
  const known = indexes.get(world);
  if (known) return known;
  const byStorage = new Map<string, GuestVolume[]>();
  const seen = new Set<string>();
  for (const guest of world.guests.values()) {
    const { config, snapshots } = guest.detail;
    for (const section of [config, ...snapshots.map((snapshot) => snapshot.config)]) {
      for (const volume of volumesIn(section, guest)) {
        const key = `${guest.node}/${volume.volid}`;
        if (seen.has(key) || DELETED.has(volume.volid)) continue;
        seen.add(key);
        const list = byStorage.get(volume.storage);
        if (list) list.push(volume);
        else byStorage.set(volume.storage, [volume]);
      }
    }
  }
  indexes.set(world, byStorage);
  return byStorage;
}
