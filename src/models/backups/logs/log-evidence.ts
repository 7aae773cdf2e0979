/** What the logs of backup tasks prove about a guest, and what a missing log doesn't. */

import type { BackupLog } from '../../../pve/backups/read-backup-log.ts';
import { isScheduled, jobOfRun } from '../../../pve/backups/read-failed-runs.ts';
import type { BackupJob } from '../../../pve/backups/read-jobs.ts';
import type { Guest } from '../../../pve/inventory/read-inventory.ts';
import { ranSince, type Task } from '../../../pve/tasks/read-tasks.ts';
import { mayHaveSaved } from './runs-to-read.ts';

export const BY_LOGS_NOTE =
  "Backups that this token can't list are judged by the backup tasks' logs, which show that a backup was made, not that it still exists.";

/** How far the search of the logs went. */
export interface LogHistory {
  readonly logs: readonly BackupLog[];
  /** The runs whose logs weren't read whole, are gone, or don't say where they wrote to. */
  readonly unread: readonly Task[];
  /** For every node, from when its runs are all listed, in seconds since the epoch; infinite if they weren't read. */
  readonly listedSince: ReadonlyMap<string, number>;
}

/**
 * - `logged`: the logs show the job's last backup of the guest, or that the job has failed to make one
 * - `not-logged`: they show none, but the job or the guest may be too new for one
 * - `logs-unread`: a recent backup may be in a log that wasn't read
 */
export const LOG_STATES = ['logged', 'not-logged', 'logs-unread'] as const;
export type LogState = (typeof LOG_STATES)[number];

/** Times are in seconds since the epoch. */
interface Question {
  readonly guest: Guest;
  readonly job: BackupJob;
  readonly created: number | undefined;
  /** The guest's newest backup on the job's storage. */
  readonly newest: number | undefined;
  /** A backup from before this is too old. */
  readonly dueSince: number;
  readonly now: number;
}

export function logStateOf(history: LogHistory, question: Question): LogState {
  const { newest, dueSince } = question;
  if (newest !== undefined && newest >= dueSince) return 'logged';
  if (mayHaveUnreadRun(history, question)) return 'logs-unread';
  if (newest !== undefined) return 'logged';
  return hasJobExisted(history, question) && hasGuestExisted(history, question) ? 'logged' : 'not-logged';
}

function mayHaveUnreadRun(history: LogHistory, { guest, job, dueSince, now }: Question): boolean {
  if (history.unread.some((task) => ranSince(task, dueSince) && mayHaveSaved(task, guest, now))) return true;
  const unlisted = [...history.listedSince].filter(([, since]) => since > dueSince).map(([node]) => node);
  if (unlisted.includes(guest.node)) return true;
  if (job.node === guest.node) return false;
  const hasRunHere = now - (guest.uptime ?? 0) <= dueSince;
  const hasFailedHere = runsNaming(history, guest).some((task) => task.node === guest.node && ranSince(task, dueSince));
  return unlisted.length > 0 && !hasRunHere && !hasFailedHere;
}

/** Jobs that differ only in their schedules log the same command, so a run counts for each of them. */
function hasJobExisted({ logs }: LogHistory, { job, dueSince, now }: Question): boolean {
  const earlier = logs.filter(({ task, head }) => isScheduled(task) && head.length > 0 && (task.start ?? now) <= dueSince);
  return earlier.some(({ task, head }) => jobOfRun(task, head, [job]) !== undefined);
}

function hasGuestExisted(history: LogHistory, { guest, created, dueSince, now }: Question): boolean {
  if (now - (guest.uptime ?? 0) <= dueSince) return true;
  if (created !== undefined && created > dueSince) return false;
  // An early creation time proves nothing, because a clone has its source's.
  return runsNaming(history, guest).some((task) => !ranSince(task, dueSince));
}

function runsNaming({ logs }: LogHistory, guest: Guest): readonly Task[] {
  return logs.filter(({ guests }) => guests.some(({ vmid }) => vmid === guest.vmid)).map(({ task }) => task);
}
