/** Which logs to read for a guest's last backup. Only its log says which guests a run saved, and one log serves them all. */

import { isInStep } from '../../../pve/backups/read-failed-runs.ts';
import type { BackupJob } from '../../../pve/backups/read-jobs.ts';
import type { Guest } from '../../../pve/inventory/read-inventory.ts';
import { hasSucceeded, ranSince, type Task, taskVmid } from '../../../pve/tasks/read-tasks.ts';
import { latestPerTimeOfDay } from '../../../pve/tasks/streaks.ts';
import { groupBy } from '../../../util/collections/group-by.ts';
import { unique } from '../../../util/collections/unique.ts';
import { DAY } from '../../../util/time/durations.ts';
import { longestPause, UNKNOWN_SCHEDULE } from '../../../util/time/schedule.ts';
import { MIN_AGE_WITHOUT_JOB } from '../former-schedule.ts';

/** How many runs of a job are searched for a backup that is too old anyway. */
const MAX_OVERDUE_RUNS = 14;
/** The same for the runs that failed, since each of them may have failed only on other guests. */
const MAX_FAILED_RUNS = 60;
/** How many of a node's last runs are searched for a guest that has left its job. */
const MAX_FORMER_RUNS = 8;
/** How many runs are tried where a find is less likely. */
const SAMPLE = 3;

/** A migration starts a guest anew, so another node can only have saved it before its last start. */
export function mayHaveSaved(task: Task, { vmid, node, uptime = 0 }: Guest, now: number): boolean {
  if (task.id !== undefined) return taskVmid(task) === vmid;
  return task.node === node || (task.start ?? 0) < now - uptime;
}

/**
 * The runs that may hold a job's last backup of a guest, the likeliest first.
 *
 * @param runs those that may have saved the guest, newest first
 */
export function runsOfJob(runs: readonly Task[], job: BackupJob, dueSince: number): readonly Task[] {
  const recent = nearLastRunFirst(
    runs.filter((task) => ranSince(task, dueSince)),
    job,
  );
  const older = runs.filter((task) => !ranSince(task, dueSince));
  const likely = onSchedule(older, job);
  return unique([
    ...onSchedule(recent, job),
    ...recent,
    ...likely.filter(hasSucceeded).slice(0, SAMPLE),
    ...older.slice(0, SAMPLE),
    ...likely.slice(0, MAX_OVERDUE_RUNS),
  ]);
}

/** The further runs to search for a guest that is seen to fail. */
export function failedRunsOfJob(runs: readonly Task[], job: BackupJob): readonly Task[] {
  const failed = onSchedule(runs, job).filter((task) => !hasSucceeded(task));
  return failed.slice(0, MAX_FAILED_RUNS);
}

/** A job's last run on each node, and one that shows that the job isn't new, even if it has never run on the guest's node. */
export function runsAnywhere(runs: readonly Task[], job: BackupJob, dueSince: number): readonly Task[] {
  const likely = onSchedule(
    runs.filter(({ id }) => id === undefined),
    job,
  );
  const last = [...groupBy(likely, ({ node }) => node).values()].map(([newest]) => newest);
  return [...last, ...likely.filter((task) => !ranSince(task, dueSince)).slice(0, 1)];
}

/** Returns all runs if none fits, because the schedule may have been changed since. */
function onSchedule(runs: readonly Task[], job: BackupJob): readonly Task[] {
  const fitting = runs.filter((task) => job.nextRun !== undefined && isInStep(task, job, job.nextRun));
  return fitting.length > 0 ? fitting : runs;
}

/** Its time of day doesn't tell a weekly or monthly job from a nightly one. */
function nearLastRunFirst(runs: readonly Task[], { schedule = '', nextRun }: BackupJob): readonly Task[] {
  const pause = longestPause(schedule) ?? 0;
  if (nextRun === undefined || pause < 7 * DAY) return runs;
  const distance = ({ start = 0 }: Task): number => Math.abs(nextRun - pause - start);
  return runs.toSorted((a, b) => distance(a) - distance(b));
}

/** The runs that may have saved a guest besides its jobs: by hand, or by a script. */
export function runsByHand(runs: readonly Task[]): readonly Task[] {
  const ofOne = runs.filter(({ id }) => id !== undefined);
  const ofSeveral = runs.filter(({ id }) => id === undefined);
  return unique([
    ...ofOne.slice(0, 1),
    ...ofOne.filter(hasSucceeded).slice(0, SAMPLE),
    ...latestPerTimeOfDay(ofSeveral).slice(0, SAMPLE),
  ]);
}

/** A guest's recent runs of its own, which may have made a second copy. */
export function runsBeside(own: readonly Task[], now: number): readonly Task[] {
  return latestPerTimeOfDay(own.filter((task) => ranSince(task, now - UNKNOWN_SCHEDULE))).slice(0, SAMPLE);
}

/** The runs that show how often a script saved a guest, if it may have stopped. */
export function runsOfScript(own: readonly Task[], now: number): readonly Task[] {
  const age = now - (own[0]?.start ?? now);
  return age > MIN_AGE_WITHOUT_JOB && age <= UNKNOWN_SCHEDULE ? own.slice(0, MAX_FORMER_RUNS) : [];
}

/** The runs that show whether a guest in no job was in one lately, and how often that saved it. */
export function runsOfFormerJobs(runs: readonly Task[], now: number): readonly Task[] {
  const ofSeveral = runs.filter(({ id }) => id === undefined);
  const older = ofSeveral.filter((task) => !ranSince(task, now - UNKNOWN_SCHEDULE));
  return unique([...ofSeveral.slice(0, MAX_FORMER_RUNS), ...latestPerTimeOfDay(older).slice(0, SAMPLE), ...older.slice(-1)]);
}
