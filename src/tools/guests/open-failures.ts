/**
 * Finds a guest's "open" failures: those of the last day that no later success has resolved. Many raise no alarm, but each
 * rules out an all-clear.
 */

import type { LineGroup } from '../../logs/digest.ts';
import { classifyLogLine, plainWordsOf } from '../../logs/error-line.ts';
import { migrationBehind } from '../../pve/tasks/guest-moves.ts';
import { FAILURES, hasSucceeded, type Task, timeOfTask, wasActiveAfter } from '../../pve/tasks/read-tasks.ts';
import { DAY } from '../../util/time/durations.ts';
import type { GuestReview } from './read-guest-review.ts';

/** Matches a task's warning about a step that failed. Most warnings are only advice, such as on a missing EFI disk. */
const FAILED_STEP = /\b(?:failed|error|unable)\b/i;
/** Captures the job's id, such as `100-0`. */
const REPLICATION_ERROR = /^(\d+-\d+): got unexpected replication job error/;

export function openFailureTasks({ unresolvedTasks, taskCauses, details, nowMs }: GuestReview): readonly Task[] {
  return unresolvedTasks.filter((task) => {
    if (!wasActiveAfter(task, nowMs / 1000 - DAY)) return false;
    if (task.state === 'warning') return FAILED_STEP.test(plainWordsOf(taskCauses.get(task.upid) ?? ''));
    // A start that fails on a migration's target is that migration's failure.
    return FAILURES.includes(task.state) && migrationBehind(task, details.tasks ?? []) === undefined;
  });
}

/** Returns the journal lines that report an open failure of the guest, unless the administrator has accepted that fault. */
export function openFailureLines(review: GuestReview): readonly LineGroup[] {
  const { guest, journal, examination } = review;
  const accepted = examination?.accepted.filter(({ finding }) => finding.on.vmid === guest.vmid) ?? [];
  const isAccepted = ({ fault }: LineGroup): boolean =>
    fault !== undefined && accepted.some(({ finding }) => finding.reason === fault);
  const failures = journal?.own.filter((group) => isAbout(guest.vmid, group) && isFailure(group)) ?? [];
  return failures.filter((group) => !isAccepted(group) && !hasWorkedSince(group, review));
}

/**
 * Whether the lines concern this guest. A backup job's closing lines are filed under its last guest, so a task's line must
 * name the guest.
 */
function isAbout(vmid: number, { vmids, isOfTask, example = '' }: LineGroup): boolean {
  if (!vmids.includes(vmid)) return false;
  return !isOfTask || example.split(/\D+/).includes(String(vmid));
}

/** True for errors, and for warnings that name a known fault or are worded like an error. */
function isFailure({ level, fault, example = '' }: LineGroup): boolean {
  if (level !== 'warning') return level === 'error';
  return fault !== undefined || ['specific', 'vague'].includes(classifyLogLine(example));
}

/** Whether the replication job or the kind of task that logged these lines has had a later, successful run. */
export function hasWorkedSince({ example = '', isOfTask, last: loggedAt }: LineGroup, { details }: GuestReview): boolean {
  const { replication = [], tasks = [], backups } = details;
  const jobId = REPLICATION_ERROR.exec(example)?.[1];
  if (jobId !== undefined) return replication.some(({ job, state }) => job.id === jobId && (state?.lastSync ?? 0) > loggedAt);
  if (!isOfTask) return false;
  const concurrentTasks = tasks.filter((task) => timeOfTask(task).from <= loggedAt && loggedAt <= timeOfTask(task).to);
  // If none of the guest's own tasks was running, the lines are a backup job's, and a newer backup resolves them.
  const newestBackupTime = backups?.storages[0]?.newest?.time ?? 0;
  if (concurrentTasks.length === 0) return newestBackupTime > loggedAt;
  const laterSuccesses = tasks.filter(
    (task) => hasSucceeded(task) && (task.start ?? 0) > loggedAt && !concurrentTasks.includes(task),
  );
  return laterSuccesses.some(({ type }) => concurrentTasks.some((task) => task.type === type));
}
