/**
 * Finds the *groups* (each meant for one guest's snapshots) that this cluster *shares* with another.
 *
 * Say north and south each have a VM 100, and an enabled job that backs it up to the same namespace, with the same token. The
 * server takes the two guests for one, `vm/100`, so pruning keeps either's backups, and nothing says whose a backup is.
 *
 *     if south instead has                         the group is
 *     a container 100, another token or no job     not shared
 *     jobs that its token can't see                undecided
 *     north's nodes, guest name and root CA        not shared: it is one cluster, configured twice
 *
 * A `place` is a server, datastore and namespace.
 *
 * Limit: once two clusters have stopped sharing a group, the other guest's backups in it count as this guest's until the next
 * run. Only their notes can show whose they are.
 */

import { groupName } from '../../../pbs/snapshots/read-groups.ts';
import { jobSelects } from '../../../pve/backups/job-coverage.ts';
import { type BackupJob, targetStorageOn } from '../../../pve/backups/read-jobs.ts';
import { isDefinedFor } from '../../../pve/inventory/storage-kinds.ts';
import type { IdentityDetails } from '../../../pve/maintenance/read-cluster-identity.ts';
import { allOf, anyOf, type Truth } from '../../../util/collections/truth.ts';
import { areKnownToDiffer } from '../../../util/known-to-differ.ts';
import { groupKey, type ServerGroup } from '../../backup-server/read-survey.ts';
import { canWrite, type GroupSharing } from './listing.ts';
import { placeKey } from './mirrors.ts';
import type { ClaimedGuest, ClusterClaims, Target } from './ownership.ts';

/**
 * A cluster that may back up to the same namespaces as another. Besides its jobs, it has its `guests` by group name, its storages
 * on backup servers (`targets`), its nodes (`members`) and its certificate authority (`identity.ca`).
 */
export interface Writer extends ClusterClaims, Pick<IdentityDetails, 'identity' | 'members'> {
  /** Undefined if they couldn't be read. */
  readonly jobs: readonly BackupJob[] | undefined;
}

type Member = Writer['members'][number];

/**
 * Returns the other clusters that each group is `sharedWith`, and the groups for which that is `undecided`.
 *
 * @param groups those on the storages of `own`
 */
export function findSharedGroups(
  groups: readonly ServerGroup[],
  own: Writer,
  others: readonly Writer[],
): Omit<GroupSharing, 'areAllRead'> {
  const sharedWith = new Map<string, readonly string[]>();
  const undecided = new Set<string>();
  for (const group of groups) {
    const isWrittenByOwn = writesTo(own, group);
    const sharesWith = (other: Writer): Truth =>
      allOf([isWrittenByOwn, writesTo(other, group), areDistinctClusters(own, other, group)]);
    const sharers = others.filter((other) => sharesWith(other) === true).map(({ cluster }) => cluster);
    if (sharers.length > 0) sharedWith.set(groupKey(group), sharers.toSorted());
    if (others.some((other) => sharesWith(other) === undefined)) undecided.add(groupName(group));
  }
  return { sharedWith, undecided };
}

/** Whether an enabled job of the cluster adds backups to the group. */
function writesTo({ guests, seesAllGuests, targets, seesAllStorages, jobs }: Writer, group: ServerGroup): Truth {
  const guest = guests.get(groupName(group));
  const surelyLacksGuest = guest === undefined && seesAllGuests;
  if (surelyLacksGuest) return false;
  // Its storages that lead to the group's place, with a user who can write to the group.
  const writableTargets = targets.filter(
    ({ place, username }) => placeKey(place) === placeKey(group) && canWrite(username, group),
  );
  // It shows no such storage, but may have one that its token can't see.
  if (writableTargets.length === 0) return seesAllStorages ? false : undefined;
  // The guest may be hidden from its token, or its jobs weren't read.
  if (guest === undefined || jobs === undefined) return undefined;
  return anyOf(jobs.flatMap((job) => writableTargets.map((target) => savesTo(job, guest, target))));
}

/** Whether a job backs the guest up to the target. */
function savesTo(job: BackupJob, guest: ClaimedGuest, { definition, isServerCertain }: Target): Truth {
  // The job is off, or writes to a directory instead of a storage.
  if (!job.enabled || job.directory !== undefined) return false;
  // The storage is disabled, and the job has no hook script that could enable it for the run.
  if (!definition.enabled && !job.hasHook) return false;
  // The storage is restricted to other nodes than the guest's.
  if (!isDefinedFor(definition, guest.node)) return false;
  const storage = targetStorageOn(job, guest.node);
  const usesStorage = storage === undefined ? undefined : storage === definition.storage;
  // The storage may as well lead to another server, which leaves the answer open.
  const isOnServer = isServerCertain ? true : undefined;
  return allOf([jobSelects(job, guest), usesStorage, isOnServer]);
}

/**
 * Whether these are two clusters, rather than one that is configured twice. They are if their guests' names differ, if they have
 * no node in common, or if their certificate authorities (`ca`) differ. One equal value proves nothing, because many nodes are
 * called `pve`, and a cloned node has the authority of its original.
 *
 * Limit: two nodes with the same name, address and certificate authority count as one cluster, except for the guests whose names
 * differ.
 */
function areDistinctClusters(one: Writer, other: Writer, group: ServerGroup): Truth {
  const guestNameIn = ({ guests }: Writer): string | undefined => guests.get(groupName(group))?.name;
  if (areKnownToDiffer(guestNameIn(one), guestNameIn(other))) return true;
  if (haveNoNodeInCommon(one, other)) return true;
  if (one.identity.ca === undefined || other.identity.ca === undefined) return undefined;
  return one.identity.ca !== other.identity.ca;
}

/** Whether the nodes of both clusters are known, and none has the name and address of a node of the other. */
function haveNoNodeInCommon(one: Writer, other: Writer): boolean {
  const areNodesKnown = one.members.length > 0 && other.members.length > 0;
  const mayBeSameNode = (a: Member, b: Member): boolean => a.node === b.node && !areKnownToDiffer(a.ip, b.ip);
  const mayShareNode = one.members.some((a) => other.members.some((b) => mayBeSameNode(a, b)));
  return areNodesKnown && !mayShareNode;
}
