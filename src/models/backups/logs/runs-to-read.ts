/** Which logs to read for a guest's last backup. Only its log says which guests a run saved, and one log serves them all. */

import { isInStep } from '../../../pve/backups/read-failed-runs.ts';
import type { BackupJob } from '../../../pve/backups/read-jobs.ts';
import type { Guest } from '../../../pve/inventory/read-inventory.ts';
import { hasSucceeded, ranSince, type Task, taskVmid } from '../../../pve/tasks/read-tasks.ts';
import { latestPerTimeOfDay } from '../../../pve/tasks/streaks.ts';
import { unique } from '../../../util/collections/unique.ts';
import { allowedAge, UNKNOWN_SCHEDULE } from '../../../util/time/schedule.ts';
import { MIN_AGE_WITHOUT_JOB } from '../former-schedule.ts';

/** How many runs of a job are searched for a backup that is too old anyway. */
const MAX_OVERDUE_RUNS = 14;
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
export function runsOfJob(runs: readonly Task[], job: BackupJob, now: number): readonly Task[] {
  const isOnSchedule = (task: Task): boolean => job.nextRun === undefined || isInStep(task, job, job.nextRun);
  const dueSince = now - allowedAge(job);
  const recent = runs.filter((task) => ranSince(task, dueSince));
  const older = runs.filter((task) => !ranSince(task, dueSince));
  // The schedule may have been changed since.
  const likely = older.some(isOnSchedule) ? older.filter(isOnSchedule) : older;
  return unique([
    ...recent.filter(isOnSchedule),
    ...recent,
    ...likely.filter(hasSucceeded).slice(0, SAMPLE),
    ...older.slice(0, SAMPLE),
    ...likely.slice(0, MAX_OVERDUE_RUNS),
  ]);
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
