/** What to do about a replication job, by its error, and about a guest whose node has died. */

import { overSsh } from '../../findings/advice.ts';
import { CHECK } from '../../findings/check-ids.ts';
import type { Cause, Finding, StateAdvice } from '../../findings/finding.ts';
import { FREE_ZFS_SPACE, RELEASE_RESERVATION } from '../../findings/space-advice.ts';
import { NO_SPACE } from '../../logs/error-line.ts';
import type { Replication, ReplicationJob } from '../../pve/ha/read-replication.ts';
import { LOGIN_FAILED, UNREACHABLE } from '../../pve/ha/replication-status.ts';
import type { Node } from '../../pve/inventory/inventory.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';
import { unique } from '../../util/collections/unique.ts';

export const RETRIED = 'the job is retried within 30 minutes';

/** `--keep` doesn't contact the target. Neither does `--force`, but that leaves the job's snapshot on the source for good. */
export const REPLACE_JOB =
  'replicate to another, and drop the old job with pvesr delete --keep, which deletes only its snapshots';

/** The first row that fits decides. */
const REMARK_BY_ERROR: readonly (readonly [wording: RegExp, remark: string])[] = [
  [/cannot create snapshot/i, "the snapshot failed on the source node, so check its pool and the guest's disks there"],
  [
    /no common base|volume .* already exists/i,
    "make sure that the guest's disks on the source are the current ones, and back it up; only then remove the named volumes from the target, which leaves it without a replica until a full copy has finished",
  ],
  [/out of space|space quota exceeded/i, `the target node has too little room, so ${FREE_ZFS_SPACE}`],
  [
    LOGIN_FAILED,
    "make sure that root can log in from the source to the target by SSH; pvecm updatecerts on both nodes restores the cluster's keys",
  ],
  [UNREACHABLE, 'make sure that the target node is up, and that the source can reach it by SSH'],
  [
    /dataset does not exist/i,
    'see on both nodes where the named dataset is, and keep the job meanwhile, as removing it deletes the replica, which may be the only copy',
  ],
  [
    /storage .* is (?:not available|disabled)|could not activate storage|no such pool/i,
    "make sure that the guest's storage is enabled on both nodes, and that its pool is imported there",
  ],
];

/** Captures the parent dataset and the kind of volume in a snapshot's name: `tank/data` and `vm` in `'tank/data/vm-100-disk-0@`. */
const SNAPSHOT_NAME = /'([^'@]+)\/(\w+)-[^/'@]+@/;

/**
 * Whether the error is a snapshot that failed for lack of space. A job takes its snapshot on the source, before it sends
 * anything.
 */
export function lacksRoomOnSource(error = ''): boolean {
  return /cannot create snapshot/i.test(error) && NO_SPACE.test(error);
}

/** Returns what to do about a job's error. Empty if the error doesn't say what is wrong. */
export function failureAdvice(
  { source, formerNodes }: ReplicationJob & Pick<Replication, 'formerNodes'>,
  error = '',
  storages: readonly StorageDefinition[] = [],
): Pick<Finding, 'command' | 'causedBy'> & { readonly remark?: string } {
  if (formerNodes !== undefined) return { remark: `its target node no longer exists, so ${REPLACE_JOB}` };
  if (!lacksRoomOnSource(error)) {
    const remark = REMARK_BY_ERROR.find(([wording]) => wording.test(error))?.[1];
    return remark === undefined ? {} : { remark: `${remark}; ${RETRIED}` };
  }
  const [, dataset, kind] = SNAPSHOT_NAME.exec(error) ?? [];
  const fullStorages = storages.filter(({ plugin, place }) => plugin === 'zfspool' && place === dataset);
  const isThin = kind === 'subvol' || fullStorages.some(({ sparse }) => sparse === true);
  return {
    remark: `the source node has no room for the snapshot, so ${isThin ? FREE_ZFS_SPACE : RELEASE_RESERVATION}; ${RETRIED}`,
    command: 'ssh <node> zfs list -o space',
    causedBy: fullStorages.map(({ storage }): Cause => ({ check: CHECK.storageFull, storage, node: source })),
  };
}

/** Whether a job's guest could be started from its replica. A node that still responds may be running it. */
export function hasLostSource({ source, target }: ReplicationJob, nodes: readonly Node[]): boolean {
  const isDead = nodes.some(({ node, status, responds }) => node === source && status === 'offline' && responds !== true);
  return isDead && nodes.some(({ node, status }) => node === target && status !== 'offline');
}

const START_FROM_REPLICA =
  'make sure that the dead node is powered off and stays off, or its guests could run twice; unless HA recovers them, follow "Migrating a guest in case of Error" in man pvesr, which loses what they wrote after the last sync';

/** Empty unless the job's source has died. */
export function lostSourceAdvice(job: ReplicationJob, nodes: readonly Node[]): StateAdvice {
  if (job.target === undefined || !hasLostSource(job, nodes)) return {};
  return {
    remark: `bring the source node back if you can; to start the replicas instead, read their age with zfs list -t snapshot -o name,creation on the target, and ${START_FROM_REPLICA}`,
    command: listSnapshotsCommand(job.target),
  };
}

/**
 * Returns an answer's notes on how to date and start the replicas of a dead node. Only the source knows when a job last ran,
 * so the API can't tell.
 */
export function lostSourceNotes(jobs: readonly ReplicationJob[], nodes: readonly Node[]): readonly string[] {
  const jobsWithLostSource = jobs.filter((job) => hasLostSource(job, nodes));
  if (jobsWithLostSource.length === 0) return [];
  const sources = unique(jobsWithLostSource.map(({ source }) => source));
  const commands = unique(jobsWithLostSource.flatMap(({ target }) => target ?? [])).map(
    (target) => `\`${listSnapshotsCommand(target)}\``,
  );
  return [
    `A replica is as old as its __replicate_ snapshot, and a disk without one wasn't copied: ${commands.join(', ')}.`,
    `To start a replica if ${sources.join(' or ')} can't be brought back, ${START_FROM_REPLICA}.`,
  ];
}

function listSnapshotsCommand(node: string): string {
  return overSsh(node, 'zfs', 'list', '-t', 'snapshot', '-o', 'name,creation');
}
