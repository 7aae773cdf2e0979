/**
 * Decides whether a guest's local volumes can go to another storage, if the node that it migrates to (`host`) lacks theirs. Take
 * a VM with scsi0 on the ZFS storage `tank`, and a node pve2 that has only `local-lvm`:
 *
 *     migration   verdict   detail
 *     live        yes       choose a target storage: local-lvm
 *     offline     no        scsi0 on tank can't be copied from zfspool to lvmthin on pve2; backup and restore works
 *
 * Live, QEMU mirrors the disk to any type of storage. Offline, `tank` sends it as a ZFS *stream*, which LVM can't receive.
 * A storage's `plugin` is its type.
 */

import { formatBytes, inSentence, totalSize } from '../../../answer/units.ts';
import { atLeast } from '../../../api/release.ts';
import type { StorageRow } from '../../../pve/inventory/inventory.ts';
import { LUN_PLUGINS } from '../../../pve/inventory/storage-kinds.ts';
import { groupBy } from '../../../util/collections/group-by.ts';
import { unique } from '../../../util/collections/unique.ts';
import { contentOf } from '../../storage/unusable-storage.ts';
import { worstWriteStop } from '../../storage/write-stop.ts';
import { type MoveVerdict, worstVerdict } from '../verdict.ts';
import { withZfsMargin } from '../zfs-margin.ts';
import { type GuestOnTarget, type ParsedGuest, type Volume, volumeNames } from './parsed-guest.ts';
import { volumesCopiedInFull } from './replication.ts';
import { hasSnapshots, isMirrored } from './volumes.ts';

/** The form in which a storage sends a volume that isn't in use. Nothing converts one into another. */
type Stream = 'zfs' | 'btrfs' | 'image file' | 'tar' | 'raw';

/** What a network share receives. It can't hold a container's subvolume, so it takes no `tar`. */
const SHARE_STREAMS: readonly Stream[] = ['image file', 'raw'];

/** The streams that each type of storage receives. A type that isn't listed comes from a third party. */
const STREAMS_BY_PLUGIN: Readonly<Record<string, readonly Stream[]>> = {
  zfspool: ['zfs'],
  btrfs: ['btrfs', 'tar', 'raw'],
  dir: ['image file', 'tar', 'raw'],
  nfs: SHARE_STREAMS,
  cifs: SHARE_STREAMS,
  glusterfs: SHARE_STREAMS,
  lvm: ['raw'],
  lvmthin: ['raw'],
  rbd: ['raw'],
  // ZFS over iSCSI.
  zfs: [],
};
/** RBD can receive since an update that came during Proxmox VE 8.3, so on that release it may or may not. */
const RBD_RECEIVES_SINCE = { maybe: '8.3', surely: '8.4' } as const;

export interface Transfer {
  readonly verdict: MoveVerdict;
  readonly detail: string;
}

/** The names of the target's storages that can take some volumes. */
interface Receivers {
  readonly verdict: 'yes';
  readonly receivers: readonly string[];
}

interface NoReceiver extends Transfer {
  readonly verdict: 'no' | 'risky' | 'unknown';
}

/**
 * Judges whether other storages of the target can take these volumes. A migration maps each storage to one target storage,
 * which must take all its volumes.
 *
 * @param volumes those whose storage the target lacks; at least one
 */
export function judgeTransfer(onTarget: GuestOnTarget, volumes: readonly Volume[], way: 'live' | 'offline'): Transfer {
  const { parsed, host } = onTarget;
  const isManagedByHa = parsed.model.ha?.resources.has(parsed.guest.vmid) === true;
  if (isManagedByHa)
    return { verdict: 'no', detail: `${volumeNames(volumes)}: ${host.node} lacks that storage, and HA can't choose another` };

  const writable = writableStorages(onTarget);
  const volumesByStorage = groupBy(volumes, ({ storage }) => storage);
  const results = [...volumesByStorage.values()]
    .map((storageVolumes) => judgeOneStorage(onTarget, storageVolumes, writable, way))
    .map((result) => (result.verdict === 'yes' ? keepLargeEnough(onTarget, result, volumes) : result));

  // The worst result counts.
  const refused = results.find((result): result is NoReceiver => result.verdict === 'no');
  const tooSmall = results.find((result): result is NoReceiver => result.verdict === 'risky');
  const doubtful = results.findLast((result): result is NoReceiver => result.verdict === 'unknown');
  if (refused !== undefined) return refused;
  if (tooSmall !== undefined) return tooSmall;
  if (doubtful !== undefined) return doubtful;
  const receivers = new Set(results.flatMap((result) => (result.verdict === 'yes' ? result.receivers : [])));
  return { verdict: 'yes', detail: `choose a target storage: ${[...receivers].join(', ')}` };
}

/** Keeps the receivers with room for all these volumes, beside those that go there anyway, since one storage may be chosen for all. */
function keepLargeEnough(onTarget: GuestOnTarget, { receivers }: Receivers, volumes: readonly Volume[]): Receivers | NoReceiver {
  const lackOn = (storage: string): string | undefined => {
    const sameName = volumesCopiedInFull(onTarget).filter((volume) => volume.storage === storage);
    return describeLackOfSpace(onTarget, storage, [...volumes, ...sameName]);
  };
  const largeEnough = receivers.filter((storage) => lackOn(storage) === undefined);
  if (largeEnough.length > 0) return { verdict: 'yes', receivers: largeEnough };
  const freeOn = (storage: string): number => onTarget.parsed.model.facts.freeSpace?.get(onTarget.host.node)?.get(storage) ?? 0;
  const [roomiest = ''] = receivers.toSorted((a, b) => freeOn(b) - freeOn(a));
  // This is only a risk, because thin volumes may need less than their full size.
  return { verdict: 'risky', detail: lackOn(roomiest) ?? '' };
}

/** Says that a storage of the target is too small for these volumes. Undefined if it isn't, or if its free space is unknown. */
export function describeLackOfSpace({ parsed: { model }, host }: GuestOnTarget, storage: string, volumes: readonly Volume[]) {
  const free = model.facts.freeSpace?.get(host.node)?.get(storage);
  const size = totalSize(volumes);
  if (free === undefined || withZfsMargin(size, model.storages.get(storage)) <= free) return undefined;
  const overhead = size <= free ? " plus ZFS's overhead" : '';
  return `${formatBytes(size)}${overhead} to copy, but ${storage} on ${host.node} has only ${formatBytes(free)} free`;
}

/** Finds the storages of the target that can take all the volumes that the guest has on one storage. */
function judgeOneStorage(
  onTarget: GuestOnTarget,
  volumes: readonly [Volume, ...Volume[]],
  writable: readonly StorageRow[],
  way: 'live' | 'offline',
): Receivers | NoReceiver {
  const { parsed, host } = onTarget;
  const neededContent = contentOf(volumes[0], parsed.config.type);
  const candidates = writable.filter((row) => canHold(row, neededContent));
  if (candidates.length === 0) return { verdict: 'no', detail: `${volumeNames(volumes)}: ${host.node} has no storage for it` };

  // In a live migration, QEMU mirrors a VM's disks to any type of storage. Only the other volumes are sent as streams.
  const streamedVolumes = way === 'live' ? volumes.filter((volume) => !isMirrored(volume, parsed)) : volumes;
  const receivers = candidates.filter((row) => receivesAll(row, streamedVolumes, parsed) === 'yes');
  if (receivers.length === 0) return judgeWithoutKnownReceiver(onTarget, streamedVolumes, candidates);
  return { verdict: 'yes', receivers: receivers.map(({ storage }) => storage) };
}

/** Returns the target's storages, without those that Ceph has stopped and those whose writes the health checks found failing. */
function writableStorages({ parsed, host }: GuestOnTarget): readonly StorageRow[] {
  const { stoppages: cephStoppages, writeStops } = parsed.model.facts;
  return [...host.storages.values()]
    .filter(({ storage }) => !cephStoppages?.has(storage))
    .filter(({ storage }) => worstWriteStop({ storage, nodes: [host.node] }, writeStops) === undefined);
}

/** Judges the volumes of one storage, if none of the candidates is known to receive them all. */
function judgeWithoutKnownReceiver(
  { parsed, host }: GuestOnTarget,
  volumes: readonly Volume[],
  candidates: readonly StorageRow[],
): NoReceiver {
  const types = inSentence(unique(candidates.map(({ plugin = 'unknown' }) => plugin)), 'or');
  const route = `from ${volumes[0]?.storageFacts?.plugin} to ${types} on ${host.node}`;
  if (candidates.every((row) => receivesAll(row, volumes, parsed) === 'no'))
    return { verdict: 'no', detail: `${volumeNames(volumes)} can't be copied ${route}; backup and restore works` };
  return { verdict: 'unknown', detail: `can't tell whether ${volumeNames(volumes)} can be copied ${route}` };
}

/**
 * Whether the storage is available, allows this content (such as `images`), and can create volumes. A storage whose volumes
 * are whole LUNs, such as iSCSI, can't create any.
 */
function canHold({ status, content, plugin }: StorageRow, neededContent: string): boolean {
  return status === 'available' && content.includes(neededContent) && !LUN_PLUGINS.has(plugin);
}

/** Returns the worst verdict of any volume; `yes` if there is none. */
function receivesAll(row: StorageRow, volumes: readonly Volume[], parsed: ParsedGuest): MoveVerdict {
  return worstVerdict(volumes.map((volume) => receives(row, volume, parsed)));
}

/** Whether a storage of the target accepts the stream in which this volume is sent. */
function receives({ plugin = 'unknown' }: StorageRow, volume: Volume, { model }: ParsedGuest): MoveVerdict {
  const isEitherTypeUnknown = !Object.hasOwn(STREAMS_BY_PLUGIN, plugin) || volume.storageFacts?.plugin === 'unknown';
  if (isEitherTypeUnknown) return 'unknown';
  if (!STREAMS_BY_PLUGIN[plugin]?.includes(streamOf(volume))) return 'no';
  if (plugin !== 'rbd') return 'yes';
  const { release } = model.facts;
  if (atLeast(release, RBD_RECEIVES_SINCE.surely)) return 'yes';
  return atLeast(release, RBD_RECEIVES_SINCE.maybe) ? 'unknown' : 'no';
}

function streamOf(volume: Volume): Stream {
  const plugin = volume.storageFacts?.plugin;
  if (plugin === 'zfspool') return 'zfs';
  if (plugin === 'btrfs' && hasSnapshots(volume)) return 'btrfs';
  if (/\.(?:qcow2|vmdk)$/.test(volume.volume)) return 'image file';
  return volume.volume.endsWith('.subvol') ? 'tar' : 'raw';
}
