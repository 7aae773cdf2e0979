/**
 * Chooses which backup logs to read, in order to learn whether a job works.
 *
 * A job starts one task on each node, called a *run*. The task list says whether a run failed, but only its log says which job
 * it belongs to, and each log costs a request. So logs are read in rounds. This file defines the searches. A `Search` looks at
 * the logs read so far and names the tasks whose logs it wants next. It is called again until it wants no more.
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
import { allowedAge, UNKNOWN_SCHEDULE } from '../../../util/time/schedule.ts';
import { isOtherJobsRun } from './due-jobs.ts';
import { type BackupHistory, type BackupRun, runsOn } from './history.ts';
import { findRecoveringRun } from './job-results.ts';

import {
  DEEP_SEARCH_RUNS,
  endedSince,
  isReadRunOf,
  listPossibleRuns,
  orderDueFirst,
  PATTERN_RUNS,
  type Search,
  SPOT_CHECK_RUNS,
  tasksOf,
} from './log-search.ts';

/** Wants the log of the node's last run, if that is at most eight days old, and those of the last day's failures. */
export function searchLatestRuns(node: string): Search {
  return (history) => {
    const ended = endedSince(history.now - UNKNOWN_SCHEDULE, tasksOf(finishedRunsOn(history, node)));
    const failed = endedSince(history.now - DAY, ended).filter(({ state }) => state === 'failed');
    return [...ended.slice(0, 1), ...failed.slice(0, PATTERN_RUNS)];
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
    // Look no further back than the job's last known success. If the question is about VM 100, and the last run failed only on
    // VM 101, that run is a success too.
    const runs = finishedRunsOn(history, node).filter((run) => !isOtherJobsRun(run, job));
    const readJobRuns = runs.filter((run) => isReadRunOf(job, run));
    const [newest] = readJobRuns;
    const countsAsSuccess = (run: BackupRun) => hasSucceeded(run.task) || (run === newest && hasFailedOnlyOthers(run, vmid));
    const success = readJobRuns.find(countsAsSuccess);
    const sinceSuccess = success === undefined ? runs : runs.slice(0, runs.indexOf(success));

    // A log has shown that the job failed since then, so find out when that began.
    const isKnownToFail = sinceSuccess.some((run) => isReadRunOf(job, run));
    if (isKnownToFail) return listRestOfStreak(job, sinceSuccess);

    // No log has shown that yet, but a failed run that is still unread may be this job's. Read the recent ones. Older ones matter
    // only if the job still has guests on this node.
    const failed = tasksOf(sinceSuccess).filter(({ state }) => state === 'failed');
    if (failed.length === 0) return [];
    const guestsInScope = history.guests.filter((guest) => guest.node === node && (vmid === undefined || guest.vmid === vmid));
    const hasGuestsOnNode = guestsInScope.some((guest) => jobMaySelect(job, guest));
    return [...endedSince(history.now - allowedAge(job), failed), ...(hasGuestsOnNode ? failed.slice(0, PATTERN_RUNS) : [])];
  };
}

/**
 * Returns the tasks to read next for a job that is failing.
 *
 * @param runs those since the job's last known success
 */
function listRestOfStreak(job: BackupJob, runs: readonly BackupRun[]): readonly Task[] {
  const failures = tasksOf(runs.filter((run) => isReadRunOf(job, run))).slice(0, PATTERN_RUNS);
  const oldest = failures.at(-1)?.start ?? 0;
  // Go back one more period from the oldest failure that is known.
  if (failures.length < PATTERN_RUNS) return endedSince(oldest - allowedAge(job), tasksOf(runs));
  // Enough failures are known. Older ones can be counted without their logs, unless another job fits them too.
  const ambiguousRuns = runs.slice(0, DEEP_SEARCH_RUNS).filter(({ jobs }) => jobs.length > 1 && jobs.includes(job));
  return [...endedSince(oldest, tasksOf(runs)), ...tasksOf(ambiguousRuns)];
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
  const { lastTask, laterSuccess } = streak;
  return (history) => {
    // First read the last failure's log, which says what failed. `records` holds the logs that have been read.
    if (!history.records.has(lastTask.upid)) return [lastTask];
    const isRecoveryConfirmed = history.records.has(findRecoveringRun(history, streak)?.upid ?? '');
    if (isRecoveryConfirmed) return [];
    // There may be hundreds of later successes, so try only the first few and the last few.
    const laterSuccesses = endedSince(lastTask.end ?? 0, tasksOf(runsOn(history, lastTask.node))).filter(hasSucceeded);
    return [
      ...laterSuccesses.slice(-SPOT_CHECK_RUNS).reverse(),
      ...(laterSuccess === undefined ? [] : [laterSuccess]),
      ...laterSuccesses.slice(0, SPOT_CHECK_RUNS),
    ];
  };
}
