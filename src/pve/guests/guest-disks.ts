import { boolOf, byText, propertiesOf, sizeOf, textOf } from '../../api/lenient.ts';
import type { GuestType } from '../inventory/inventory.ts';

/** The purpose of a guest's volume. */
export type DiskKind = 'disk' | 'cdrom' | 'cloud-init' | 'efi' | 'tpm' | 'root' | 'mount' | 'bind' | 'state' | 'unused';

/** One volume in a guest's configuration. */
export interface GuestDisk {
  /** For example, `scsi0`, `rootfs`, `mp1` or `unused0`. */
  readonly key: string;
  readonly kind: DiskKind;
  /** Undefined if the volume isn't on a storage: host paths, bind mounts, empty drives. */
  readonly storage: string | undefined;
  /** Volume id (`local-lvm:vm-100-disk-0`), host path, `none` for an empty drive, or `cdrom` for the host's drive. */
  readonly volume: string;
  /** In bytes. */
  readonly size: number | undefined;
  /** The mount point inside a container. */
  readonly mount: string | undefined;
  /** Whether the volume is included in backups; undefined if not applicable (CD-ROM drives, unused volumes). */
  readonly backup: boolean | undefined;
  /** Set if the volume is missing from backups only because of the backup jobs' `exclude-path`. */
  readonly isSkipped?: true;
  /** Vmid of the template on which this linked clone is based. */
  readonly cloneOf: number | undefined;
  /** Other options, `key=value`, sorted. */
  readonly options: readonly string[];
}

const QEMU_KEY = /^(?:(?:ide|sata|scsi|virtio)\d+|efidisk\d+|tpmstate\d+|unused\d+|vmstate)$/;
const LXC_KEY = /^(?:rootfs|mp\d+|unused\d+)$/;
/** Captures the template's vmid in a linked clone's volume, such as `tank:base-900-disk-0/vm-100-disk-0`. */
const LINKED_CLONE = /(?:^|[:/])base(?:vol)?-(\d+)-disk-[^/]*\/(?:\d+\/)?(?:vm|subvol)-/;
/** Options that have their own columns. */
const OWN_COLUMNS: ReadonlySet<string> = new Set(['file', 'volume', 'size', 'media', 'mp', 'backup']);

/** Whether a configuration key refers to a volume. */
export function isDiskKey(key: string, type: GuestType): boolean {
  return (type === 'qemu' ? QEMU_KEY : LXC_KEY).test(key);
}

/** Extracts the storage from a volume id. Returns undefined for host paths, `none` and `cdrom`. */
export function storageOf(volume: string): string | undefined {
  return /^([A-Za-z][\w.-]*):/.exec(volume)?.[1];
}

/** Whether a drive holds an ISO image. Some VMs attach one as a disk. */
export function isIsoImage({ volume }: GuestDisk): boolean {
  return /^[^:/]+:iso\//.test(volume);
}

/** Parses all volumes in a configuration. The root file system and disks come first, unused volumes last. */
export function parseDisks(config: ReadonlyMap<string, string>, type: GuestType): readonly GuestDisk[] {
  const disks: GuestDisk[] = [];
  for (const [key, value] of config) {
    const disk = isDiskKey(key, type) ? parseDisk(key, value, type) : undefined;
    if (disk !== undefined) disks.push(disk);
  }
  return disks.sort((a, b) => RANKS[a.kind] - RANKS[b.kind] || compareKeys(a.key, b.key));
}

function parseDisk(key: string, value: string, type: GuestType): GuestDisk | undefined {
  const defaultKey = type === 'qemu' ? 'file' : 'volume';
  const properties = propertiesOf(value, defaultKey);
  const volume = properties.get(defaultKey);
  if (volume === undefined) return undefined;
  const kind = kindOf(key, volume, textOf(properties.get('media')), type);
  const templateVmid = LINKED_CLONE.exec(volume)?.[1];
  return {
    key,
    kind,
    storage: storageOf(volume),
    volume,
    size: sizeOf(properties.get('size')),
    mount: kind === 'root' ? '/' : properties.get('mp'),
    backup: inBackup(kind, boolOf(properties.get('backup')), type),
    cloneOf: templateVmid === undefined ? undefined : Number(templateVmid),
    options: [...properties]
      .filter(([name]) => !OWN_COLUMNS.has(name))
      .map(([name, option]) => `${name}=${option}`)
      .sort(byText),
  };
}

function kindOf(key: string, volume: string, media: string | undefined, type: GuestType): DiskKind {
  if (key.startsWith('unused')) return 'unused';
  if (key === 'vmstate') return 'state';
  if (type === 'lxc' && key === 'rootfs') return 'root';
  if (type === 'lxc') return storageOf(volume) === undefined ? 'bind' : 'mount';
  if (key.startsWith('efidisk')) return 'efi';
  if (key.startsWith('tpmstate')) return 'tpm';
  if (/[:/](?:vm-\d+-)?cloudinit(?:\.(?:raw|qcow2|vmdk))?$/.test(volume)) return 'cloud-init';
  return media === 'cdrom' || volume === 'none' || volume === 'cdrom' ? 'cdrom' : 'disk';
}

/**
 * VM disks are backed up unless excluded. Container mount points are backed up only if explicitly included. Bind mounts are never
 * backed up.
 */
function inBackup(kind: DiskKind, flag: boolean | undefined, type: GuestType): boolean | undefined {
  if (kind === 'root' || kind === 'efi' || kind === 'tpm') return true;
  if (kind === 'bind') return false;
  if (kind === 'disk' || kind === 'mount') return flag ?? type === 'qemu';
  return undefined;
}

const RANKS: Readonly<Record<DiskKind, number>> = {
  root: 0,
  disk: 1,
  mount: 1,
  bind: 2,
  efi: 3,
  tpm: 3,
  'cloud-init': 4,
  cdrom: 4,
  state: 5,
  unused: 6,
};

/** Compares keys in natural order, so `scsi2` comes before `scsi10`. */
export function compareKeys(a: string, b: string): number {
  return byText(a.replace(/\d+$/, ''), b.replace(/\d+$/, '')) || numberAtEnd(a) - numberAtEnd(b) || byText(a, b);
}

function numberAtEnd(key: string): number {
  return Number(/\d+$/.exec(key)?.[0] ?? -1);
}
