import type { Guest } from '../inventory/inventory.ts';
import { type Task, taskVmid } from './read-tasks.ts';
import { isMultiGuestBackup, isTaskType, locksOf } from './task-types.ts';

/** Locks that mark a state rather than a running task: a hibernated guest stays locked until it is started. */
const STATE_LOCKS: ReadonlySet<string> = new Set(['suspended']);

/** Whether the guest's lock was left behind by a task that is no longer running. */
export function hasLeftOverLock(guest: Guest, running: readonly Task[]): boolean {
  const { lock } = guest;
  return lock !== undefined && !STATE_LOCKS.has(lock) && !running.some((task) => explainsLock(task, guest));
}

/**
 * Whether a backup could hold the guest's lock. While a backup makes or removes its snapshot of a container, the snapshot's
 * lock replaces the `backup` lock.
 */
export function isBackupLock({ type, lock }: Guest): boolean {
  return lock === 'backup' || (type === 'lxc' && (lock === 'snapshot' || lock === 'snapshot-delete'));
}

/** Whether a running task explains the guest's lock. Some locks are held by tasks with a different vmid or no vmid. */
export function explainsLock(task: Task, guest: Guest): boolean {
  const { lock } = guest;
  if (taskVmid(task) === guest.vmid) return !isTaskType(task, 'console');
  // A backup task that covers several guests has no vmid.
  if (isBackupLock(guest)) return isMultiGuestBackup(task) && task.node === guest.node;
  // Cloning also locks the new guest, but the task is listed under the source guest's vmid.
  if (lock === 'create') return task.type === 'vzclone';
  return lock === 'clone' && isTaskType(task, 'clone');
}

/** Whether a task is of a kind that sets the guest's lock, and was at work on that guest. */
export function canHaveLeftLock(task: Task, guest: Guest): boolean {
  const setsThisLock = isTaskType(task, 'backup') ? isBackupLock(guest) : locksOf(task).includes(guest.lock ?? '');
  return setsThisLock && explainsLock(task, guest);
}
