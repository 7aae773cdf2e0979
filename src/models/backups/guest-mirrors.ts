/**
 * Finds a guest's *mirrors*: the places to which the backup servers' sync jobs copy its backups.
 *
 * Say that the cluster backs up VM 100 to the datastore `main` on the server `pbs`, and that a sync job copies `main` to
 * `second`. VM 100 then has one mirror, labelled `second on pbs`. Its state is `current` while the job keeps up, and `behind`
 * once it has missed a backup.
 *
 * A *place* is a namespace of a datastore. A *group*, such as `vm/100`, holds one guest's backups there, and the *original* is
 * the group that the cluster writes to. The `listing` is what the configured backup servers hold. A `SyncedCopy` is what one sync
 * job (`route.job`) has made of one group.
 */

import { placeText } from '../../pbs/datastores/place.ts';
import { isScheduled, serverJobTitle } from '../../pbs/jobs/job.ts';
import type { SyncedCopy } from '../backup-server/copies.ts';
import type { ServerPlace } from '../backup-server/copy-routes.ts';
import { filterVerdicts } from '../backup-server/group-filter.ts';
import type { ServerGroup } from '../backup-server/read-servers.ts';
import { type BackupCopy, type CreationTimes, type GuestId, isCopyOf } from './copy.ts';
import { groupNameFor, groupToCopies, otherClaimsOn, type ServerListing } from './servers/listing.ts';
import { emptyGroupAt, listSyncedCopies } from './servers/mirrors.ts';

/** The target of one sync job, and what it holds of one guest. */
export interface GuestMirror {
  readonly job: string;
  readonly jobTitle: string;
  /** The server that runs the job. */
  readonly server: string;
  /** The place of the originals, to which the cluster backs the guest up. */
  readonly home: ServerPlace;
  /** Names the target: `second/office on pbs`, or `store2 on remote offsite` if that server isn't configured. */
  readonly label: string;
  /**
   * The verdict on the job:
   * - `current`: it has missed no backup
   * - `behind`: it has missed a backup for longer than its schedule allows or, without a schedule, than a weekly one would
   * - `filtered`: it leaves the guest out
   * - `manual`: it has no schedule, and isn't behind
   * - `unseen`: its target can't be listed, or the group there may be another guest's
   */
  readonly state: 'current' | 'behind' | 'filtered' | 'manual' | 'unseen';
  /** Whether the job's filter has an exclusion for the guest, as opposed to a list that lacks it. */
  readonly isExcluded: boolean;
  readonly isScheduled: boolean;
  /** Whether the backups at the target are outdated. Unlike `state`, this doesn't ask whether the job is to blame. */
  readonly isTargetOutdated: boolean;
  /** The guest's backups at the target, newest first. */
  readonly copies: readonly BackupCopy[];
}

export interface MirrorFacts {
  readonly listing: ServerListing;
  readonly creationTimes: CreationTimes;
}

/** Returns the guest's mirrors, and names the sync targets and tapes that may hold its backups but weren't listed. */
export function findMirrors(
  guest: GuestId,
  facts: MirrorFacts,
): { readonly mirrors: readonly GuestMirror[]; readonly unlistedTargets: readonly string[] } {
  const { listing } = facts;
  const originals = findOriginalGroups(guest, listing);
  // `listing.copiesOf` gives the sync jobs and tape jobs that copy a group.
  const syncs = originals.flatMap((original) => listSyncedCopies(original, listing.copiesOf).map((sync) => ({ original, sync })));
  const syncedGroups = syncs.flatMap(({ sync }) => sync.group ?? []);
  return {
    mirrors: syncs.map(({ original, sync }) => toMirror(guest, original, sync, facts)),
    unlistedTargets: [
      ...syncs.filter(({ sync }) => hasUnlistedTarget(sync)).map(({ sync }) => nameTarget(sync)),
      ...nameTapeJobsThatRan([...originals, ...syncedGroups], listing),
    ],
  };
}

/** Returns the guest's group in each place that the cluster backs up to. */
function findOriginalGroups(guest: GuestId, { backupTargets }: ServerListing): readonly ServerGroup[] {
  const name = groupNameFor(guest);
  return backupTargets.flatMap(({ place, listed: contents, mirrors: contentsOfMirrors }) => {
    const original = contents?.groups.get(name);
    if (original !== undefined) return [original];
    // The original is gone or can't be listed. If a mirror has the group, an empty original lets the search reach it.
    const syncedGroup = contentsOfMirrors.map(({ groups }) => groups.get(name)).find((group) => group !== undefined);
    return syncedGroup === undefined ? [] : [emptyGroupAt(place, syncedGroup)];
  });
}

function toMirror(guest: GuestId, original: ServerGroup, sync: SyncedCopy, { listing, creationTimes }: MirrorFacts): GuestMirror {
  const { job, server } = sync.route;
  const label = nameTarget(sync);
  // If other clusters write to the original too, its synced backups may be their guests' as well.
  const backupsAtTarget =
    sync.group === undefined ? [] : groupToCopies(listing, sync.group, label, otherClaimsOn(listing, original));
  return {
    job: job.id,
    jobTitle: serverJobTitle(job),
    server,
    home: original,
    label,
    state: judgeSyncJob(sync),
    isExcluded: sync.isFiltered && hasExclusionFor(groupNameFor(guest), job.filters),
    isScheduled: isScheduled(job),
    isTargetOutdated: isTargetOutdated(sync),
    copies: backupsAtTarget.filter((backup) => isCopyOf(backup, guest, creationTimes)),
  };
}

function judgeSyncJob(sync: SyncedCopy): GuestMirror['state'] {
  const { job } = sync.route;
  const leavesGuestOut = sync.isFiltered;
  if (sync.state === 'unseen') return 'unseen';
  // A job without a schedule is behind only if it has been used, includes the guest, and has left an outdated copy.
  if (!isScheduled(job)) {
    const hasRun = job.last !== undefined;
    return hasRun && !leavesGuestOut && isTargetOutdated(sync) ? 'behind' : 'manual';
  }
  if (leavesGuestOut) return 'filtered';
  const hasMissedBackup = sync.isOverdue;
  return hasMissedBackup ? 'behind' : 'current';
}

/** `behind` has two meanings. On a `SyncedCopy` it says that the target is outdated, and on a `GuestMirror` it blames the job. */
function isTargetOutdated({ state }: SyncedCopy): boolean {
  return state === 'behind';
}

function hasUnlistedTarget(sync: SyncedCopy): boolean {
  // Say that the job takes only verified backups, and no recent one is verified. Its target is then known to be outdated,
  // although no group was seen there, and it still counts as unlisted.
  const isJudgedBySourceAlone = isTargetOutdated(sync) && sync.group === undefined;
  return sync.state === 'unseen' || isJudgedBySourceAlone;
}

/** Whether one of the job's `exclude:` filters matches the group. */
function hasExclusionFor(groupName: string, filters: readonly string[]): boolean {
  const exclusions = filters.filter((filter) => filter.startsWith('exclude:'));
  const isSelected = filterVerdicts(exclusions, [groupName]).get(groupName);
  return isSelected === false;
}

function nameTarget({ place }: SyncedCopy): string {
  return `${placeText(place)} on ${place.server ?? `remote ${place.remote}`}`;
}

function nameTapeJobsThatRan(groups: readonly ServerGroup[], listing: ServerListing): readonly string[] {
  return groups
    .flatMap((group) => listing.copiesOf(group).tapes)
    .filter(({ last: lastRun }) => lastRun !== undefined)
    .map((job) => `tape (job ${serverJobTitle(job)})`);
}
