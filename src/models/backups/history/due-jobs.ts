/**
 * Uses the jobs' schedules to guess whose run a backup task was, if its log wasn't read. A logged command always outranks
 * this.
 */

import type { BackupJob } from '../../../pve/backups/read-jobs.ts';
import type { Task } from '../../../pve/tasks/read-tasks.ts';
import { MAX_START_DELAY_S, startedTogether } from '../../../pve/tasks/streaks.ts';
import { derive } from '../../../util/collections/derive.ts';
import { groupAdjacent } from '../../../util/collections/group-adjacent.ts';
import { DAY, HOUR } from '../../../util/time/durations.ts';
import { createDueTest, longestPause, runsPerDay } from '../../../util/time/schedule.ts';
import type { BackupRun } from './history.ts';

/** Builds a test of whether a job was due at a given time. `derive` keeps one for each job. */
const createJobTest = ({ schedule = '', nextRun }: BackupJob) =>
  nextRun === undefined ? undefined : createDueTest(schedule, nextRun);

/** Whether a job was due when a task began; undefined if its schedule isn't understood. */
export function wasDue(job: BackupJob, { start = 0 }: Pick<Task, 'start'>): boolean | undefined {
  return derive(job, createJobTest)?.(start);
}

/** Whether a job runs several times a day. */
export function isFrequent(job: BackupJob): boolean {
  return derive(job, runsPerDay) > 1;
}

/** Splits tasks, newest first, into those that started together. */
export function groupByStart(tasks: readonly Task[]): readonly (readonly [Task, ...Task[]])[] {
  return groupAdjacent(tasks, startedTogether);
}

/**
 * Maps each of a node's tasks to the jobs that were due when it began. Tasks are left out if more began together than jobs
 * were due, because the schedules then don't account for them.
 */
export function findDueJobs(tasks: readonly Task[], jobs: readonly BackupJob[]): ReadonlyMap<Task, readonly BackupJob[]> {
  const dueJobs = new Map<Task, readonly BackupJob[]>();
  for (const together of groupByStart(tasks)) {
    const due = jobs.filter((job) => wasDue(job, together[0]));
    if (together.length <= due.length) for (const task of together) dueJobs.set(task, due);
  }
  return dueJobs;
}

/**
 * Like `findDueJobs`, but only for tasks within an unbroken series of those jobs' runs. An isolated task may be from before
 * the job had this schedule, or had guests on the node.
 */
export function findRoutineRuns(tasks: readonly Task[], jobs: readonly BackupJob[]): ReadonlyMap<Task, readonly BackupJob[]> {
  const routine = new Map(findDueJobs(tasks, jobs));
  for (const job of jobs) {
    const maxPause = (longestPause(job.schedule ?? '') ?? 0) + MAX_START_DELAY_S;
    const series = groupByStart(tasks.filter((task) => wasDue(job, task)));
    const starts = series.map(([{ start = 0 }]) => start);
    for (const [at, start] of starts.entries()) {
      const newerStart = starts[at - 1] ?? start;
      // The oldest run has no predecessor, so it never counts as routine.
      const olderStart = starts[at + 1] ?? 0;
      const isSeriesBroken = newerStart - start > maxPause || start - olderStart > maxPause;
      if (isSeriesBroken) for (const task of series[at] ?? []) routine.delete(task);
    }
  }
  return routine;
}

/** Whether other jobs account for a run, and this one wasn't due then, even if the clocks have changed by an hour since. */
export function isOtherJobsRun({ task, dueJobs }: Pick<BackupRun, 'task' | 'dueJobs'>, job: BackupJob): boolean {
  if (dueJobs === undefined) return false;
  // If the other jobs run at most daily, a run at this job's time of day stays a candidate. One of them may have taken over
  // that time, and such runs are few enough to be read.
  if (!dueJobs.some(isFrequent) && isOnSchedule(task, job)) return false;
  return [0, -HOUR, HOUR].every((shift) => wasDue(job, { start: (task.start ?? 0) + shift }) === false);
}

/** Whether a task began a whole number of the job's intervals before its next run. That is a hint, and no proof. */
export function isOnSchedule({ start = 0 }: Task, { schedule = '', nextRun }: BackupJob): boolean {
  if (nextRun === undefined) return false;
  const pause = longestPause(schedule);
  // The period is the job's interval if that divides a day evenly, and otherwise a day.
  const period = pause !== undefined && DAY % pause === 0 ? pause : DAY;
  const offsetInPeriod = Math.abs(start - nextRun) % period;
  return Math.min(offsetInPeriod, period - offsetInPeriod) <= MAX_START_DELAY_S;
}
