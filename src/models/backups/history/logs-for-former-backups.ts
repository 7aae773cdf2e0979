/**
 * Chooses which logs to read in order to find the last backup of a guest that no job backs up now, or that has been removed.
 *
 * Only the log of a backup task (a *run*) says which guests it saved, and each log costs a request. Most such guests never had a
 * backup, so the runs are only sampled. Say that VM 101 was taken out of a nightly job 20 nights ago, that pve1 lists 90 nights
 * of runs, and that the storage gives no list of backups (`query.lacksList`):
 * - The sample goes back 0, 1, 2, 4, 8, 16 and 32 nights. The last of these is the first log that has 101.
 * - Its last backup must then lie between 16 and 32 nights ago, so the search bisects: 24 nights, then 20, and so on.
 *
 * A `Search` returns the runs whose logs it wants next, and is called again once some have been read (`history.records`). A
 * *batch* is the runs that began together. Lists of runs have the newest first.
 */

import { jobSelects } from '../../../pve/backups/job-coverage.ts';
import type { BackupJob } from '../../../pve/backups/read-jobs.ts';
import type { Guest } from '../../../pve/inventory/inventory.ts';
import { hasSucceeded, newestTaskFirst, type Task } from '../../../pve/tasks/read-tasks.ts';
import { isSameTimeOfDay, latestPerTimeOfDay, startedTogether } from '../../../pve/tasks/streaks.ts';
import { isMultiGuestBackup, isTaskType } from '../../../pve/tasks/task-types.ts';
import { derive } from '../../../util/collections/derive.ts';
import { groupBy } from '../../../util/collections/group-by.ts';
import { unique } from '../../../util/collections/unique.ts';
import { DAY } from '../../../util/time/durations.ts';
import { UNKNOWN_SCHEDULE } from '../../../util/time/schedule.ts';
import { MIN_AGE_WITHOUT_JOB } from '../former-schedule.ts';
import { findDueJobs, groupByStart, isFrequent, wasDue } from './due-jobs.ts';
import { awaitsFirstRun, isExcludedBy } from './first-run.ts';
import { type BackupHistory, hostNodesOf, ownRunsOf } from './history.ts';
import { findLastRemoval, guestExistsSince } from './lineage.ts';
import { endedBefore, endedSince, PATTERN_RUNS, type Search, SPOT_CHECK_RUNS, tasksOf } from './log-search.ts';
import { type GuestGroup, lastKeptBackupTime, searchDeletions } from './logs-for-guests.ts';

/** The indexes in the list of batches, newest first, that are always sampled. */
const SAMPLE_INDEXES = [0, 1, 2, 4, 8, 16, 32];
/** Further positions to sample, as fractions of the list's length. */
const SAMPLE_FRACTIONS = [0.5, 0.75, 1];
/** How many recent runs, each at another time of day, are tried for a script's backups. */
const MAX_SCRIPT_RUNS = 2 * PATTERN_RUNS;
/** How many of the runs just before a guest's removal are tried one by one. */
const MAX_RUNS_BEFORE_REMOVAL = 3 * PATTERN_RUNS;
/** How many batches before a recent backup are read to learn its schedule. */
const BATCHES_FOR_SCHEDULE = 5;
/** How many runs are followed up by bisection, of those that saved a guest and of those before its exclusion. */
const MAX_BISECTIONS = 8;

/** Searches for what a script has saved lately and, if backups can't be listed, for what a job used to save. */
export function searchFormerBackups({ query, guests, runs }: GuestGroup): Search {
  return (history) => {
    const unsavedGuests = guests.filter(
      (guest) => !guest.template && !hasFreshBackup(guest, history) && !isInJobThatRan(guest, history),
    );
    if (unsavedGuests.length === 0) return [];
    const multiGuestRuns = withoutFrequentRuns(runs.filter(isMultiGuestBackup), history);
    // To find a script's runs, take those of the last eight days, and try the latest for each time of day.
    const weekAgo = history.now - UNKNOWN_SCHEDULE;
    const scriptRuns = latestPerTimeOfDay(endedSince(weekAgo, multiGuestRuns)).slice(0, MAX_SCRIPT_RUNS);
    // The storages' lists show any older backups.
    if (!query.lacksList) return scriptRuns;
    const singleGuestRuns = endedSince(weekAgo, runs).filter(({ id }) => id !== undefined);
    const formerJobRuns = chooseRunsOfFormerJobs(unsavedGuests, multiGuestRuns, history);
    return [...singleGuestRuns.slice(0, PATTERN_RUNS), ...scriptRuns, ...formerJobRuns];
  };
}

/**
 * Chooses the logs that may show what a job used to save. Guests that the same jobs exclude were probably in the same runs, so
 * they share one bisection.
 */
function chooseRunsOfFormerJobs(guests: readonly Guest[], runs: readonly Task[], history: BackupHistory): readonly Task[] {
  const excludingJobIds = (guest: Guest) => listExcludingJobs(guest, history).map(({ id }) => id);
  const byExcludingJobs = groupBy(guests, (guest) => excludingJobIds(guest).join());
  return [...byExcludingJobs.values()].flatMap((similarGuests) => {
    const vmids = similarGuests.map(({ vmid }) => vmid);
    return bisectForLastBackups(vmids, likelyRunsOf(similarGuests[0], runs, history), history);
  });
}

/**
 * Searches for the last backups before a guest's removal, on the nodes where it had tasks. If it had none, a few of each
 * node's newest runs are tried.
 *
 * @param unreachableStorages a backup on one of these doesn't end the search
 */
export function searchBackupsOfRemoved(vmid: number, unreachableStorages: ReadonlySet<string | undefined>): Search {
  return (history) => {
    const tasks = history.tasksByGuest.get(vmid) ?? [];
    if (tasks.length === 0) return listNewestRunsPerNode(history);
    const removedAt = findLastRemoval(history, vmid)?.start ?? history.now;
    const hostNodes = hostNodesOf(history, vmid, undefined);
    const runsBeforeRemoval = tasksOf(history.runs).filter(
      (task) => isMultiGuestBackup(task) && hostNodes.includes(task.node) && (task.start ?? 0) < removedAt,
    );
    // Look no further back than the guest's creation, or its last known backup that can be reached.
    const reachableResults = history.byGuest.get(vmid)?.filter(({ storage }) => !unreachableStorages.has(storage)) ?? [];
    const since = Math.max(guestExistsSince(history, vmid), lastKeptBackupTime(reachableResults));
    const runs = withoutFrequentRuns(endedSince(since, runsBeforeRemoval), history);
    const manualRuns = endedSince(since, tasks).filter((task) => isTaskType(task, 'backup') && hasSucceeded(task));
    const deletions = searchDeletions(history, vmid)?.(history) ?? [];
    return [
      ...deletions,
      ...manualRuns.slice(0, PATTERN_RUNS),
      ...runs.slice(0, MAX_RUNS_BEFORE_REMOVAL),
      ...bisectForLastBackups([vmid], runs, history),
    ];
  };
}

function listNewestRunsPerNode({ byNode }: BackupHistory): readonly Task[] {
  return [...byNode.values()].flatMap((runs) => tasksOf(runs).filter(isMultiGuestBackup).slice(0, SPOT_CHECK_RUNS));
}

/** Whether the logs show a backup from the last 36 hours. */
function hasFreshBackup(guest: Guest, history: BackupHistory): boolean {
  return history.now - lastKeptBackupTime(ownRunsOf(history, guest)) <= MIN_AGE_WITHOUT_JOB;
}

/** Whether a job selects the guest, and has had its chance to back it up. */
function isInJobThatRan(guest: Guest, history: BackupHistory): boolean {
  const jobs = history.jobs.filter((job) => job.enabled && jobSelects(job, guest));
  return jobs.some((job) => !awaitsFirstRun(history, job, guest) && derive(history, listJobsThatRan).has(job));
}

function listJobsThatRan({ runs }: BackupHistory): ReadonlySet<BackupJob> {
  return new Set(runs.flatMap(({ log, jobs }) => (log === undefined ? [] : jobs)));
}

/** Keeps one run a day of the jobs that run more often, which would crowd out the others. */
function withoutFrequentRuns(runs: readonly Task[], { jobs }: BackupHistory): readonly Task[] {
  const frequent = jobs.filter((job) => job.enabled && isFrequent(job));
  const frequentRuns = [...findDueJobs(runs, frequent).keys()];
  const frequentRunsByDay = groupBy(frequentRuns, ({ start = 0 }) => Math.floor(start / DAY));
  const dropped = new Set([...frequentRunsByDay.values()].flatMap((ofDay) => ofDay.slice(1)));
  return runs.filter((task) => !dropped.has(task));
}

function listExcludingJobs({ vmid }: Guest, { jobs }: BackupHistory): readonly BackupJob[] {
  return jobs.filter(({ selection }) => selection.kind === 'all' && selection.exclude.includes(vmid));
}

/**
 * If a job excludes the guest, that is probably its former job. So this drops the runs that began when only other jobs were due.
 */
function likelyRunsOf(guest: Guest, runs: readonly Task[], history: BackupHistory): readonly Task[] {
  const { jobs } = history;
  const excluding = listExcludingJobs(guest, history);
  if (excluding.length === 0) return runs;
  const isOtherJobsTask = (task: Task): boolean =>
    jobs.some((job) => wasDue(job, task)) && excluding.every((job) => wasDue(job, task) === false);
  return runs.filter((task) => !isOtherJobsTask(task));
}

/**
 * Returns the next runs to read in search of the guests' last backups. It first samples the whole list. From a run that
 * saved a guest, or didn't exclude it yet, it then bisects towards the last such run. Each bisection costs a few more logs.
 */
function bisectForLastBackups(vmids: readonly number[], runs: readonly Task[], history: BackupHistory): readonly Task[] {
  const vmidsWithoutBackup = vmids.filter((vmid) => findSavingRun(vmid, history) === undefined);
  const savingRuns = unique(vmids.flatMap((vmid) => findSavingRun(vmid, history) ?? []));
  const startingPoints = unique([
    ...savingRuns.slice(0, MAX_BISECTIONS),
    ...listRunsBeforeExclusions(vmidsWithoutBackup, runs, history).slice(0, MAX_BISECTIONS),
  ]);
  return [
    ...(vmidsWithoutBackup.length > 0 ? sampleRuns(runs) : []),
    ...startingPoints.flatMap((task) => nextBisectionBatch(task, runs, history)),
    ...listRunsShowingSchedule(savingRuns, runs, history.now),
  ];
}

/** The newest run for several guests that is known to have saved this one. Only a result with a backup has a `fate`. */
function findSavingRun(vmid: number, { byGuest }: BackupHistory): Task | undefined {
  return byGuest.get(vmid)?.find(({ task, fate }) => fate !== undefined && isMultiGuestBackup(task))?.task;
}

/** Returns the runs just before the recent backups. They show the schedule, which decides when the next backup is overdue. */
function listRunsShowingSchedule(savingRuns: readonly Task[], runs: readonly Task[], now: number): readonly Task[] {
  return endedSince(now - UNKNOWN_SCHEDULE, savingRuns).flatMap((task) => {
    const earlierBatches = batchesAtTimeOf(task, endedBefore(task.start ?? 0, runs));
    return earlierBatches.slice(0, BATCHES_FOR_SCHEDULE).flat();
  });
}

function listRunsBeforeExclusions(vmids: readonly number[], runs: readonly Task[], history: BackupHistory): readonly Task[] {
  const readRuns = runs.filter(({ upid }) => history.records.has(upid));
  return vmids.flatMap((vmid) => findRunBeforeExclusion(vmid, readRuns, history) ?? []);
}

/**
 * Finds the newest of the runs for all guests from before this one was excluded. If Monday's command has only `--all 1`, and
 * Tuesday's has `--all 1 --exclude 101`, it returns Monday's run.
 */
function findRunBeforeExclusion(vmid: number, readRuns: readonly Task[], { records }: BackupHistory): Task | undefined {
  let wasExcludedLater = false;
  for (const task of readRuns) {
    const command = records.get(task.upid)?.command;
    if (command?.options.get('all') !== '1') continue;
    if (isExcludedBy(command, vmid)) wasExcludedLater = true;
    else if (wasExcludedLater) return task;
  }
  return undefined;
}

/** Returns the batches that began at the same time of day as this run. */
function batchesAtTimeOf(run: Task, runs: readonly Task[]): ReturnType<typeof groupByStart> {
  return groupByStart(runs.filter((task) => isSameTimeOfDay(task, run)));
}

/** Returns the batch halfway between a run and the nearest newer batch that has been read, among those at its time of day. */
function nextBisectionBatch(run: Task, runs: readonly Task[], { records }: BackupHistory): readonly Task[] {
  const isNewer = (task: Task): boolean => newestTaskFirst(task, run) < 0 && !startedTogether(task, run);
  const newerBatches = batchesAtTimeOf(run, runs).filter(([task]) => isNewer(task));
  const nearestReadIndex = newerBatches.findLastIndex((batch) => batch.every(({ upid }) => records.has(upid)));
  const unreadBatches = newerBatches.slice(nearestReadIndex + 1);
  return unreadBatches[Math.floor(unreadBatches.length / 2)] ?? [];
}

/**
 * Picks the runs of about ten batches, ever further apart, down to the oldest. It takes at most three runs per batch on average.
 */
function sampleRuns(runs: readonly Task[]): readonly Task[] {
  const batches = groupByStart(runs);
  const indexes = unique([...SAMPLE_INDEXES, ...SAMPLE_FRACTIONS.map((share) => Math.round(share * (batches.length - 1)))]);
  const tasks = indexes.toSorted((a, b) => a - b).flatMap((index) => batches[index] ?? []);
  return tasks.slice(0, SPOT_CHECK_RUNS * indexes.length);
}
