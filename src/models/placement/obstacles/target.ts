/** Whether a node has the storages, replicas and mapped devices that a guest needs. */

import { formatBytes, formatDuration, totalSize } from '../../../answer/units.ts';
import { shortenError } from '../../../logs/error-line.ts';
import { LASTING_FAILURES } from '../../../pve/ha/replication-status.ts';
import { groupBy } from '../../../util/collections/group-by.ts';
import { stopOf, stopText } from '../../storage/write-stop.ts';
import type { Replica } from '../model.ts';
import { ifAny, type MoveVerdict, type Rule } from '../verdict.ts';
import { withZfsMargin } from '../zfs-margin.ts';
import { copiedVolumes, type GuestOnTarget, isReplicable, type Volume } from './parsed-guest.ts';
import { entriesOf } from './settings.ts';
import { transferOf } from './transfer.ts';
import { hasSnapshots } from './volumes.ts';

// Columns: topic, live, offline, recovery, test, and the purposes that the row is limited to.
export const SHARED_STORAGE_RULES: readonly Rule<GuestOnTarget>[] = [
  ['storages', 'no', 'no', 'no', (t) => storagesThat('missing', t, t.parsed.sharedStorages)],
  ['storages', 'unknown', 'unknown', 'unknown', (t) => storagesThat('unknown', t, t.parsed.sharedStorages)],
  [
    'storages',
    'no',
    'no',
    'yes',
    (t) =>
      storagesThat(
        'missing',
        t,
        storagesOf(t, (v) => !v.isLocal && !t.parsed.needed.includes(v)),
      ),
  ],
];

export const LOCAL_STORAGE_RULES: readonly Rule<GuestOnTarget>[] = [
  ['storages', 'yes', 'yes', 'no', (t) => storagesThat('missing', t, t.parsed.localStorages)],
  ['storages', 'unknown', 'unknown', 'unknown', (t) => storagesThat('unknown', t, t.parsed.localStorages)],
  ['storages', 'no', 'no', 'yes', (t) => transferThat(t, 'live', 'no')],
  ['storages', 'unknown', 'unknown', 'yes', (t) => transferThat(t, 'live', 'unknown')],
  ['storages', 'yes', 'no', 'yes', (t) => unlessLive(t, 'no')],
  ['storages', 'yes', 'unknown', 'yes', (t) => unlessLive(t, 'unknown')],
  ['storages', 'no', 'no', 'no', (t) => failingWrites(t, true)],
  ['storages', 'unknown', 'unknown', 'unknown', (t) => failingWrites(t, false)],
  ['target storage', 'yes', 'yes', 'yes', (t) => transferThat(t, 'offline', 'yes') ?? transferThat(t, 'live', 'yes')],
  // Thin volumes may need less than their full size.
  ['space', 'risky', 'risky', 'yes', tooLittleSpace],
];

export const REPLICA_RULES: readonly Rule<GuestOnTarget>[] = [
  // HA forces its migrations.
  ['replication target', 'no', 'yes', 'yes', notReplicationTarget, ['migration', 'evacuation']],
  ['snapshots', 'no', 'yes', 'yes', snapshotsNeedReplica],
  ['replication', 'no', 'no', 'yes', (t) => failingJob(t, true)],
  ['replication', 'risky', 'risky', 'yes', (t) => failingJob(t, false) ?? noRoomForSnapshot(t)],
  ['replication', 'yes', 'yes', 'yes', (t) => (isInSync(jobTo(t)) ? 'replicated there: only changes are copied' : undefined)],
  ['local disks', 'yes', 'yes', 'no', noReplica],
  ['replica', 'yes', 'yes', 'unknown', unknownReplica],
  ['replica', 'yes', 'yes', 'risky', staleReplica],
];

export const MAPPING_RULES: readonly Rule<GuestOnTarget>[] = [
  ['mapped devices', 'no', 'no', 'no', missingMappings],
  ['mapped devices', 'unknown', 'unknown', 'unknown', unseenMappings],
];

function storageState({ parsed, host }: GuestOnTarget, storage: string): 'available' | 'missing' | 'unknown' {
  const { enabled, nodes } = parsed.model.storages.get(storage) ?? {};
  if (enabled === false || (nodes !== undefined && nodes.length > 0 && !nodes.includes(host.node))) return 'missing';
  const status = host.storages.get(storage)?.status;
  if (status === undefined) return host.reports ? 'missing' : 'unknown';
  return status === 'inactive' ? 'missing' : status;
}

function storagesOf({ parsed }: GuestOnTarget, applies: (volume: Volume) => boolean): readonly string[] {
  return [...new Set(parsed.volumes.filter(applies).flatMap(({ on }) => on?.storage ?? []))];
}

function failingWrites({ parsed, host }: GuestOnTarget, isCertain: boolean): string | undefined {
  const stop = copiedVolumes(parsed)
    .flatMap(({ storage = '' }) => stopOf({ storage, nodes: [host.node] }, parsed.model.facts.writeStops) ?? [])
    .find(({ extent }) => (extent === 'all') === isCertain);
  return stop && `storage ${stop.storage} on ${host.node} ${stopText(stop)}`;
}

function storagesThat(state: 'missing' | 'unknown', onTarget: GuestOnTarget, storages: readonly string[]): string | undefined {
  const found = storages.find((storage) => storageState(onTarget, storage) === state);
  return found && `storage ${found} ${state === 'missing' ? 'is not' : 'may not be'} available on ${onTarget.host.node}`;
}

/** The evidence, if the node lacks a storage of the guest and going to another has this verdict. */
function transferThat(onTarget: GuestOnTarget, way: 'live' | 'offline', verdict: MoveVerdict): string | undefined {
  const homeless = copiedVolumes(onTarget.parsed).filter(({ storage = '' }) => storageState(onTarget, storage) === 'missing');
  const transfer = homeless.length === 0 ? undefined : transferOf(onTarget, homeless, way);
  return transfer?.verdict === verdict ? transfer.detail : undefined;
}

/** The same for an offline migration, unless a live one fares no better. */
function unlessLive(onTarget: GuestOnTarget, verdict: MoveVerdict): string | undefined {
  const detail = transferThat(onTarget, 'offline', verdict);
  return detail === undefined || transferThat(onTarget, 'live', verdict) !== undefined ? undefined : `offline, ${detail}`;
}

function tooLittleSpace(onTarget: GuestOnTarget): string | undefined {
  const { parsed, host } = onTarget;
  const hasReplica = jobTo(onTarget)?.state?.lastSync !== undefined;
  const copied = copiedVolumes(parsed).filter((volume) => !hasReplica || !isReplicable(volume));
  for (const [storage = '', volumes] of groupBy(copied, (volume) => volume.storage)) {
    const free = parsed.model.facts.freeSpace?.get(host.node)?.get(storage);
    const size = totalSize(volumes);
    if (free === undefined || withZfsMargin(size, volumes[0].on) <= free) continue;
    const overhead = size <= free ? " plus ZFS's overhead" : '';
    return `${formatBytes(size)}${overhead} to copy, but ${storage} on ${host.node} has only ${formatBytes(free)} free`;
  }
  return undefined;
}

/** A snapshot of a thick disk needs room for what was written since the last one, which is easily this share of the disk. */
const SNAPSHOT_ROOM = 0.05;

function noRoomForSnapshot(onTarget: GuestOnTarget): string | undefined {
  const { parsed } = onTarget;
  const source = jobTo(onTarget)?.job.source;
  if (source === undefined || parsed.config.type !== 'qemu') return undefined;
  for (const { storage = '', size = 0, on } of copiedVolumes(parsed).filter(isReplicable)) {
    const free = parsed.model.facts.freeSpace?.get(source)?.get(storage);
    if (on?.sparse !== true && free !== undefined && free < size * SNAPSHOT_ROOM)
      return `a migration first takes a snapshot, but ${storage} on ${source} has only ${formatBytes(free)} free`;
  }
  return undefined;
}

function jobTo({ parsed, host }: GuestOnTarget): Replica | undefined {
  return parsed.replicas.find(({ job }) => job.target === host.node);
}

/** A disabled job counts too. */
function notReplicationTarget(onTarget: GuestOnTarget): string | undefined {
  const { config, replicas } = onTarget.parsed;
  const isRefused = config.type === 'qemu' && replicas.length > 0 && jobTo(onTarget) === undefined;
  return isRefused ? 'a replicated VM migrates live only to a replication target' : undefined;
}

function snapshotsNeedReplica(onTarget: GuestOnTarget): string | undefined {
  const isRefused = notReplicationTarget(onTarget) !== undefined && onTarget.parsed.volumes.some(hasSnapshots);
  return isRefused ? 'its snapshots migrate live only by replication' : undefined;
}

/** A migration to a replication target runs the job first, and ends if it fails. */
function failingJob(onTarget: GuestOnTarget, isLasting: boolean): string | undefined {
  const { job, state, status } = jobTo(onTarget) ?? {};
  if (status !== 'failing' || state === undefined || state.failCount >= LASTING_FAILURES !== isLasting) return undefined;
  return `a migration first runs replication job ${job?.id}, which fails: ${shortenError(state.error ?? 'no reason given', 80)}`;
}

function isInSync(replica: Replica | undefined): boolean {
  return replica?.state?.lastSync !== undefined && (replica.status === 'ok' || replica.status === 'running');
}

function noReplica(onTarget: GuestOnTarget): string | undefined {
  if (!onTarget.parsed.startsFromReplica) return undefined;
  const replica = jobTo(onTarget);
  if (replica === undefined) return `${onTarget.host.node} has no replica of its disks`;
  const neverSynced = replica.state !== undefined && replica.state.lastSync === undefined;
  return neverSynced ? `replication to ${onTarget.host.node} has never succeeded` : undefined;
}

function unknownReplica(onTarget: GuestOnTarget): string | undefined {
  const replica = onTarget.parsed.startsFromReplica ? jobTo(onTarget) : undefined;
  return replica !== undefined && replica.state === undefined
    ? `the state of replication job ${replica.job.id} is unknown`
    : undefined;
}

/** The replica that the guest would start from, with its age in seconds; undefined if it wouldn't start from one. */
export function replicaUsed(onTarget: GuestOnTarget): (Replica & { readonly age: number }) | undefined {
  const replica = onTarget.parsed.startsFromReplica ? jobTo(onTarget) : undefined;
  const lastSync = replica?.state?.lastSync;
  if (replica === undefined || lastSync === undefined) return undefined;
  return { ...replica, age: Math.max(0, onTarget.parsed.model.facts.inventory.readAt - lastSync) };
}

function staleReplica(onTarget: GuestOnTarget): string | undefined {
  const replica = replicaUsed(onTarget);
  if (replica === undefined || isInSync(replica) || replica.hasJustFailed === true) return undefined;
  return `its replica on ${onTarget.host.node} is ${formatDuration(replica.age)} old, and replication is ${replica.status}`;
}

function mappingsThat({ parsed }: GuestOnTarget, applies: (nodes: readonly string[]) => boolean): readonly string[] {
  return parsed.devices.flatMap((device) =>
    device.mapping !== undefined && applies(entriesOf(parsed, device).map(({ node }) => node)) ? [device.mapping] : [],
  );
}

function missingMappings(onTarget: GuestOnTarget): string | undefined {
  const found = mappingsThat(onTarget, (nodes) => nodes.length > 0 && !nodes.includes(onTarget.host.node));
  return ifAny(found, () => `mapping ${found.join(', ')} has no entry for ${onTarget.host.node}`);
}

function unseenMappings(onTarget: GuestOnTarget): string | undefined {
  const found = mappingsThat(onTarget, (nodes) => nodes.length === 0);
  return ifAny(found, () => `can't see whether mapping ${found.join(', ')} has an entry for ${onTarget.host.node}`);
}
