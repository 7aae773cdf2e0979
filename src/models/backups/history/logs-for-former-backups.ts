/**
 * Chooses which logs to read in order to find the last backup of a guest that no job backs up now, or that has been removed.
 *
 * Only the log of a backup task (a *run*) says which guests it saved, and each log costs a request. Most such guests never had a
 * backup, so the runs are only sampled. Say that VM 101 is in no job:
 * - If the storages list their backups, only a few of the last eight days' logs are read, in case a script saves it.
 * - If one gives no list (`query.lacksList`), the older logs are bisected too, for the last backup by its former job.
 *
 * A `Search` returns the runs whose logs it wants next, and is called again once some have been read. Lists of runs have the
 * newest first. The `history` holds the jobs, the tasks, and what the logs read so far say about each guest (`byGuest`).
 */

import { jobSelects } from '../../../pve/backups/job-coverage.ts';
import type { BackupJob } from '../../../pve/backups/read-jobs.ts';
import type { Guest } from '../../../pve/inventory/inventory.ts';
import { hasSucceeded, type Task } from '../../../pve/tasks/read-tasks.ts';
import { latestPerTimeOfDay } from '../../../pve/tasks/streaks.ts';
import { isMultiGuestBackup, isTaskType } from '../../../pve/tasks/task-types.ts';
import { derive } from '../../../util/collections/derive.ts';
import { groupBy } from '../../../util/collections/group-by.ts';
import { DAY } from '../../../util/time/durations.ts';
import { DEFAULT_ALLOWED_AGE_S } from '../../../util/time/schedule.ts';
import { MIN_AGE_WITHOUT_JOB } from '../former-schedule.ts';
import { bisectForLastBackups } from './bisect-logs.ts';
import { findDueJobs, isFrequent, wasDue } from './due-jobs.ts';
import { awaitsFirstRun } from './first-run.ts';
import type { GuestGroup } from './guest-groups.ts';
import { type BackupHistory, hostNodesOf, ownResultsOf } from './history.ts';
import { findCreateTaskTime, findLastRemoval } from './lineage.ts';
import { endedSince, type Search, SPOT_CHECK_RUNS, tasksOf } from './log-search.ts';
import { lastKeptBackupTime, searchDeletions } from './logs-for-guests.ts';

/** How many recent runs, each at another time of day, are tried for a script's backups. */
const MAX_SCRIPT_RUNS = 16;
/** How many backup tasks for a single guest are tried. */
const MAX_SINGLE_GUEST_RUNS = 8;
/** How many of the runs just before a guest's removal are tried one by one. */
const MAX_RUNS_BEFORE_REMOVAL = 24;

/**
 * Searches for what a script has saved lately and, if backups can't be listed, for what a job used to save. It takes a group of
 * guests with the runs that may have saved them.
 */
export function searchFormerBackups({ query, guests, runs }: GuestGroup): Search {
  return (history) => {
    const unsavedGuests = guests.filter(
      (guest) => !guest.template && !hasFreshBackup(guest, history) && !isInJobThatRan(guest, history),
    );
    if (unsavedGuests.length === 0) return [];
    const multiGuestRuns = withoutFrequentRuns(runs.filter(isMultiGuestBackup), history);
    // Of the last eight days' runs, try the latest for each time of day: a script's nightly runs at 03:00 then cost one log.
    const eightDaysAgo = history.now - DEFAULT_ALLOWED_AGE_S;
    const scriptRuns = latestPerTimeOfDay(endedSince(eightDaysAgo, multiGuestRuns)).slice(0, MAX_SCRIPT_RUNS);
    // The storages' lists show any older backups.
    if (!query.lacksList) return scriptRuns;
    // A task has an id, the VMID, only if it is for a single guest.
    const singleGuestRuns = endedSince(eightDaysAgo, runs).filter(({ id }) => id !== undefined);
    const formerJobRuns = chooseRunsOfFormerJobs(unsavedGuests, multiGuestRuns, history);
    return [...singleGuestRuns.slice(0, MAX_SINGLE_GUEST_RUNS), ...scriptRuns, ...formerJobRuns];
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
    const hostNodes = hostNodesOf(history, vmid);
    const runsBeforeRemoval = tasksOf(history.runs).filter(
      (task) => isMultiGuestBackup(task) && hostNodes.includes(task.node) && (task.start ?? 0) < removedAt,
    );
    // Look no further back than the guest's creation, or its newest backup that can be reached and isn't known to be gone.
    const reachableResults = history.byGuest.get(vmid)?.filter(({ storage }) => !unreachableStorages.has(storage)) ?? [];
    const since = Math.max(findCreateTaskTime(history, vmid) ?? 0, lastKeptBackupTime(reachableResults));
    const runs = withoutFrequentRuns(endedSince(since, runsBeforeRemoval), history);
    const manualRuns = endedSince(since, tasks).filter((task) => isTaskType(task, 'backup') && hasSucceeded(task));
    // Also read the logs of the tasks that deleted a volume, if they may have removed one of the backups found so far.
    const deletionSearch = searchDeletions(history, vmid);
    const deletionsToRead = deletionSearch?.(history) ?? [];
    return [
      ...deletionsToRead,
      ...manualRuns.slice(0, MAX_SINGLE_GUEST_RUNS),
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
  return history.now - lastKeptBackupTime(ownResultsOf(history, guest)) <= MIN_AGE_WITHOUT_JOB;
}

/** Whether an enabled job selects the guest, has had its chance to back it up, and has a run whose log was read. */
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
  // `wasDue` is undefined for a schedule that isn't understood. If an excluding job has one, no run is dropped.
  const isOtherJobsTask = (task: Task): boolean =>
    jobs.some((job) => wasDue(job, task)) && excluding.every((job) => wasDue(job, task) === false);
  return runs.filter((task) => !isOtherJobsTask(task));
}
