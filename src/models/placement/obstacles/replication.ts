/**
 * Decides what a guest's replication jobs mean for moving it to another node, the *target* (`host`). A job keeps a copy of the
 * guest's ZFS disks, its *replica*, on one other node. A migration to that node first runs the job, even if it is disabled. So if
 * the job keeps failing, the guest can't migrate there:
 *
 *     a migration first runs replication job 502-0, which fails: No common base snapshot
 *
 * A rule applies if its `when` returns a reason, and hinders only the moves that it names. A *recovery* is a start on another
 * node after the guest's own has failed.
 *
 * A `Replica` is a job with its `state`. Its `recovery` is set if HA has recovered the guest and the job hasn't synced since.
 */

import { formatBytes, formatDuration } from '../../../answer/units.ts';
import { shortenError } from '../../../logs/error-line.ts';
import { neverSynced } from '../../../pve/ha/read-replication.ts';
import {
  failedInTargetsReboot,
  hasLastRunFailed,
  isInLongRun,
  LASTING_FAILURES,
  mayOverwriteNewerData,
  overwritesNewerData,
  runningFor,
} from '../../../pve/ha/replication-status.ts';
import type { Replica } from '../model.ts';
import type { Rule } from '../verdict.ts';
import type { Volume } from './parsed-guest.ts';
import { copiedVolumes, type GuestOnTarget, isReplicable, type ParsedGuest } from './parsed-guest.ts';
import { hasSnapshots } from './volumes.ts';

/** The rule that holds for every target. */
export const REPLICATION_RUN_RULES: readonly Rule<ParsedGuest>[] = [{ topic: 'replication', when: longRun, migration: 'no' }];

/** The rules that depend on the target node. */
export const REPLICA_RULES: readonly Rule<GuestOnTarget>[] = [
  // The target has no job. The first rule holds only for moves by hand, because HA forces its migrations.
  { topic: 'replication target', when: notReplicationTarget, liveMigration: 'no', onlyFor: ['migration', 'evacuation'] },
  { topic: 'snapshots', when: snapshotsNeedReplica, liveMigration: 'no' },
  // The target has a job, which a migration must run first.
  { topic: 'replication', when: jobBeingRemoved, migration: 'no' },
  { topic: 'replication', when: lastingFailure, migration: 'no' },
  // HA has recovered the guest from its replica. If the target is the node that failed, the first sync overwrites its newer data.
  { topic: 'first sync', when: newerDataOnTarget, migration: 'risky' },
  { topic: 'first sync', when: newerDataNotChecked, migration: 'unknown' },
  { topic: 'first sync', note: newerDataNotRuledOut },
  // The job may fail when the migration runs it.
  { topic: 'replication', when: jobMayFail, migration: 'risky' },
  { topic: 'replication', note: replicaInSync },
  // A recovery starts the guest from the replica.
  { topic: 'local disks', when: noReplica, recovery: 'no' },
  { topic: 'replica', when: unknownReplica, recovery: 'unknown' },
  { topic: 'replica', when: staleReplica, recovery: 'risky' },
];

/** Applies while a job has been running for long. It holds the guest's migration lock, whichever node it copies to. */
function longRun({ replicas, model }: ParsedGuest): string | undefined {
  const now = model.facts.inventory.readAt;
  const running = replicas.find((replica) => isInLongRun(replica, now));
  if (running === undefined) return undefined;
  return `replication job ${running.job.id} has been running for ${formatDuration(runningFor(running, now) ?? 0)}, and must end first`;
}

function replicaOnTarget({ parsed, host }: GuestOnTarget): Replica | undefined {
  return parsed.replicas.find(({ job }) => job.target === host.node);
}

/** Applies if a VM has replication jobs, even disabled ones, but none to the target. */
function notReplicationTarget(onTarget: GuestOnTarget): string | undefined {
  const { config, replicas } = onTarget.parsed;
  const isRefused = config.type === 'qemu' && replicas.length > 0 && replicaOnTarget(onTarget) === undefined;
  return isRefused ? 'a replicated VM migrates live only to a replication target' : undefined;
}

function snapshotsNeedReplica(onTarget: GuestOnTarget): string | undefined {
  const isRefused = notReplicationTarget(onTarget) !== undefined && onTarget.parsed.volumes.some(hasSnapshots);
  return isRefused ? 'its snapshots migrate live only by replication' : undefined;
}

/** Applies if the job to the target is being removed. Proxmox VE then refuses to migrate a VM, though not a container. */
function jobBeingRemoved(onTarget: GuestOnTarget): string | undefined {
  const job = replicaOnTarget(onTarget)?.job;
  const isRefused = job?.isBeingRemoved === true && onTarget.parsed.config.type === 'qemu';
  return isRefused ? `replication job ${job.id} is being removed, which must end first` : undefined;
}

function lastingFailure(onTarget: GuestOnTarget): string | undefined {
  const failure = findLastFailure(onTarget);
  return failure?.isLasting === true ? failure.reason : undefined;
}

/** Applies if the job has failed, but may work next time, or if it may lack the room to run. */
function jobMayFail(onTarget: GuestOnTarget): string | undefined {
  const failure = findLastFailure(onTarget);
  return failure?.isLasting === false ? failure.reason : noRoomForSnapshot(onTarget);
}

/** Describes the last run of the job to the target, if it failed. A migration ends if the job fails again. */
function findLastFailure(onTarget: GuestOnTarget): { readonly reason: string; readonly isLasting: boolean } | undefined {
  const replica = replicaOnTarget(onTarget);
  if (replica?.state === undefined || replica.job.isBeingRemoved) return undefined;
  if (!hasLastRunFailed(replica.state) || failedInTargetsReboot(replica)) return undefined;
  const { id, disabled } = replica.job;
  const { failCount, error = 'no reason given' } = replica.state;
  const fails = disabled ? 'failed before it was disabled' : 'fails';
  return {
    reason: `a migration first runs replication job ${id}, which ${fails}: ${shortenError(error, 80)}`,
    // A disabled job isn't retried, so the cause of its failures may be long gone.
    isLasting: failCount >= LASTING_FAILURES && !disabled,
  };
}

/** A snapshot of a thick disk needs room for what was written since the last one, which is easily this share of the disk. */
const SNAPSHOT_SHARE_OF_DISK = 0.05;

/** Applies if a VM's storage may be too full for the snapshot with which the job begins. */
function noRoomForSnapshot(onTarget: GuestOnTarget): string | undefined {
  const { parsed } = onTarget;
  const sourceNode = replicaOnTarget(onTarget)?.job.source;
  if (sourceNode === undefined || parsed.config.type !== 'qemu') return undefined;
  for (const { storage = '', size = 0, storageFacts } of copiedVolumes(parsed).filter(isReplicable)) {
    const free = parsed.model.facts.freeSpace?.get(sourceNode)?.get(storage);
    const isThick = storageFacts?.sparse !== true;
    if (isThick && free !== undefined && free < size * SNAPSHOT_SHARE_OF_DISK)
      return `a migration first takes a snapshot, but ${storage} on ${sourceNode} has only ${formatBytes(free)} free`;
  }
  return undefined;
}

function newerDataOnTarget(onTarget: GuestOnTarget): string | undefined {
  const replica = replicaOnTarget(onTarget);
  if (replica === undefined || !overwritesNewerData(replica)) return undefined;
  return `it runs from its replica, and a migration to ${onTarget.host.node} overwrites what it wrote there after the last sync`;
}

/** The tasks that would show a recovery couldn't all be read (`isRecoveryUnknown`). */
function newerDataNotChecked(onTarget: GuestOnTarget): string | undefined {
  return replicaOnTarget(onTarget)?.isRecoveryUnknown === true ? possiblyNewerData(onTarget) : undefined;
}

/** The tasks were read and show no recovery from the target, but not every recovery shows in them. */
function newerDataNotRuledOut(onTarget: GuestOnTarget): string | undefined {
  return replicaOnTarget(onTarget)?.isRecoveryUnknown === true ? undefined : possiblyNewerData(onTarget);
}

/** Applies if an HA guest's job has never synced, as after a recovery from the target, although none is known. */
function possiblyNewerData(onTarget: GuestOnTarget): string | undefined {
  const replica = replicaOnTarget(onTarget);
  if (replica === undefined || !mayOverwriteNewerData(replica)) return undefined;
  return `if HA has recovered it from ${onTarget.host.node}, a migration there overwrites its newest data, as job ${replica.job.id} has yet to sync`;
}

function replicaInSync(onTarget: GuestOnTarget): string | undefined {
  return isInSync(replicaOnTarget(onTarget)) ? 'replicated there: only changes are copied' : undefined;
}

function isInSync(replica: Replica | undefined): boolean {
  return replica?.state?.lastSync !== undefined && (replica.status === 'ok' || replica.status === 'running');
}

/** Applies if a recovery needs a replica of the guest's local disks, and the target has none. */
function noReplica(onTarget: GuestOnTarget): string | undefined {
  if (!onTarget.parsed.startsFromReplica) return undefined;
  const { node } = onTarget.host;
  const replica = replicaOnTarget(onTarget);
  if (replica === undefined) return `${node} has no replica of its disks`;
  if (replica.job.isBeingRemoved) return `its replication to ${node} is being removed`;
  // After a recovery, the job's present node doesn't know of its earlier syncs. So it only seems never to have synced.
  const mayHaveBeenRecovered = replica.recovery !== undefined || replica.isRecoveryUnknown === true;
  return neverSynced(replica.state) && !mayHaveBeenRecovered ? `replication to ${node} has never succeeded` : undefined;
}

function unknownReplica(onTarget: GuestOnTarget): string | undefined {
  const replica = onTarget.parsed.startsFromReplica ? replicaOnTarget(onTarget) : undefined;
  // A known recovery dates the replica, so `staleReplica` can judge it.
  if (replica === undefined || replica.recovery !== undefined) return undefined;
  const isUnknown = replica.state === undefined || replica.isRecoveryUnknown === true;
  return isUnknown ? `the state of replication job ${replica.job.id} is unknown` : undefined;
}

/**
 * Returns the target's replica, which a migration only has to update, with the time of its data. After a recovery, that time
 * is unknown, but no later than the recovery's.
 */
function findSyncedReplica(onTarget: GuestOnTarget): (Replica & { readonly dataTime: number }) | undefined {
  const replica = replicaOnTarget(onTarget);
  if (replica === undefined || replica.job.isBeingRemoved) return undefined;
  const dataTime = replica.state?.lastSync ?? replica.recovery?.time;
  return dataTime === undefined ? undefined : { ...replica, dataTime };
}

/** Returns the local volumes that have no replica on the target. For the others, a migration sends only what has changed. */
export function volumesCopiedInFull(onTarget: GuestOnTarget): readonly Volume[] {
  const hasReplica = findSyncedReplica(onTarget) !== undefined;
  return copiedVolumes(onTarget.parsed).filter((volume) => !hasReplica || !isReplicable(volume));
}

/** The replica that the guest would start from, with its age in seconds; undefined if it wouldn't start from one. */
export function replicaUsed(onTarget: GuestOnTarget): (Replica & { readonly age: number }) | undefined {
  const replica = onTarget.parsed.startsFromReplica ? findSyncedReplica(onTarget) : undefined;
  return replica && { ...replica, age: Math.max(0, onTarget.parsed.model.facts.inventory.readAt - replica.dataTime) };
}

/** For example, `its replica on pve2 is 3 d old, and replication is failing`. */
function staleReplica(onTarget: GuestOnTarget): string | undefined {
  const replica = replicaUsed(onTarget);
  if (replica === undefined || isInSync(replica)) return undefined;
  // The job has only just begun to fail, and its replica is still current.
  if (replica.hasJustFailed === true) return undefined;
  const age = `${replica.recovery === undefined ? '' : 'at least '}${formatDuration(replica.age)}`;
  return `its replica on ${onTarget.host.node} is ${age} old, and replication is ${replica.status}`;
}
