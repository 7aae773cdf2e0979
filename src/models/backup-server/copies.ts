/**
 * Finds a group's copies by following the sync jobs. Equal names and times alone prove nothing: two clusters can back up their VM
 * 100 in the same second.
 */

import { covers, placeText } from '../../pbs/datastores/place.ts';
import { isScheduled, type SyncJob, type TapeJob } from '../../pbs/jobs/job.ts';
import { groupName } from '../../pbs/snapshots/read-groups.ts';
import { isUsable, type Snapshot } from '../../pbs/snapshots/read-snapshots.ts';
import { DAY } from '../../util/time/durations.ts';
import { allowedAge, UNKNOWN_SCHEDULE } from '../../util/time/schedule.ts';
import { type CopyRoute, type RouteEnd, sourceOf, targetOf } from './copy-routes.ts';
import { filterVerdicts } from './group-filter.ts';
import { isKnownAt, type ListedServer } from './read-servers.ts';
import { groupKey, type ServerGroup, type Survey } from './read-survey.ts';

/** What a sync job whose source includes a group has made of it. */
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
  readonly isFiltered: boolean;
  /** Whether it is behind or missing although the job has had its chance. One that is new, or has only just begun, hasn't. */
  readonly isOverdue: boolean;
  /** Set if the job takes only verified or encrypted backups, and the newest isn't. */
  readonly obstacle: 'unverified' | 'unencrypted' | undefined;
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
      const server = servers.get(end.server ?? '');
      return server !== undefined && isKnownAt(server, end);
    },
  };
}

export type CopyFinder = (group: ServerGroup) => Copies;

export function createCopyFinder(
  { now, routes, groups, tapeJobs, isKnown }: KnownGroups,
  snapshots: ReadonlyMap<ServerGroup, readonly Snapshot[]>,
): CopyFinder {
  const byKey = new Map(groups.map((group) => [groupKey(group), group]));
  const names = [...new Set(groups.map(groupName))];
  const jobs = [...routes.map(({ job }) => job), ...[...tapeJobs.values()].flat()];
  const filtered = new Map(jobs.map((job) => [job, job.filters.length === 0 ? undefined : filterVerdicts(job.filters, names)]));
  const selects = (job: SyncJob | TapeJob, group: ServerGroup): boolean | undefined =>
    job.filters.length === 0 || filtered.get(job)?.get(groupName(group));
  const groupAt = (end: RouteEnd, { type, id }: ServerGroup): ServerGroup | undefined =>
    end.server === undefined ? undefined : byKey.get(groupKey({ ...end, server: end.server, type, id }));

  function newestOf(group: ServerGroup, accepts: (snapshot: Snapshot) => boolean = () => true): number | undefined {
    const own = snapshots.get(group);
    return own === undefined ? group.lastFinished : own.find((snapshot) => isUsable(snapshot) && accepts(snapshot))?.time;
  }

  function obstacleOf({ encryptedOnly, verifiedOnly }: SyncJob, group: ServerGroup): SyncedCopy['obstacle'] {
    const newest = snapshots.get(group)?.find(isUsable);
    if (newest === undefined) return undefined;
    if (encryptedOnly && newest.encryption !== 'encrypted') return 'unencrypted';
    return verifiedOnly && newest.verification?.state !== 'ok' ? 'unverified' : undefined;
  }

  /** How long a backup can take to pass this job. If its source is a copy too, it has to get there first. */
  function delayOf(job: SyncJob, group: ServerGroup): number {
    const before = routes.filter(
      (route) => (route.job.owner ?? group.owner) === group.owner && sourceOf(route, group) !== undefined,
    );
    return allowedAge(job) + Math.max(0, ...before.map((route) => allowedAge(route.job)));
  }

  /** Whether a long outdated copy has successors that never fall due: they are pruned first, or nothing verifies them. */
  function isLeftBehind(job: SyncJob, original: ServerGroup, copied: number): boolean {
    const own = snapshots.get(original) ?? [];
    const isPruned = (own.at(-1)?.time ?? 0) > copied;
    // One backup that waits may only be rarer than the verification.
    const isPilingUp = job.verifiedOnly && own.filter((snapshot) => isUsable(snapshot) && snapshot.time > copied).length > 1;
    const verifiedAt = job.verifiedOnly ? own.reduce((last, { verification }) => Math.max(last, verification?.time ?? 0), 0) : 0;
    // The delay of a job without a schedule is long already.
    const margin = isScheduled(job) ? UNKNOWN_SCHEDULE : UNKNOWN_SCHEDULE / 2;
    return (isPruned || isPilingUp) && now - Math.max(copied, verifiedAt) > delayOf(job, original) + margin;
  }

  /** The time of the newest backup that the job should have copied by now. */
  function dueOf(job: SyncJob, group: ServerGroup): number | undefined {
    const { verifiedOnly, encryptedOnly } = job;
    if (!snapshots.has(group) && (verifiedOnly || encryptedOnly)) return undefined;
    const before = now - delayOf(job, group);
    const isTaken = ({ time, verification, encryption }: Snapshot): boolean =>
      time < before &&
      !(verifiedOnly && verification?.state === 'failed-elsewhere') &&
      // A backup gets as long to be verified as a weekly job would need.
      (!verifiedOnly || (verification?.time ?? time + UNKNOWN_SCHEDULE) < before) &&
      (!encryptedOnly || encryption === 'encrypted');
    const newest = newestOf(group, isTaken);
    return newest !== undefined && newest < before ? newest : undefined;
  }

  /** Whether the source alone shows that a copy is behind: the job takes neither the backup that is due nor any later one. */
  function isStarved(job: SyncJob, original: ServerGroup, due: number | undefined): boolean {
    if (!job.verifiedOnly || !isScheduled(job) || due === undefined) return false;
    return due > (newestOf(original, ({ verification }) => verification?.state === 'ok') ?? 0);
  }

  /** Whether the group at a job's target may be another guest's: a second job brings that name there too, or a client writes it. */
  function isOthers(route: CopyRoute, original: ServerGroup, there: ServerGroup): boolean {
    const { owner = there.owner } = route.job;
    if (owner !== there.owner && (there.lastFinished ?? 0) >= (dueOf(route.job, original) ?? 0)) return true;
    return routes.some((other) => {
      const source = other === route || selects(other.job, there) === false ? undefined : sourceOf(other, there);
      const otherOriginal = source && groupAt(source, there);
      return source !== undefined && otherOriginal !== original && (otherOriginal !== undefined || !isKnown(source));
    });
  }

  function copyBy(route: CopyRoute, place: RouteEnd, original: ServerGroup): Omit<SyncedCopy, 'isOverdue'> {
    const selected = selects(route.job, original);
    const obstacle = selected === false ? undefined : obstacleOf(route.job, original);
    const isFiltered = selected === false || obstacle === 'unencrypted';
    const there = groupAt(place, original);
    const group = there !== undefined && isOthers(route, original, there) ? undefined : there;
    // A job skips whatever is older than its copy, so one that is dated in the future stops it for good.
    const newest = group && newestOf(group, ({ time }) => time <= now + DAY);
    const due = isFiltered ? newestOf(original) : dueOf(route.job, original);
    const found = { route, place, isFiltered, obstacle, group, newest };
    if (newest !== undefined) {
      const isBehind = newest < (due ?? 0) || isLeftBehind(route.job, original, newest);
      if (!isBehind) return { ...found, state: 'current' };
      return { ...found, state: group?.mayHaveNewer === true && !snapshots.has(group) ? 'unseen' : 'behind' };
    }
    if (isFiltered) return { ...found, state: 'filtered' };
    if (!isKnown(place) && isStarved(route.job, original, due)) return { ...found, state: 'behind' };
    const isUnread = group !== undefined && group.count > 1 && !snapshots.has(group);
    if (!isKnown(place) || group !== there || isUnread) return { ...found, state: 'unseen' };
    return { ...found, state: due === undefined || selected === undefined ? 'waiting' : 'missing' };
  }

  function originOf(group: ServerGroup): Copies['origin'] {
    const origins = routes.flatMap((route) => {
      const place = sourceOf(route, group);
      if (place === undefined || selects(route.job, group) === false) return [];
      const original = groupAt(place, group);
      if (original !== undefined && isOthers(route, original, group)) return [];
      // Clients can back up into a job's target too. What a pull brought belongs to the job's owner.
      return original !== undefined || (!isKnown(place) && route.job.owner === group.owner)
        ? [{ route, place, group: original }]
        : [];
    });
    return origins.find((origin) => origin.group !== undefined) ?? origins[0];
  }

  return (group) => ({
    synced: routes.flatMap((route) => {
      const place = targetOf(route, group);
      if (place === undefined) return [];
      const copy = copyBy(route, place, group);
      return [{ ...copy, isOverdue: isOverdue(copy.state, route.job, now) }];
    }),
    tapes: (tapeJobs.get(group.server) ?? []).filter((job) => covers(job, group) && selects(job, group) !== false),
    origin: originOf(group),
  });
}

function isOverdue(state: SyncedCopy['state'], job: SyncJob, now: number): boolean {
  if (job.last === undefined || (state !== 'behind' && state !== 'missing')) return false;
  const { status, start = now } = job.last;
  if (status !== undefined) return true;
  // A first run can take weeks to reach every group.
  return state === 'behind' && now - start > allowedAge(job);
}

/** `second/office`, with the server or remote in front if it isn't `from`. */
export function endText(end: RouteEnd, from: string): string {
  const host = end.server ?? end.remote;
  return host === from ? placeText(end) : `${host}:${placeText(end)}`;
}

/** Whether a group's backups exist a second time. Unless the token sees every job that could copy them, the answer is never `none`. */
export function secondCopyOf({ synced, tapes, origin }: Copies, survey: Survey): 'yes' | 'behind' | 'unseen' | 'none' {
  const has = (state: SyncedCopy['state']): boolean => synced.some((copy) => copy.state === state);
  if (has('current') || origin?.group?.lastFinished !== undefined) return 'yes';
  if (has('behind')) return 'behind';
  const mayHaveUnseenCopy = has('unseen') || tapes.some(({ last }) => last !== undefined) || origin !== undefined;
  return mayHaveUnseenCopy || !survey.showsAllCopyJobs ? 'unseen' : 'none';
}
