/**
 * Finds the problems that a guest's task list doesn't show, but logs do: a backup job for several guests that failed on this
 * one, and errors in a task that ended with OK.
 */

import { withReason } from '../../answer/summary.ts';
import { formatElapsed } from '../../answer/units.ts';
import { attempt } from '../../api/attempt.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { shortenError } from '../../logs/error-line.ts';
import type { GuestResult } from '../../models/backups/history/history.ts';
import { errorsStillRelevant, recentResultsOf } from '../../models/backups/history/history.ts';
import { readBackupHistory } from '../../models/backups/history/read-history.ts';
import type { Call } from '../../pve/api/call.ts';
import { isOnline } from '../../pve/inventory/inventory.ts';
import { readTaskLogForSearch } from '../../pve/tasks/read-task-log.ts';
import { hasSucceeded, type Task, wasActiveAfter } from '../../pve/tasks/read-tasks.ts';
import { describeError, isHarmful, type SurvivedError, survivedErrors } from '../../pve/tasks/survived-errors.ts';
import type { GuestOutcome } from '../../pve/tasks/task-failure.ts';
import { actionName, isTaskType, movesData } from '../../pve/tasks/task-types.ts';
import { DEFAULT_ALLOWED_AGE_S } from '../../util/time/schedule.ts';
import type { GuestQuestion } from './read-guest-details.ts';

const QUOTED_CHARS = 140;
/** A task that copied data counts for as long as the run of a job without a known schedule. */
const MAX_COPY_AGE_S = DEFAULT_ALLOWED_AGE_S;

export interface LoggedProblem {
  readonly task: Task;
  /** The most severe error of a task that ended with OK. Undefined if the task failed on this guest. */
  readonly error: SurvivedError | undefined;
  readonly why: string;
}

export interface Logged {
  readonly loggedProblems: readonly LoggedProblem[];
  /** The last backup, if it suspended or stopped the guest. */
  readonly backupInterruption: (GuestOutcome & Pick<Task, 'upid'>) | undefined;
}

export const NOTHING_LOGGED: Logged = { loggedProblems: [], backupInterruption: undefined };

/** Reads the logs of the guest's last backup on its node, and of its last other task that copied data, if they are recent. */
export async function readLoggedProblems(call: Call, { guest, inventory, details }: GuestQuestion): Promise<Reading<Logged>> {
  if (guest.template || !isOnline(inventory.nodes, guest.node)) return withGaps(NOTHING_LOGGED);
  const now = call.now() / 1000;
  const worstSurvivedError = (task: Task, errors: readonly SurvivedError[] | undefined): readonly LoggedProblem[] =>
    errorsStillRelevant({ task, errors }, guest, now)
      .slice(0, 1)
      .map((error) => ({ task, error, why: describeError(error, QUOTED_CHARS) }));
  const copyTask = details.tasks?.find(
    (task) => movesData(task) && !isTaskType(task, 'backup') && hasSucceeded(task) && wasActiveAfter(task, now - MAX_COPY_AGE_S),
  );
  const [backupHistory, log] = await Promise.all([
    readBackupHistory(call, inventory, { guests: [guest] }),
    attempt({ node: guest.node }, async () => copyTask && readTaskLogForSearch(call, copyTask.node, copyTask.upid)),
  ]);
  const [lastBackup] = recentResultsOf(backupHistory.data, guest.vmid);
  const problems = [
    ...(lastBackup === undefined ? [] : [...failureInJob(lastBackup), ...worstSurvivedError(lastBackup.task, lastBackup.errors)]),
    ...(copyTask === undefined ? [] : worstSurvivedError(copyTask, survivedErrors(log.data?.lines ?? []))),
  ];
  const backupInterruption = lastBackup && findInterruption(lastBackup);
  // `hidden` is dropped, because the guest's task list already says whether other users' tasks are hidden.
  return withGaps({ loggedProblems: problems, backupInterruption }, { ...backupHistory, hidden: [] }, log);
}

/** Reports a job for several guests that failed on this one. A failed backup of this guest alone is in its task list. */
function failureInJob({ ok, task, why }: GuestResult): readonly LoggedProblem[] {
  const isForSeveralGuests = task.id === undefined;
  if (ok !== false || !isForSeveralGuests) return [];
  return [{ task, error: undefined, why: shortenError(why ?? 'not finished', QUOTED_CHARS) }];
}

/** The guest's part of a backup's log gives a mode or a downtime only if the guest was suspended or stopped. */
function findInterruption({ log, task }: GuestResult): Logged['backupInterruption'] {
  if (log === undefined) return undefined;
  const wasInterrupted = log.mode !== undefined || log.downtime !== undefined;
  return wasInterrupted ? { ...log, upid: task.upid } : undefined;
}

/** Whether the problem belongs in a headline. */
export function isSerious({ error }: LoggedProblem): boolean {
  return error === undefined || isHarmful(error);
}

export function describeLogged({ task, error, why }: LoggedProblem, nowMs: number): string {
  const ago = task.start === undefined ? '' : ` ${formatElapsed(task.start, nowMs / 1000)} ago`;
  return withReason(error === undefined ? `its backup failed${ago}` : `its ${actionName(task)} logged an error${ago}`, why);
}
