/**
 * The searches for the logs that show whether a backup job works. A `Search` takes the history (the tasks, and the logs read
 * so far), and returns the runs (backup tasks) whose logs it wants next. It is called again until it wants no more.
 */

import { jobSelects } from '../../../pve/backups/job-coverage.ts';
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

/** Searches a node's last run, and several of those that failed in the last day. */
export function searchLatestRuns(node: string): Search {
  return (history) => {
    const ended = endedSince(history.now - UNKNOWN_SCHEDULE, tasksOf(finishedRunsOn(history, node)));
    const failed = endedSince(history.now - DAY, ended).filter(({ state }) => state === 'failed');
    return [...ended.slice(0, 1), ...failed.slice(0, PATTERN_RUNS)];
  };
}

/** Searches for a job's last run on a node, whatever its result, as far back as its schedule allows. */
export function searchLastJobRun(job: BackupJob, node: string): Search {
  return (history) => {
    const recent = runsOn(history, node).filter(({ task }) => wasActiveAfter(task, history.now - allowedAge(job)));
    return recent.some((run) => isReadRunOf(job, run)) ? [] : orderDueFirst(job, listPossibleRuns(job, recent), history);
  };
}

/**
 * Searches the runs that show whether a job is failing on a node, and since when.
 *
 * @param vmid if given, a job that failed only on other guests isn't pursued
 */
export function searchJobFailures(job: BackupJob, node: string, vmid: number | undefined): Search {
  return (history) => {
    const runs = finishedRunsOn(history, node).filter((run) => !isOtherJobsRun(run, job));
    const readJobRuns = runs.filter((run) => isReadRunOf(job, run));
    const [newest] = readJobRuns;
    const countsAsSuccess = (run: BackupRun) => hasSucceeded(run.task) || (run === newest && hasFailedOnlyOthers(run, vmid));
    const success = readJobRuns.find(countsAsSuccess);
    const sinceSuccess = success === undefined ? runs : runs.slice(0, runs.indexOf(success));
    const isKnownToFail = sinceSuccess.some((run) => isReadRunOf(job, run));
    if (isKnownToFail) return listRestOfStreak(job, sinceSuccess);

    // Find out whether any of the node's failed runs is this job's. Old ones matter only if the job still has guests here.
    const failed = tasksOf(sinceSuccess).filter(({ state }) => state === 'failed');
    if (failed.length === 0) return [];
    const guestsInScope = history.guests.filter((guest) => guest.node === node && (vmid === undefined || guest.vmid === vmid));
    const hasGuestsOnNode = guestsInScope.some((guest) => jobSelects(job, guest) !== false);
    return [...endedSince(history.now - allowedAge(job), failed), ...(hasGuestsOnNode ? failed.slice(0, PATTERN_RUNS) : [])];
  };
}

/** Follows a failing job back, one period at a time, until several of its failures have been read. */
function listRestOfStreak(job: BackupJob, runs: readonly BackupRun[]): readonly Task[] {
  const failures = tasksOf(runs.filter((run) => isReadRunOf(job, run))).slice(0, PATTERN_RUNS);
  const oldest = failures.at(-1)?.start ?? 0;
  if (failures.length < PATTERN_RUNS) return endedSince(oldest - allowedAge(job), tasksOf(runs));
  // Enough failures have been read. Older ones are counted from the task list, so only those that several jobs fit are read.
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

/** Searches a failed run, and then the earliest and the latest successes on its node that may have made up for it. */
export function searchRecovery(streak: Streak): Search {
  const { lastTask, laterSuccess } = streak;
  return (history) => {
    if (!history.records.has(lastTask.upid)) return [lastTask];
    const isRecoveryConfirmed = history.records.has(findRecoveringRun(history, streak)?.upid ?? '');
    if (isRecoveryConfirmed) return [];
    const laterSuccesses = endedSince(lastTask.end ?? 0, tasksOf(runsOn(history, lastTask.node))).filter(hasSucceeded);
    return [
      ...laterSuccesses.slice(-SPOT_CHECK_RUNS).reverse(),
      ...(laterSuccess === undefined ? [] : [laterSuccess]),
      ...laterSuccesses.slice(0, SPOT_CHECK_RUNS),
    ];
  };
}
