/**
 * Judges a *group* (one guest's snapshots in one namespace) from what the backup server alone knows.
 *
 * The server knows neither the guest nor the schedule of its backups, so the schedule is guessed from the snapshots' times. In
 * the demo:
 *
 *     group    its snapshots                                state
 *     vm/120   one every night, all verified                ok
 *     vm/101   the newest failed verification               failed
 *     ct/200   an older one failed verification             older-failed
 *     vm/122   one every night, but none for 12 days        stale
 *
 * Snapshots share their data in *chunks*, so one bad chunk can put several in doubt. A snapshot's *manifest* is the file that
 * marks it as finished. The *survey* holds all servers' jobs, tasks and groups, and its `routes` are the sync jobs.
 */

import { covers, placeText } from '../../pbs/datastores/place.ts';
import type { SyncJob } from '../../pbs/jobs/job.ts';
import { type Group, groupName } from '../../pbs/snapshots/read-groups.ts';
import { isUnfinished, isUsable, type Snapshot } from '../../pbs/snapshots/read-snapshots.ts';
import { datastoreOf, groupOf, outcomeOf, seesAllTasks, type Task } from '../../pbs/tasks/read-tasks.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { longestPause } from '../../util/time/schedule.ts';
import { userOf } from '../../util/words/user-id.ts';
import type { Copies } from './copies.ts';
import { syncSourceOf } from './copy-routes.ts';
import { damageOf, doubtfulAmong } from './damage.ts';
import { runsLong } from './hung.ts';
import type { ServerGroup, ServerSurvey, Survey } from './read-survey.ts';
import { rhythmOf } from './rhythm.ts';
import { judgeVerification, locationOf, type Verified } from './verified.ts';

/**
 * - `failed`: its newest finished snapshot failed verification; `older-failed`: only an older one did, or is damaged
 * - `damaged`: its newest snapshot's manifest is damaged
 * - `doubtful`: none has failed verification, but its newest may need a chunk that garbage collection misses
 * - `unfinished`: its newest snapshot was interrupted
 * - `stale`: its next backup is overdue; `dormant`: by so long that the guest may be gone; `kept`: and it is kept on purpose
 * - `unread`: its snapshots weren't read
 * - `unknown`: it would be `unfinished` or `stale`, but a task or a sync job that wasn't seen may explain that
 */
type GroupState =
  | 'ok'
  | 'failed'
  | 'older-failed'
  | 'damaged'
  | 'doubtful'
  | 'unfinished'
  | 'running'
  | 'empty'
  | 'stale'
  | 'dormant'
  | 'kept'
  | 'unread'
  | 'unknown';

export interface GroupVerdict {
  readonly group: ServerGroup;
  readonly state: GroupState;
  /** From its comments, which by default hold the guest's name. */
  readonly name: string | undefined;
  /** Newest first; undefined if they weren't read. */
  readonly snapshots: readonly Snapshot[] | undefined;
  /** The newest snapshot that is finished and hasn't failed verification. */
  readonly newestUsable: Snapshot | undefined;
  /** The newest snapshot that was written to its end, whatever has become of it. The next backup builds on it. */
  readonly newestWritten: Snapshot | undefined;
  /** The snapshots that failed verification. */
  readonly failed: readonly Snapshot[];
  /** The snapshots with any damage: they failed verification, lack a chunk or have a damaged manifest. */
  readonly damaged: readonly Snapshot[];
  /** The snapshots that may need a bad chunk. */
  readonly doubtfulSnapshots: ReadonlySet<Snapshot>;
  /** What each finished snapshot's verification is worth. */
  readonly verified: ReadonlyMap<Snapshot, Verified>;
  /** The snapshot that is being written. `maybe` means that the tasks couldn't be seen. */
  readonly writing: { readonly snapshot: Snapshot; readonly maybe: boolean } | undefined;
  /** Whether its next backup is overdue, whatever else is wrong with it. */
  readonly isOverdue: boolean;
  /** The longest pause between its last backups, in seconds; undefined if they are too few to show a schedule. */
  readonly interval: number | undefined;
  /** True if it is overdue and the namespace's current backups all have other owners. The server refuses a backup from those. */
  readonly hasOtherOwner: boolean;
  /** A backup task that failed after the newest finished snapshot. */
  readonly failedTask: Task | undefined;
  /** A backup task that has been running unusually long. It locks the group, so no other backup can start. */
  readonly longTask: Task | undefined;
  readonly copies: Copies;
}

const DORMANT_AFTER = 30 * DAY;
/** An owner counts as a current client of a namespace for this long after its last backup. */
const CURRENT_FOR = 2 * DAY;

/** Whether a group still gets backups. */
export function isCurrent({ isOverdue, group }: GroupVerdict): boolean {
  return !isOverdue && group.lastFinished !== undefined;
}

/** Whether a group may hold a finished backup. A backup that fails on an empty mount point still leaves a group there. */
export function hasFinished({ lastFinished, mayHaveNewer }: Group): boolean {
  return lastFinished !== undefined || mayHaveNewer === true;
}

/** Whether the group may be a synced copy: the sync jobs weren't read, and another place has a group of that name. */
export function mayHaveUnreadOrigin(group: ServerGroup, { areSyncJobsUnread, groups }: ServerSurvey): boolean {
  if (!areSyncJobsUnread) return false;
  return groups.some((other) => other.type === group.type && other.id === group.id && placeText(other) !== placeText(group));
}

/**
 * Returns a function that judges one group.
 *
 * @param survey the jobs, tasks and groups of all servers
 * @param copiesOf finds where a group is synced to, and where it was synced from (its `origin`)
 */
export function createGroupJudge(
  survey: Survey,
  copiesOf: (group: ServerGroup) => Copies,
): (group: ServerGroup, snapshots: readonly Snapshot[] | undefined) => GroupVerdict {
  const { now } = survey;
  const serverIndexes = new Map([...survey.servers].map(([name, server]) => [name, indexServer(server, now)]));
  const hostNames = new Map([...survey.servers].map(([name, { node }]) => [name, node]));
  return (group, snapshots) => {
    const index = serverIndexes.get(group.server);
    if (index === undefined) throw new Error(`${group.server} was not surveyed`);
    const { server, usesJobs } = index;
    const copies = copiesOf(group);
    const newest = snapshots?.[0];
    const finished = snapshots?.filter((snapshot) => snapshot.finished);
    const { lastFinishedAt, interval, isOverdue } = judgeSchedule(group, finished, copies, server, now);
    const tasks = index.backupTasks(group);
    const currentOwners = index.currentOwners.get(placeText(group));

    const doubtfulSnapshots = doubtfulAmong(snapshots ?? []);
    const verifyJobs = server.verifyJobs?.filter((job) => covers(job, group)) ?? [];
    // A sync copies a snapshot's verification too, so the `location` is needed to tell whether this very copy was verified.
    const location = locationOf(group, copies.origin?.place, hostNames);
    const verifyFacts = { location, verifyJobs, usesJobs, doubtfulSnapshots };

    const verdict = {
      group,
      name: finished?.find(({ comment }) => comment !== undefined)?.comment ?? group.comment,
      snapshots,
      newestUsable: snapshots?.find(isUsable),
      newestWritten: snapshots?.find((snapshot) => !isUnfinished(snapshot)),
      damaged: snapshots?.filter((snapshot) => damageOf(snapshot) !== undefined) ?? [],
      failed: finished?.filter(({ verification }) => verification?.state === 'failed') ?? [],
      doubtfulSnapshots,
      verified: new Map(finished?.map((snapshot) => [snapshot, judgeVerification(snapshot, verifyFacts, now)])),
      writing: findSnapshotInProgress(survey, server, group, newest, tasks),
      isOverdue,
      interval,
      hasOtherOwner: isOverdue && currentOwners !== undefined && !currentOwners.has(group.owner),
      failedTask: findFailedTask(tasks, lastFinishedAt, newest),
      longTask: tasks.find((task) => runsLong(server.call, task) && hasSnapshotOf(task, snapshots ?? [])),
      copies,
    };
    const isReadOnly = server.stores.some(({ datastore, state }) => datastore === group.datastore && state === 'read-only');
    const state = stateOf(verdict, { isReadOnly, now });
    const mayBeRunning = state === 'unfinished' && verdict.writing?.maybe === true;
    const mayAwaitSync = state === 'stale' && mayHaveUnreadOrigin(group, server);
    return { ...verdict, state: mayBeRunning || mayAwaitSync ? 'unknown' : state };
  };
}

/** A task names no namespace, so only a snapshot from about its start shows that it is this group's. */
function hasSnapshotOf({ start }: Task, snapshots: readonly Snapshot[]): boolean {
  return snapshots.some(({ time }) => Math.abs(start - time) < HOUR);
}

/**
 * Works out whether a group's next backup is overdue. A synced copy also gets the time between two runs of its sync job.
 *
 * @param finished its finished snapshots, newest first; undefined if they weren't read
 */
function judgeSchedule(
  group: ServerGroup,
  finished: readonly Snapshot[] | undefined,
  { origin }: Copies,
  { zone }: ServerSurvey,
  now: number,
) {
  const lastFinishedAt = finished === undefined ? group.lastFinished : finished[0]?.time;
  const { interval, allowedAge } = rhythmOf(finished?.map(({ time }) => time) ?? [], zone?.offsetAt(now) ?? 0);
  const syncSchedule = origin?.route.job.schedule;
  const syncPause = syncSchedule === undefined ? 0 : (longestPause(syncSchedule) ?? 0);
  // Without the snapshots, an old server's list of groups can understate the last backup (`mayHaveNewer`).
  const isLastKnown = lastFinishedAt !== undefined && (finished !== undefined || group.mayHaveNewer !== true);
  return { lastFinishedAt, interval, isOverdue: isLastKnown && now - lastFinishedAt > allowedAge + syncPause };
}

/** A backup's task starts within this many seconds of its snapshot's time. */
export const SAME_RUN_SECONDS = 120;

/** Returns the newest failed task that belongs to a later run than the last finished backup. */
function findFailedTask(tasks: readonly Task[], lastFinishedAt = 0, newest: Snapshot | undefined): Task | undefined {
  // The task of a snapshot from 02:00:00 can start a little later, so tasks count as later runs only after 02:02:00. But if an
  // unfinished snapshot follows at 02:01:00, that would hide its failed task, so the margin ends halfway, at 02:00:30.
  const unfinishedAt = newest !== undefined && isUnfinished(newest) ? newest.time : Number.POSITIVE_INFINITY;
  const margin = Math.min(SAME_RUN_SECONDS, (unfinishedAt - lastFinishedAt) / 2);
  const cutOff = lastFinishedAt + margin;
  return tasks.find(({ status, start }) => outcomeOf(status) === 'failed' && start > cutOff);
}

/**
 * Sums up a verdict in one word. A bad latest backup comes first, then backups that have stopped, and then lesser problems.
 * `isReadOnly` says that the group's datastore is in read-only maintenance.
 */
function stateOf(
  verdict: Omit<GroupVerdict, 'state'>,
  { isReadOnly, now }: { readonly isReadOnly: boolean; readonly now: number },
): GroupState {
  const { group, snapshots, isOverdue, writing } = verdict;
  if (group.count === 0) return 'empty';
  // A snapshot that is certainly being written doesn't count yet.
  const beingWritten = writing?.maybe === false ? writing.snapshot : undefined;
  const ended = snapshots?.filter((snapshot) => snapshot !== beingWritten) ?? [];
  const [lastAttempt] = ended;
  const lastFinished = ended.find(({ finished }) => finished);
  const lastActiveAt = lastAttempt?.time ?? group.lastFinished;
  const isLongIdle = lastActiveAt !== undefined && now - lastActiveAt > DORMANT_AFTER;

  // 1. The latest backup is bad. If it was interrupted long ago, it matters more that backups have stopped.
  if (verdict.newestWritten?.hasDamagedManifest === true) return 'damaged';
  if (lastFinished?.verification?.state === 'failed') return 'failed';
  if (lastAttempt?.finished === false && !isLongIdle) return 'unfinished';

  // 2. Backups have stopped. The time of the last one can show that even if the snapshots weren't read.
  if (isOverdue) {
    const isKeptOnPurpose = isReadOnly || lastAttempt?.protected === true;
    if (isKeptOnPurpose) return 'kept';
    return isLongIdle ? 'dormant' : 'stale';
  }
  if (snapshots === undefined) return 'unread';
  // It has no finished backup, so none is overdue. All that it holds are attempts that were interrupted long ago.
  if (isLongIdle && lastFinished === undefined) return 'dormant';

  // 3. Lesser problems. A failed verification is certain, so it outranks a doubt.
  const isLastInDoubt = lastFinished !== undefined && verdict.doubtfulSnapshots.has(lastFinished);
  if (isLastInDoubt && verdict.failed.length === 0) return 'doubtful';
  if (verdict.damaged.length > 0) return 'older-failed';

  // With no attempt that has ended, its only snapshot is still being written.
  return lastAttempt === undefined ? 'running' : 'ok';
}

/**
 * Returns the newest snapshot if it is, or may be, still being written. A running backup and a crashed one look the same.
 * Only a running task, which has no status yet, tells them apart.
 */
function findSnapshotInProgress(
  survey: Survey,
  server: ServerSurvey,
  group: ServerGroup,
  newest: Snapshot | undefined,
  tasks: readonly Task[],
): GroupVerdict['writing'] {
  if (newest === undefined || !isUnfinished(newest)) return undefined;
  const isBeingBackedUp = tasks.some(({ status, start }) => status === undefined && Math.abs(start - newest.time) < HOUR);
  const isRunning = ({ last }: SyncJob): boolean => last !== undefined && last.status === undefined;
  const isBeingSynced = survey.routes.some((route) => isRunning(route.job) && syncSourceOf(route, group) !== undefined);
  if (isBeingBackedUp || isBeingSynced) return { snapshot: newest, maybe: false };
  // No such task was listed. That proves nothing if the tasks weren't read, or the token sees neither all nor, as the owner, these.
  const seesTask = seesAllTasks(server.rights) || server.call.session.identity === group.owner;
  return (!seesTask || server.areTasksUnread) && survey.now - newest.time < DAY ? { snapshot: newest, maybe: true } : undefined;
}

/** What is needed to judge a server's groups. */
function indexServer(server: ServerSurvey, now: number) {
  const { verifyJobs = [], pruneJobs = [], syncJobs } = server;
  // Whether any verify, prune or sync job has run. `judgeVerification` uses it to guess whether a snapshot was pushed here.
  const usesJobs = [...verifyJobs, ...pruneJobs, ...syncJobs].some(({ last }) => last !== undefined);
  return { server, usesJobs, currentOwners: findCurrentOwners(server, now), backupTasks: createTaskLookup(server) };
}

/** Returns who has backed up lately to each namespace, by a name such as `main/office`. */
function findCurrentOwners({ groups }: ServerSurvey, now: number): ReadonlyMap<string, ReadonlySet<string | undefined>> {
  const currentGroups = groups.filter(({ lastFinished = 0 }) => now - lastFinished <= CURRENT_FOR);
  const byPlace = [...groupBy(currentGroups, placeText)];
  return new Map(byPlace.map(([place, placeGroups]) => [place, new Set(placeGroups.map(({ owner }) => owner))]));
}

/** Returns a function that finds a group's backup tasks, among those that are running or weren't OK. */
function createTaskLookup({ groups, problemTasks }: ServerSurvey): (group: ServerGroup) => readonly Task[] {
  // For example, `main vm/100 pve@pbs`.
  const taskKey = (datastore?: string, group?: string, user?: string): string => `${datastore} ${group} ${user && userOf(user)}`;
  const keyOf = (group: ServerGroup): string => taskKey(group.datastore, groupName(group), group.owner);
  const groupsByKey = groupBy(groups, keyOf);
  const tasksByKey = groupBy(
    problemTasks.filter(({ type }) => type === 'backup'),
    (task) => taskKey(datastoreOf(task), groupOf(task), task.user),
  );
  return (group) => {
    const tasks = tasksByKey.get(keyOf(group)) ?? [];
    // A task names no namespace. If one user has the group in several, only running tasks are kept: their time shows the group.
    const isInOneNamespace = groupsByKey.get(keyOf(group))?.length === 1;
    return isInOneNamespace ? tasks : tasks.filter(({ status }) => status === undefined);
  };
}
