/**
 * Tells apart the guests that have had one VMID, so that a guest isn't credited with an earlier guest's backups.
 *
 * The evidence is the tasks that created, restored and destroyed them. Say that container 101 was created in May, backed up in
 * June, and destroyed in July:
 *
 *     in August                             101's own backups begin in
 *     a new 101 is created                  August
 *     101 is restored from June's backup    May, because it is the old guest again
 *     101 is restored from a backup of 102  August
 *
 * Times are in seconds since the epoch, and lists have the newest first. A result of 0 rules out no backup. `tasksByGuest` has
 * the tasks under each VMID, `runs` has the backup tasks, and `records` has the logs that have been read.
 */

import type { Guest } from '../../../pve/inventory/inventory.ts';
import { hasSucceeded, type Task, timeOfTask, wasActiveAfter } from '../../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../../pve/tasks/task-types.ts';
import { parseArchiveName } from './fates.ts';
import type { BackupHistory } from './history.ts';

/** A VMID's restores, whatever their result. */
export function restoresOf({ tasksByGuest }: BackupHistory, vmid: number): readonly Task[] {
  return tasksByGuest.get(vmid)?.filter((task) => isTaskType(task, 'restore')) ?? [];
}

/**
 * Returns when a task created the guest, or 0 if none is listed. It is also 0 after a restore, which can bring back an earlier
 * guest. This needs only the task list, whereas `loggedCreationOf` also follows the restores through their logs.
 */
export function guestExistsSince({ tasksByGuest }: BackupHistory, vmid: number): number {
  const tasks = tasksByGuest.get(vmid) ?? [];
  const lastChange = tasks.find((task) => isTaskType(task, 'restore') || (isTaskType(task, 'create') && hasSucceeded(task)));
  return isTaskType(lastChange, 'create') ? (lastChange?.start ?? 0) : 0;
}

/**
 * Returns the time from which the backups under a VMID belong to the guest that `removal` removed, or 0 if unknown. That is when
 * the guest was created. A clone has no task under its own VMID, so for one the previous guest's removal counts instead.
 */
export function removedGuestExistedSince({ tasksByGuest }: BackupHistory, vmid: number, removal: Task | undefined): number {
  const tasks = tasksByGuest.get(vmid) ?? [];
  const changes = tasks.filter(
    (task) => isTaskType(task, 'restore') || (isTaskType(task, 'create', 'destroy') && hasSucceeded(task)),
  );
  const previousChange = removal === undefined ? changes[0] : changes[changes.indexOf(removal) + 1];
  return isTaskType(previousChange, 'restore') ? 0 : (previousChange?.start ?? 0);
}

/**
 * Returns the tasks after which a VMID can be another guest's. Removals count, because a clone that follows has no task
 * under its VMID. A VM's creation (`qmcreate`) doesn't, because its configuration records that time.
 */
function listIdentityChanges({ tasksByGuest, records }: BackupHistory, vmid: number): readonly Task[] {
  const lifecycleTasks = tasksByGuest.get(vmid)?.filter((task) => isTaskType(task, 'destroy', 'restore', 'create')) ?? [];
  return lifecycleTasks.filter((task, at) => {
    if (hasSucceeded(task)) return task.type !== 'qmcreate';
    if (!isTaskType(task, 'restore')) return false;
    // This restore is still running, or has failed. It counts only if its log names the archive. A failed one may have left the
    // guest untouched, so the VMID must also have been free.
    const previousSuccess = lifecycleTasks.slice(at).find(hasSucceeded);
    const wasVmidFree = isTaskType(previousSuccess, 'destroy');
    const isArchiveKnown = records.get(task.upid)?.volume !== undefined;
    return isArchiveKnown && (task.state === 'running' || wasVmidFree);
  });
}

/**
 * Returns the time from which the backups under a guest's VMID are its own, or 0 if the tasks show no other guest.
 *
 * @param backupTimes newest first
 */
export function loggedCreationOf(history: BackupHistory, guest: Guest, backupTimes: readonly number[]): number {
  const changes = listIdentityChanges(history, guest.vmid);
  const findBackupTime = (restore: Task) => findRestoredBackupTime(history, restore, guest, backupTimes);
  const createdAt = traceCreation(Number.POSITIVE_INFINITY, changes, findBackupTime);
  // Another guest may have had the VMID between this one's removal and its restore. Then only the backups after that guest's last
  // one count.
  const isOtherGuestsBackup = (time: number): boolean => traceCreation(time, changes, findBackupTime) !== createdAt;
  const otherGuestsLastBackup = backupTimes.find((time) => time >= createdAt && isOtherGuestsBackup(time));
  return otherGuestsLastBackup === undefined ? createdAt : otherGuestsLastBackup + 1;
}

/**
 * Returns when the guest that had the VMID at `time` was created, by going back through the changes. If 101 was created in
 * May, destroyed in July and restored in August from June's backup, the search jumps from August to June, and then finds May.
 *
 * @param findBackupTime gives the time of the backup that a restore used, or undefined if that is another guest's
 */
function traceCreation(time: number, changes: readonly Task[], findBackupTime: (restore: Task) => number | undefined): number {
  let searchBefore = time;
  for (const change of changes) {
    const { start = 0 } = change;
    const isEarlier = start < searchBefore;
    if (!isEarlier) continue;
    const backupTime = isTaskType(change, 'restore') ? findBackupTime(change) : undefined;
    const beginsNewGuest = backupTime === undefined;
    if (beginsNewGuest) return start;
    searchBefore = Math.min(backupTime, start);
  }
  return 0;
}

/**
 * Returns the time of the backup that a restore task used, or undefined if that backup is another guest's. If the archive is
 * unknown, the last backup before the restore is assumed.
 */
function findRestoredBackupTime(
  history: BackupHistory,
  { upid, start = 0 }: Task,
  guest: Guest,
  backupTimes: readonly number[],
): number | undefined {
  // A file's name has its node's local time. The offset is taken from the newest log that names a guest.
  const utcOffset = history.runs.find(({ log }) => log?.guests.length)?.log?.utcOffset ?? 0;
  const archive = parseArchiveName(history.records.get(upid)?.volume, utcOffset);
  if (archive !== undefined && archive.vmid !== guest.vmid) return undefined;
  const wasMadeByThisCluster = archive !== undefined && wasBackupRunningAt(history, archive.time);
  if (wasMadeByThisCluster) return archive.time;
  // The archive is unknown, or may be from another cluster's guest with this VMID. So compare the guest's name with that in the
  // VMID's last backup before the restore. Only a run that made a backup has a `fate`.
  const previousBackup = history.byGuest.get(guest.vmid)?.find(({ time, fate }) => fate !== undefined && time < start);
  const formerName = previousBackup?.log?.name;
  const hadOtherName = formerName !== undefined && guest.name !== undefined && formerName !== guest.name;
  if (hadOtherName) return undefined;
  return archive?.time ?? backupTimes.find((time) => time < start) ?? 0;
}

function wasBackupRunningAt({ runs }: BackupHistory, time: number): boolean {
  return runs.some(({ task }) => timeOfTask(task).from <= time && wasActiveAfter(task, time));
}

/** Returns the task that last removed a guest with this VMID. */
export function findLastRemoval({ tasksByGuest }: BackupHistory, vmid: number): Task | undefined {
  return tasksByGuest.get(vmid)?.find((task) => isTaskType(task, 'destroy') && hasSucceeded(task));
}
