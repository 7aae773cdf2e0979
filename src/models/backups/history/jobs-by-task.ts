/**
 * Guesses the backup jobs of a task (a *run*) whose `vzdump` command isn't known, from its user, its id and the storage that it
 * wrote to (`target`).
 *
 * A task's id is the VMID if it had one guest, and is missing otherwise. So if `root@pam` ran a task with the id 100, it can be
 * that of a job whose only guest on that node is VM 100, or was at the job's previous run.
 */

import { jobMaySelect } from '../../../pve/backups/job-coverage.ts';
import { type BackupJob, targetStorageOn } from '../../../pve/backups/read-jobs.ts';
import type { Guest } from '../../../pve/inventory/inventory.ts';
import { newestTaskFirst, type Task } from '../../../pve/tasks/read-tasks.ts';
import { MAX_START_DELAY_S, startedTogether } from '../../../pve/tasks/streaks.ts';
import { DAY } from '../../../util/time/durations.ts';
import { longestPause } from '../../../util/time/schedule.ts';
import { isOnSchedule } from './due-jobs.ts';
import type { BackupRun } from './history.ts';

/** The scheduler runs jobs as this user, and never with a token. */
export const SCHEDULER_USER = 'root@pam';

/** An enabled job that a run without a logged command may belong to. */
export interface Candidate {
  readonly job: BackupJob;
  /** The node's tasks whose logged commands fit the job, newest first. */
  readonly loggedTasks: readonly Task[];
  /** The VMIDs of the job's guests on the node, as text like a task's id. */
  readonly vmids: readonly string[];
}

export function toCandidate(job: BackupJob, loggedRuns: readonly BackupRun[], guests: readonly Guest[]): Candidate {
  const loggedTasks = loggedRuns.filter(({ jobs }) => jobs.includes(job)).map(({ task }) => task);
  const vmids = guests.filter((guest) => jobMaySelect(job, guest)).map(({ vmid }) => String(vmid));
  return { job, loggedTasks, vmids };
}

/** Returns the jobs that fit a task's user, target and id. A job that logged another run at the same time is ruled out. */
export function jobsByTask(
  { task, target }: Pick<BackupRun, 'task' | 'target'>,
  candidates: readonly Candidate[],
): readonly BackupJob[] {
  if (task.user !== SCHEDULER_USER) return [];
  const possibleCandidates = candidates.filter(({ job, loggedTasks }) => {
    const hasOtherTarget = target !== undefined && target !== (job.directory ?? targetStorageOn(job, task.node));
    if (hasOtherTarget) return false;
    return loggedTasks.every((other) => !startedTogether(task, other));
  });
  const fittingCandidates = possibleCandidates.filter((candidate) => fitsTaskId(candidate, task));
  const isSingleGuestTask = task.id !== undefined;
  if (fittingCandidates.length > 0 || isSingleGuestTask) return fittingCandidates.map(({ job }) => job);
  // The task was for several guests, but no job fits that. Any job with a guest on the node may have had more then.
  return possibleCandidates.filter(({ vmids }) => vmids.length > 0).map(({ job }) => job);
}

/**
 * Whether the job's run would have had this task's id. The id is the VMID if the run had just one guest on the node, and is
 * missing otherwise.
 */
function fitsTaskId(candidate: Candidate, task: Task): boolean {
  return task.id === undefined ? fitsMultiGuestTask(candidate, task) : fitsSingleGuestTask(candidate, task);
}

/** Whether the job is for all guests, has several on the node today, or had several at its previous run. */
function fitsMultiGuestTask({ job, loggedTasks, vmids }: Candidate, task: Task): boolean {
  if (job.selection.kind === 'all' || vmids.length > 1) return true;
  const previousRun = findTaskBefore(task, loggedTasks);
  return previousRun !== undefined && previousRun.id === undefined;
}

/** Whether the task's guest is the job's only one on the node today, or was at its previous run. */
function fitsSingleGuestTask({ job, loggedTasks, vmids }: Candidate, task: Task): boolean {
  const previousRun = findTaskBefore(task, loggedTasks);
  if (previousRun !== undefined && looksManual(task, job, previousRun)) return false;
  const isOnlyGuestToday = vmids.length === 1 && vmids[0] === task.id;
  return isOnlyGuestToday || previousRun?.id === task.id;
}

/** Whether a task began off the schedule and before the job was due again, as a guest's "Backup now" would. */
function looksManual(task: Task, job: BackupJob, previousRun: Task): boolean {
  const untilDueAgain = Math.min(DAY, longestPause(job.schedule ?? '') ?? 0);
  return beganSoonAfter(task, previousRun, untilDueAgain) && !isOnSchedule(task, job);
}

function findTaskBefore(task: Task, newestFirst: readonly Task[]): Task | undefined {
  return newestFirst.find((other) => newestTaskFirst(task, other) < 0);
}

/**
 * Whether the first task began together with the second, or less than `seconds` after it. The scheduler can start a task
 * late, so the period is shifted by that delay.
 */
export function beganSoonAfter({ start = 0 }: Task, { start: earlier = 0 }: Task, seconds: number): boolean {
  const apart = start - earlier + MAX_START_DELAY_S;
  return apart >= 0 && apart < seconds;
}
