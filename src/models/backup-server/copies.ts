/**
 * Finds the copies of a *group* (one guest's snapshots in one namespace), and judges whether they are current.
 *
 * It follows the sync jobs, because equal names and times alone prove nothing: two clusters can back up their VM 100 in the same
 * second. A *route* is a sync job with its two ends, each a *place* (a datastore and namespace).
 *
 * A backup is *due* once the job's schedule has given it time to be copied: 36 hours for a daily job. Say a daily job syncs
 * `main` to `second`, and `main` has backups of `vm/100` from 1, 2 and 3 days ago:
 *
 *     newest backup on `second`   state of the copy
 *     1 or 2 days old             current, because the newest backup isn't due yet
 *     3 days old                  behind
 *     none                        missing
 *
 * A snapshot is *usable* if it is finished and hasn't failed verification. A job can be set to copy only verified backups
 * (`verifiedOnly`), or only encrypted ones (`encryptedOnly`).
 */

import { covers, placeText } from '../../pbs/datastores/place.ts';
import { foundNoDisk, isScheduled, type SyncJob, type TapeJob } from '../../pbs/jobs/job.ts';
import { groupName } from '../../pbs/snapshots/read-groups.ts';
import { isUsable, type Snapshot } from '../../pbs/snapshots/read-snapshots.ts';
import { unique } from '../../util/collections/unique.ts';
import { DAY } from '../../util/time/durations.ts';
import { allowedAge, DEFAULT_ALLOWED_AGE_S } from '../../util/time/schedule.ts';
import { type CopyRoute, type RouteEnd, syncSourceOf, syncTargetOf } from './copy-routes.ts';
import { filterVerdicts } from './group-filter.ts';
import { isKnownAt, type ListedServer } from './read-servers.ts';
import { groupKey, type ServerGroup, type Survey } from './read-survey.ts';

/** Eight days: the time that a job of unknown schedule is given, which is also enough for a weekly one. */
const WEEKLY_ALLOWANCE = DEFAULT_ALLOWED_AGE_S;

/** The copy of a group that one sync job has made, or should have made. */
export interface SyncedCopy {
  readonly route: CopyRoute;
  readonly place: RouteEnd;
  /**
   * - `behind`, `missing`: it lacks a backup that is older than the job's schedule allows
   * - `waiting`: there is no copy, but the job hasn't had the chance
   * - `filtered`: the job's filter or its `encrypted-only` skips the group, and there is no earlier copy
   * - `unseen`: the target can't be read, or what it holds under this name may be another guest's
   */
  readonly state: 'current' | 'behind' | 'missing' | 'waiting' | 'filtered' | 'unseen';
  /** Whether the job skips the group, by its filter or its `encrypted-only`. An earlier copy may still exist. */
  readonly isFiltered: boolean;
  /** Whether the job is to blame for the state `behind` or `missing`. One that is new, or has only just begun, isn't. */
  readonly isOverdue: boolean;
  /** Set if the job takes only verified or encrypted backups, and the newest isn't. */
  readonly obstacle: 'unverified' | 'unencrypted' | undefined;
  /** The group at the job's target, if it is known to be this guest's. */
  readonly group: ServerGroup | undefined;
  /** The time of its newest usable snapshot. */
  readonly newest: number | undefined;
}

export interface Copies {
  readonly synced: readonly SyncedCopy[];
  /** The tape jobs that include the group. What the tapes hold isn't read. */
  readonly tapes: readonly TapeJob[];
  /** Set if the group is itself a copy; `group` is the original, if that can be seen. */
  readonly origin: { readonly route: CopyRoute; readonly place: RouteEnd; readonly group: ServerGroup | undefined } | undefined;
}

/** What is known of all servers' groups, and of the jobs that copy them. */
export interface KnownGroups {
  /** In seconds since the epoch. */
  readonly now: number;
  readonly routes: readonly CopyRoute[];
  readonly groups: readonly ServerGroup[];
  /** By server. */
  readonly tapeJobs: ReadonlyMap<string, readonly TapeJob[]>;
  /** Whether all groups at a place are known. */
  isKnown(end: RouteEnd): boolean;
}

export function knownGroupsOf({
  now,
  routes,
  servers,
}: Pick<Survey, 'now' | 'routes'> & { readonly servers: ReadonlyMap<string, ListedServer> }): KnownGroups {
  return {
    now,
    routes,
    groups: [...servers.values()].flatMap(({ groups }) => groups),
    tapeJobs: new Map([...servers].map(([name, { tapeJobs }]) => [name, tapeJobs])),
    isKnown(end) {
      // A remote that isn't a configured server has no `server`.
      const server = end.server === undefined ? undefined : servers.get(end.server);
      return server !== undefined && isKnownAt(server, end);
    },
  };
}

export type CopyFinder = (group: ServerGroup) => Copies;

/** The known groups, with the snapshots that were read and two look-ups. */
interface CopyFacts extends KnownGroups {
  readonly snapshots: ReadonlyMap<ServerGroup, readonly Snapshot[]>;
  /** Whether a job's filters select a group; undefined if they can't be evaluated. */
  selects(job: SyncJob | TapeJob, group: ServerGroup): boolean | undefined;
  /** Returns the group with the same name at another place. */
  groupAt(end: RouteEnd, group: ServerGroup): ServerGroup | undefined;
}

/** @param snapshots by group, newest first. A group that isn't in it shows only its count and its last finished backup. */
export function createCopyFinder(known: KnownGroups, snapshots: ReadonlyMap<ServerGroup, readonly Snapshot[]>): CopyFinder {
  const { routes, groups, tapeJobs } = known;
  const byKey = new Map(groups.map((group) => [groupKey(group), group]));
  const names = unique(groups.map(groupName));
  const jobs = [...routes.map(({ job }) => job), ...[...tapeJobs.values()].flat()];
  const filteringJobs = jobs.filter((job) => job.filters.length > 0);
  const verdictsByJob = new Map(filteringJobs.map((job) => [job, filterVerdicts(job.filters, names)]));
  const facts: CopyFacts = {
    ...known,
    snapshots,
    selects: (job, group) => job.filters.length === 0 || verdictsByJob.get(job)?.get(groupName(group)),
    groupAt: (end, { type, id }) =>
      end.server === undefined ? undefined : byKey.get(groupKey({ ...end, server: end.server, type, id })),
  };
  return (group) => ({
    synced: routes.flatMap((route) => {
      const place = syncTargetOf(route, group);
      return place === undefined ? [] : judgeCopy(facts, route, place, group);
    }),
    tapes: (tapeJobs.get(group.server) ?? []).filter((job) => covers(job, group) && facts.selects(job, group) !== false),
    origin: findOrigin(facts, group),
  });
}

/** Judges what one sync job has made of a group at its target `place`. */
function judgeCopy(facts: CopyFacts, route: CopyRoute, place: RouteEnd, original: ServerGroup): SyncedCopy {
  const { job } = route;
  const isSelected = facts.selects(job, original);
  const obstacle = isSelected === false ? undefined : findObstacle(facts, job, original);
  const isFiltered = isSelected === false || obstacle === 'unencrypted';
  const groupAtTarget = facts.groupAt(place, original);
  const isAmbiguous = groupAtTarget !== undefined && mayBeAnotherGuests(facts, route, original, groupAtTarget);
  const copy = isAmbiguous ? undefined : groupAtTarget;
  // Ignore snapshots that are dated in the future. They would make the copy look current, while the job skips all real ones as
  // older.
  const copiedTime = copy && newestUsableTime(facts, copy, ({ time }) => time <= facts.now + DAY);
  // Nothing falls due for a job that skips the group, so an earlier copy is compared with the newest original.
  const dueTime = isFiltered ? newestUsableTime(facts, original) : newestDueTime(facts, job, original);
  const hasUnreadSnapshots = copy !== undefined && !facts.snapshots.has(copy);

  function stateOfUsableCopy(time: number): SyncedCopy['state'] {
    const lacksDueBackup = dueTime !== undefined && time < dueTime;
    const isBehind = lacksDueBackup || isStalled(facts, job, original, time);
    if (!isBehind) return 'current';
    // An old server's list of groups can understate the last backup, and the snapshots that would show it weren't read.
    return hasUnreadSnapshots && copy.mayHaveNewer === true ? 'unseen' : 'behind';
  }

  function stateWithoutUsableCopy(): SyncedCopy['state'] {
    if (isFiltered) return 'filtered';
    // The target can't be read, but the source alone may show that the job has nothing new to take.
    if (!facts.isKnown(place)) return lacksVerifiedBackup(facts, job, original, dueTime) ? 'behind' : 'unseen';
    // The group at the target may be this guest's after all, or have a usable snapshot among those that weren't read.
    // Its `count` of snapshots includes unfinished ones.
    const mayHaveOtherUsable = hasUnreadSnapshots && copy.count > 1;
    if (isAmbiguous || mayHaveOtherUsable) return 'unseen';
    const isCopyExpected = dueTime !== undefined && isSelected === true;
    return isCopyExpected ? 'missing' : 'waiting';
  }

  const state = copiedTime === undefined ? stateWithoutUsableCopy() : stateOfUsableCopy(copiedTime);
  const isOverdue = isJobToBlame(state, job, facts.now);
  return { route, place, isFiltered, isOverdue, obstacle, group: copy, newest: copiedTime, state };
}

/**
 * Returns the time of the newest usable snapshot that passes `accepts`. If the group's snapshots weren't read, it returns
 * that of the last finished one, untested.
 */
function newestUsableTime(
  { snapshots }: CopyFacts,
  group: ServerGroup,
  accepts: (snapshot: Snapshot) => boolean = () => true,
): number | undefined {
  const groupSnapshots = snapshots.get(group);
  if (groupSnapshots === undefined) return group.lastFinished;
  return groupSnapshots.find((snapshot) => isUsable(snapshot) && accepts(snapshot))?.time;
}

/** Says why the job won't copy the group's newest usable backup, if it takes only encrypted or verified ones. */
function findObstacle(
  { snapshots }: CopyFacts,
  { encryptedOnly, verifiedOnly }: SyncJob,
  group: ServerGroup,
): SyncedCopy['obstacle'] {
  const newest = snapshots.get(group)?.find(isUsable);
  if (newest === undefined) return undefined;
  if (encryptedOnly && newest.encryption !== 'encrypted') return 'unencrypted';
  return verifiedOnly && newest.verification?.state !== 'ok' ? 'unverified' : undefined;
}

/** How many seconds a backup can take to pass this job. If the job's source is a copy too, the backup has to get there first. */
function allowedDelay({ routes }: CopyFacts, job: SyncJob, group: ServerGroup): number {
  const incomingRoutes = routes.filter((route) => hasJobsOwner(route.job, group) && syncSourceOf(route, group) !== undefined);
  return allowedAge(job) + Math.max(0, ...incomingRoutes.map((route) => allowedAge(route.job)));
}

/** Whether the group has the owner that the job gives its copies. True if the job names no owner. */
function hasJobsOwner(job: SyncJob, group: ServerGroup): boolean {
  return job.owner === undefined || job.owner === group.owner;
}

/**
 * Whether a copy has long stood still, although it lacks no backup that is due. That happens if the originals are pruned before
 * they fall due, or if the job waits for a verification that never comes.
 *
 * @param copiedTime the time of the copy's newest snapshot
 */
function isStalled(facts: CopyFacts, job: SyncJob, original: ServerGroup, copiedTime: number): boolean {
  const snapshots = facts.snapshots.get(original) ?? [];
  const oldestOriginal = snapshots.at(-1);
  const isCopiedBackupPruned = oldestOriginal !== undefined && oldestOriginal.time > copiedTime;
  // A single waiting backup isn't enough: if backups are rare, it may just not have been verified yet.
  const waitingSnapshots = snapshots.filter((snapshot) => isUsable(snapshot) && snapshot.time > copiedTime);
  const isWaitingForVerification = job.verifiedOnly && waitingSnapshots.length > 1;
  if (!isCopiedBackupPruned && !isWaitingForVerification) return false;

  // For a job that takes only verified backups, a verification counts as progress too.
  const verificationTimes = job.verifiedOnly ? snapshots.flatMap(({ verification }) => verification?.time ?? []) : [];
  const lastProgressAt = verificationTimes.reduce((last, time) => Math.max(last, time), copiedTime);
  // A job without a schedule gets half the margin, because its allowed delay is long already.
  const margin = isScheduled(job) ? WEEKLY_ALLOWANCE : WEEKLY_ALLOWANCE / 2;
  return facts.now - lastProgressAt > allowedDelay(facts, job, original) + margin;
}

/** The time of the newest backup that the job should have copied by now. */
function newestDueTime(facts: CopyFacts, job: SyncJob, group: ServerGroup): number | undefined {
  const { verifiedOnly, encryptedOnly } = job;
  // Only the snapshots show which backups such a job would take.
  if (!facts.snapshots.has(group) && (verifiedOnly || encryptedOnly)) return undefined;
  const cutOff = facts.now - allowedDelay(facts, job, group);
  const isDue = ({ time, verification, encryption }: Snapshot): boolean => {
    if (time >= cutOff) return false;
    if (encryptedOnly && encryption !== 'encrypted') return false;
    if (!verifiedOnly) return true;
    // It is marked as failed, if only because another copy of it failed, so the job won't take it.
    if (verification?.state === 'failed-elsewhere') return false;
    // The delay counts from the verification. A backup that has none gets as long to be verified as a weekly job would need.
    const verifiedAt = verification?.time ?? time + WEEKLY_ALLOWANCE;
    return verifiedAt < cutOff;
  };
  const newest = newestUsableTime(facts, group, isDue);
  // The time is checked again, because `isDue` isn't applied to a group whose snapshots weren't read.
  return newest !== undefined && newest < cutOff ? newest : undefined;
}

/**
 * Whether the source alone shows that a copy is behind: the job takes only verified backups, and neither the backup that is
 * due nor a later one has passed verification.
 */
function lacksVerifiedBackup(facts: CopyFacts, job: SyncJob, original: ServerGroup, dueTime: number | undefined): boolean {
  if (!job.verifiedOnly || !isScheduled(job) || dueTime === undefined) return false;
  const newestVerifiedTime = newestUsableTime(facts, original, ({ verification }) => verification?.state === 'ok');
  return newestVerifiedTime === undefined || newestVerifiedTime < dueTime;
}

/** Whether the group at a job's target may be another guest's: a client writes it, or a second job brings that name there too. */
function mayBeAnotherGuests(facts: CopyFacts, route: CopyRoute, original: ServerGroup, targetGroup: ServerGroup): boolean {
  // `vm/100` at the target has another owner than the job's copies, yet its last backup is no older than the one that is due.
  // If that is another cluster's VM 100, its fresh backups would make our copy look current.
  const isWrittenByClient =
    !hasJobsOwner(route.job, targetGroup) && (targetGroup.lastFinished ?? 0) >= (newestDueTime(facts, route.job, original) ?? 0);
  if (isWrittenByClient) return true;
  return facts.routes.some((other) => {
    if (other === route || facts.selects(other.job, targetGroup) === false) return false;
    const source = syncSourceOf(other, targetGroup);
    if (source === undefined) return false;
    const otherOriginal = facts.groupAt(source, targetGroup);
    // The second job's source has another group of this name, or can't be read.
    return otherOriginal === undefined ? !facts.isKnown(source) : otherOriginal !== original;
  });
}

/** Finds the sync job that brought a group here, preferring one whose original can be seen. */
function findOrigin(facts: CopyFacts, group: ServerGroup): Copies['origin'] {
  const origins = facts.routes.flatMap((route) => {
    const place = syncSourceOf(route, group);
    if (place === undefined || facts.selects(route.job, group) === false) return [];
    const original = facts.groupAt(place, group);
    if (original !== undefined && mayBeAnotherGuests(facts, route, original, group)) return [];
    // Clients can back up into a job's target too. So if the source can't be read, only the job's owner marks a group as a copy.
    const mayComeFromUnreadSource = !facts.isKnown(place) && route.job.owner === group.owner;
    const isCopy = original !== undefined || mayComeFromUnreadSource;
    return isCopy ? [{ route, place, group: original }] : [];
  });
  return origins.find((origin) => origin.group !== undefined) ?? origins[0];
}

/** Whether the job has had its chance to make a copy that is behind or missing. */
function isJobToBlame(state: SyncedCopy['state'], job: SyncJob, now: number): boolean {
  if (job.last === undefined || (state !== 'behind' && state !== 'missing')) return false;
  // Its removable disk was unplugged at its last run. A disk that has just come back is behind until the next run, and a long
  // absence is reported for the job instead.
  if (foundNoDisk(job.last)) return false;
  const { status, start = now } = job.last;
  const hasRunEnded = status !== undefined;
  if (hasRunEnded) return true;
  // A running job isn't blamed for a missing copy, because a first run can take weeks to reach every group.
  return state === 'behind' && now - start > allowedAge(job);
}

/** Names one end of a sync job: `second/office`, or `far:second/office` if it is on another server than `homeServer`. */
export function endText(end: RouteEnd, homeServer: string): string {
  const host = end.server ?? end.remote;
  return host === homeServer ? placeText(end) : `${host}:${placeText(end)}`;
}

/** Whether a group's backups exist a second time. Unless the token sees every job that could copy them, the answer is never `none`. */
export function secondCopyOf({ synced, tapes, origin }: Copies, survey: Survey): 'yes' | 'behind' | 'unseen' | 'none' {
  const has = (state: SyncedCopy['state']): boolean => synced.some((copy) => copy.state === state);
  // If the group is itself a copy, its original is the second one.
  const hasOriginalWithBackup = origin?.group?.lastFinished !== undefined;
  if (has('current') || hasOriginalWithBackup) return 'yes';
  if (has('behind')) return 'behind';
  const hasTapeJobRun = tapes.some(({ last }) => last !== undefined);
  const mayHaveUnseenCopy = has('unseen') || hasTapeJobRun || origin !== undefined;
  return mayHaveUnseenCopy || !survey.showsAllCopyJobs ? 'unseen' : 'none';
}
