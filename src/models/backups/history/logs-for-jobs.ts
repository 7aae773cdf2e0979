/**
 * Chooses which backup logs to read, in order to learn whether a job works.
 *
 * A job starts one task on each node, called a *run*. The task list says whether a run failed, but only its log says which job
 * it belongs to, and each log costs a request. So logs are read in rounds. This file defines the searches. A `Search` looks at
 * the logs read so far and names the tasks whose logs it wants next. It is called again until it names no unread one.
 *
 * Say that pve1's last three runs failed. The first rounds read their logs, and find that they are the nightly job's. Further
 * rounds go back night by night, until they reach a success or have seen enough failures.
 *
 * Runs are listed newest first. `allowedAge(job)` is one period of its schedule with some slack: 36 hours for a nightly job.
 */

import { jobMaySelect } from '../../../pve/backups/job-coverage.ts';
import type { BackupJob } from '../../../pve/backups/read-jobs.ts';
import { vmidsOfTask } from '../../../pve/tasks/involved.ts';
import { hasSucceeded, type Task, wasActiveAfter } from '../../../pve/tasks/read-tasks.ts';
import type { Streak } from '../../../pve/tasks/streaks.ts';
import { hasJobErrors } from '../../../pve/tasks/task-failure.ts';
import { DAY } from '../../../util/time/durations.ts';
import { allowedAge, DEFAULT_ALLOWED_AGE_S } from '../../../util/time/schedule.ts';
import { isOtherJobsRun } from './due-jobs.ts';
import { type BackupHistory, type BackupRun, runsOn } from './history.ts';
import { findRecoveringRun } from './job-results.ts';

import {
  DEEP_SEARCH_RUNS,
  endedSince,
  isReadRunOf,
  listPossibleRuns,
  orderDueFirst,
  type Search,
  SPOT_CHECK_RUNS,
  tasksOf,
} from './log-search.ts';

/** The logs of this many failed runs are enough to show that a failure lasts. */
const MAX_FAILURE_LOGS = 8;

/** Wants the log of the node's last run, if that is at most eight days old, and those of the last day's failures. */
export function searchLatestRuns(node: string): Search {
  return (history) => {
    const finished = tasksOf(finishedRunsOn(history, node));
    const lastRun = endedSince(history.now - DEFAULT_ALLOWED_AGE_S, finished).slice(0, 1);
    const failedInLastDay = endedSince(history.now - DAY, finished).filter(({ state }) => state === 'failed');
    return [...lastRun, ...failedInLastDay.slice(0, MAX_FAILURE_LOGS)];
  };
}

/** Wants the logs of the node's recent runs, the likeliest first, until one turns out to be this job's. */
export function searchLastJobRun(job: BackupJob, node: string): Search {
  return (history) => {
    const recent = runsOn(history, node).filter(({ task }) => wasActiveAfter(task, history.now - allowedAge(job)));
    return recent.some((run) => isReadRunOf(job, run)) ? [] : orderDueFirst(job, listPossibleRuns(job, recent), history);
  };
}

/**
 * Wants the logs that show whether a job is failing on a node, and since when.
 *
 * @param vmid if given, a job that failed only on other guests isn't pursued
 */
export function searchJobFailures(job: BackupJob, node: string, vmid: number | undefined): Search {
  return (history) => {
    const sinceSuccess = listRunsSinceSuccess(job, finishedRunsOn(history, node), vmid);
    // A failure is known once its log has been read, and it may still be this job's (`isReadRunOf`).
    const knownFailures = tasksOf(sinceSuccess.filter((run) => isReadRunOf(job, run)));
    if (knownFailures.length > 0) return traceFailuresBack(job, knownFailures, sinceSuccess);

    // No log has shown a failure of this job yet, but a failed run that is still unread may be one. Read the recent ones. Older
    // ones matter only if the job still has guests on this node.
    const failed = tasksOf(sinceSuccess).filter(({ state }) => state === 'failed');
    if (failed.length === 0) return [];
    const guestsInScope = history.guests.filter((guest) => guest.node === node && (vmid === undefined || guest.vmid === vmid));
    const hasGuestsOnNode = guestsInScope.some((guest) => jobMaySelect(job, guest));
    const recentlyFailed = endedSince(history.now - allowedAge(job), failed);
    return hasGuestsOnNode ? [...recentlyFailed, ...failed.slice(0, MAX_FAILURE_LOGS)] : recentlyFailed;
  };
}

/** Returns the runs that may be the job's, since the last one whose log shows it to be a success of that job. */
function listRunsSinceSuccess(job: BackupJob, nodeRuns: readonly BackupRun[], vmid: number | undefined): readonly BackupRun[] {
  const runs = nodeRuns.filter((run) => !isOtherJobsRun(run, job));
  const readJobRuns = runs.filter((run) => isReadRunOf(job, run));
  const [newest] = readJobRuns;
  // If the question is about VM 100, and the last run failed only on VM 101, that run is a success too.
  const countsAsSuccess = (run: BackupRun) => hasSucceeded(run.task) || (run === newest && hasFailedOnlyOthers(run, vmid));
  const success = readJobRuns.find(countsAsSuccess);
  return success === undefined ? runs : runs.slice(0, runs.indexOf(success));
}

/** Returns the tasks to read next, to find out when a job began to fail. */
function traceFailuresBack(job: BackupJob, knownFailures: readonly Task[], sinceSuccess: readonly BackupRun[]): readonly Task[] {
  // The start of the oldest known failure, among the newest eight.
  const oldestFailureAt = knownFailures.slice(0, MAX_FAILURE_LOGS).at(-1)?.start ?? 0;
  // While few failures are known, each round reaches one of the job's periods further back, to take in its previous run.
  if (knownFailures.length < MAX_FAILURE_LOGS) return endedSince(oldestFailureAt - allowedAge(job), tasksOf(sinceSuccess));
  // Enough failures are known, so read the runs since the oldest of them. Older failures can be counted without their logs,
  // unless another job fits them too.
  const amongKnownFailures = endedSince(oldestFailureAt, tasksOf(sinceSuccess));
  const ambiguousRuns = sinceSuccess.slice(0, DEEP_SEARCH_RUNS).filter(({ jobs }) => jobs.length > 1 && jobs.includes(job));
  return [...amongKnownFailures, ...tasksOf(ambiguousRuns)];
}

/** Whether a run failed on some guests, but not on this one. */
function hasFailedOnlyOthers({ task, log }: BackupRun, vmid: number | undefined): boolean {
  return vmid !== undefined && hasJobErrors(task) && !vmidsOfTask(task, log?.guests ?? []).includes(vmid);
}

function finishedRunsOn(history: BackupHistory, node: string): readonly BackupRun[] {
  return runsOn(history, node).filter(({ task }) => task.state !== 'running');
}

/** Wants the logs that show whether a series of failed backups is over: whether the same job or guests have succeeded since. */
export function searchRecovery(streak: Streak): Search {
  const { lastTask: lastFailure, laterSuccess: successInTaskList } = streak;
  return (history) => {
    // First read the last failure's log, which says what failed. `records` holds the logs that have been read.
    if (!history.records.has(lastFailure.upid)) return [lastFailure];
    const recovery = findRecoveringRun(history, streak);
    const isRecoveryConfirmed = recovery !== undefined && history.records.has(recovery.upid);
    if (isRecoveryConfirmed) return [];
    // There may be hundreds of later successes, so try only the first few and the last few.
    const laterSuccesses = endedSince(lastFailure.end ?? 0, tasksOf(runsOn(history, lastFailure.node))).filter(hasSucceeded);
    const earliest = laterSuccesses.slice(-SPOT_CHECK_RUNS).reverse();
    const latest = laterSuccesses.slice(0, SPOT_CHECK_RUNS);
    return [...earliest, ...(successInTaskList === undefined ? [] : [successInTaskList]), ...latest];
  };
}
