/**
 * Finds out whether an attempt to restore a backup has failed. Only a restore's log names its backup, and the task may be for
 * any VMID.
 *
 * Limit: on a node whose tasks weren't listed, only a restore among its last 25 tasks is seen.
 */

import { isOnline } from '../../../pve/inventory/inventory.ts';
import { hasSucceeded, type Task, wasActiveAfter } from '../../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../../pve/tasks/task-types.ts';
import { derive } from '../../../util/collections/derive.ts';
import type { BackupCopy } from '../copy.ts';
import type { BackupHistory } from './history.ts';
import type { GuestHistory } from './unread-logs.ts';

/** These errors say nothing about the backup. */
const HARMLESS_ERRORS = [
  // The target has no room: `cannot create 'rpool/data/vm-900-disk-0': out of space`.
  /out of space|no space left on device|insufficient free space|quota exceeded/i,
  // The user has stopped it: `unable to restore CT 901 - received interrupt`.
  /received interrupt|interrupted by signal/,
  // The target can't take it: `storage 'local' does not support container directories`.
  /storage '[^']+' does not support/,
];

interface FailedRestore {
  readonly task: Task;
  readonly why: string | undefined;
  /** False if the error is plainly about the target, or the user has stopped the restore. */
  readonly mayBeBackupsFault: boolean;
}

export interface RestoreAttempts {
  /** Set if a restore of the backup has failed, and none has worked since. */
  readonly failedRestore: FailedRestore | undefined;
  /** The restores whose unread logs could show or clear such a failure. */
  readonly unreadRestores: readonly Task[];
}

const NO_ATTEMPTS: RestoreAttempts = { failedRestore: undefined, unreadRestores: [] };

export function findRestoreAttempts(backup: BackupCopy | undefined, { guest, history, nodes }: GuestHistory): RestoreAttempts {
  if (history === undefined || backup?.volid === undefined) return NO_ATTEMPTS;
  const { volid, time = 0, type = guest.type } = backup;
  const { records } = history;
  const mayBeOfBackup = (task: Task): boolean => {
    if (task.type !== (type === 'qemu' ? 'qmrestore' : 'vzrestore') || !wasActiveAfter(task, time)) return false;
    const record = records.get(task.upid);
    return record === undefined ? isOnline(nodes, task.node) : record.volume !== undefined && volid.includes(record.volume);
  };
  const attempts = derive(history, listFinishedRestores).filter(mayBeOfBackup);
  const lastSuccess = attempts.findIndex((task) => hasSucceeded(task) && records.has(task.upid));
  const sinceSuccess = lastSuccess < 0 ? attempts : attempts.slice(0, lastSuccess);
  const failed = sinceSuccess.filter((task) => !hasSucceeded(task));
  const failures = failed.filter(({ upid }) => records.has(upid)).map((task) => describeFailure(task, history));
  // A restore that worked is worth its log only if it may clear a failure.
  const worthReading = failures.length > 0 ? sinceSuccess : failed;
  return {
    failedRestore: failures.find(({ mayBeBackupsFault }) => mayBeBackupsFault) ?? failures[0],
    unreadRestores: worthReading.filter(({ upid }) => !records.has(upid)),
  };
}

function listFinishedRestores({ tasks }: BackupHistory): readonly Task[] {
  return tasks.filter((task) => isTaskType(task, 'restore') && task.end !== undefined);
}

function describeFailure(task: Task, { records }: BackupHistory): FailedRestore {
  const why = records.get(task.upid)?.cause ?? task.status;
  const isHarmless = HARMLESS_ERRORS.some((pattern) => pattern.test(`${task.status} ${why}`));
  return { task, why, mayBeBackupsFault: !isHarmless };
}
