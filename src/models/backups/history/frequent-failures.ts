/**
 * Counts a backup job's recent failures on each node, and decides whether it *fails often*.
 *
 * A *run* is the job's task on one node, and a *streak* is one failed run, or several in a row. A job fails often if its last 14
 * runs have at least three streaks, and it is still failing or has failed within eight days. For a nightly job, with the oldest
 * night first and `F` for a failure:
 *
 *     .F.F.F.          fails often
 *     .F.F.            no: only two streaks
 *     .FFFFFFFF.       no: one long streak
 *     .F.F.F........   no: the last failure is too long ago
 *
 * A task doesn't name its job, so `run.jobs` lists all that it may belong to. Lists of runs have the newest first.
 */

import type { BackupJob } from '../../../pve/backups/read-jobs.ts';
import { hasSucceeded, wasActiveAfter } from '../../../pve/tasks/read-tasks.ts';
import { startedTogether } from '../../../pve/tasks/streaks.ts';
import { groupAdjacent } from '../../../util/collections/group-adjacent.ts';
import { DAY } from '../../../util/time/durations.ts';
import { findDueJobs, wasDue } from './due-jobs.ts';
import { type BackupHistory, type BackupRun, hasLoggedCommand, runsOn } from './history.ts';
import { findFailureStreak, jobRunsByNode } from './job-results.ts';

const COUNTED_RUNS = 14;
const MIN_STREAKS = 3;
/** A day more than a week, so that a weekly rhythm counts. */
const MAX_SECONDS_SINCE_FAILURE = 8 * DAY;

/** The failures among a job's last runs on one node. */
export interface RecentFailures {
  readonly job: BackupJob;
  /** Newest first. */
  readonly failedRuns: readonly [BackupRun, ...BackupRun[]];
  readonly runCount: number;
  readonly failsOften: boolean;
}

/**
 * Returns one entry for each enabled job and node on which any of that job's last runs failed.
 *
 * Limit: only the tasks that a node still lists are counted.
 */
export function findRecentFailures(history: BackupHistory): readonly RecentFailures[] {
  const enabled = history.jobs.filter((job) => job.enabled);
  return enabled.flatMap((job) =>
    [...jobRunsByNode(history, job)].flatMap(([node, possibleRuns]) => countFailures(history, job, node, possibleRuns) ?? []),
  );
}

/** @param possibleRuns the finished runs on the node that may be the job's */
function countFailures(
  history: BackupHistory,
  job: BackupJob,
  node: string,
  possibleRuns: readonly BackupRun[],
): RecentFailures | undefined {
  if (!possibleRuns.some(hasFailed)) return undefined;
  const runs = selectOwnRuns(history, job, node, possibleRuns);
  const countedRuns = runs.slice(0, COUNTED_RUNS);
  const [lastFailure, ...earlierFailures] = countedRuns.filter(hasFailed);
  if (lastFailure === undefined) return undefined;

  const isFailing = findFailureStreak(history, job, possibleRuns) !== undefined;
  const isRecent = isFailing || wasActiveAfter(lastFailure.task, history.now - MAX_SECONDS_SINCE_FAILURE);
  const failsOften = isRecent && countStreaks(runs) >= MIN_STREAKS;
  return { job, failedRuns: [lastFailure, ...earlierFailures], runCount: countedRuns.length, failsOften };
}

function countStreaks(runs: readonly BackupRun[]): number {
  // If the job is failing now, skip all but the first failure of that streak. Otherwise a long streak would push the earlier ones
  // out of the 14 runs, and look like an improvement.
  const lastSuccessIndex = runs.findIndex((run) => !hasFailed(run));
  const skippedCount = Math.max(0, lastSuccessIndex - 1);
  const failures = runs.slice(skippedCount, skippedCount + COUNTED_RUNS).map(hasFailed);
  // Each streak is counted at its newest failure.
  return failures.filter((isFailure, index) => isFailure && !failures[index - 1]).length;
}

/**
 * Returns those of the possible runs that count as the job's own.
 *
 * Limit: after a change of schedule, or to or from summer time, the schedule may no longer account for older runs. The count of
 * failures then restarts, and the warning can end early.
 */
function selectOwnRuns(
  history: BackupHistory,
  job: BackupJob,
  node: string,
  possibleRuns: readonly BackupRun[],
): readonly BackupRun[] {
  const certainRuns = possibleRuns.filter(hasResultAndOneJob);
  // If no log shows the job running at its scheduled time, as with one that is started by hand, the times say nothing.
  const keepsToSchedule = certainRuns.some((run) => hasLoggedCommand(run) && wasDue(job, run.task));
  if (!keepsToSchedule) return certainRuns;
  const plausibleRuns = keepLoggedOrDue(history, job, node, possibleRuns);
  return groupAdjacent(plausibleRuns, (first, run) => startedTogether(first.task, run.task)).flatMap(pickOwnRun);
}

/**
 * A run without a logged command may be that of a job which has since been disabled or removed. So it is kept only if this job
 * was due when it began.
 */
function keepLoggedOrDue(history: BackupHistory, job: BackupJob, node: string, runs: readonly BackupRun[]): readonly BackupRun[] {
  const nodeTasks = runsOn(history, node).map(({ task }) => task);
  const enabledJobs = history.jobs.filter(({ enabled }) => enabled);
  const dueJobsByTask = findDueJobs(nodeTasks, enabledJobs);
  return runs.filter((run) => hasLoggedCommand(run) || dueJobsByTask.get(run.task)?.includes(job));
}

/**
 * Picks the job's run among those that started together. If they all succeeded, it doesn't matter which it is.
 *
 * Limit: if two jobs start in the same minute, a failed run that fits both isn't counted. The warning that one of them fails
 * often can then be missed.
 */
function pickOwnRun(together: readonly BackupRun[]): readonly BackupRun[] {
  const haveAllSucceeded = together.every(({ task }) => hasSucceeded(task));
  return (haveAllSucceeded ? together : together.filter(hasResultAndOneJob)).slice(0, 1);
}

/** Whether the run has succeeded or failed, and fits no other job. */
function hasResultAndOneJob(run: BackupRun): boolean {
  return run.jobs.length === 1 && (hasFailed(run) || hasSucceeded(run.task));
}

function hasFailed(run: BackupRun): boolean {
  return run.task.state === 'failed';
}

/** Such as `6 of the last 14 runs failed on pve1`. */
export function describeRecentFailures({ failedRuns, runCount }: RecentFailures): string {
  const count = runCount === 1 ? 'the last run' : `${failedRuns.length} of the last ${runCount} runs`;
  return `${count} failed on ${failedRuns[0].task.node}`;
}
