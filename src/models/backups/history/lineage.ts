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
 * Times are in seconds since the epoch, and lists have the newest first.
 */

import type { Guest } from '../../../pve/inventory/inventory.ts';
import { hasSucceeded, type Task, timeOfTask, wasActiveAfter } from '../../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../../pve/tasks/task-types.ts';
import { parseArchiveName } from './fates.ts';
import type { BackupHistory } from './history.ts';

/** As the time from which backups are a guest's own, this rules out none. */
const SINCE_EVER = 0;

/** A VMID's restores, whatever their result. */
export function restoresOf({ tasksByGuest }: BackupHistory, vmid: number): readonly Task[] {
  return tasksByGuest.get(vmid)?.filter((task) => isTaskType(task, 'restore')) ?? [];
}

/**
 * Returns when a listed task created the guest. It is undefined after a restore, which can bring back an earlier guest. This
 * needs only the task list, whereas `ownBackupsBeginAt` also follows the restores through their logs.
 */
export function findCreateTaskTime({ tasksByGuest }: BackupHistory, vmid: number): number | undefined {
  const tasks = tasksByGuest.get(vmid) ?? [];
  const lastChange = tasks.find((task) => isTaskType(task, 'restore') || (isTaskType(task, 'create') && hasSucceeded(task)));
  return isTaskType(lastChange, 'create') ? lastChange?.start : undefined;
}

/**
 * Returns the time from which the backups under a VMID belong to a guest that has been removed. That is when it was created. A
 * clone has no task under its own VMID, so for one the previous guest's removal counts instead.
 *
 * @param removal undefined if the task that removed the guest isn't listed
 */
export function removedGuestsBackupsBeginAt({ tasksByGuest }: BackupHistory, vmid: number, removal: Task | undefined): number {
  const tasks = tasksByGuest.get(vmid) ?? [];
  const changes = tasks.filter(
    (task) => isTaskType(task, 'restore') || (isTaskType(task, 'create', 'destroy') && hasSucceeded(task)),
  );
  const changeBeforeRemoval = removal === undefined ? changes[0] : changes[changes.indexOf(removal) + 1];
  // A restore may have brought back an earlier guest, and its backups with it.
  if (isTaskType(changeBeforeRemoval, 'restore')) return SINCE_EVER;
  return changeBeforeRemoval?.start ?? SINCE_EVER;
}

/**
 * Returns the time from which the backups under a guest's VMID are its own, as far as the tasks show.
 *
 * @param backupTimes newest first
 */
export function ownBackupsBeginAt(history: BackupHistory, guest: Guest, backupTimes: readonly number[]): number {
  const changes = listIdentityChanges(history, guest.vmid);
  const findBackupTime = (restore: Task) => findRestoredBackupTime(history, restore, guest, backupTimes);
  const originOfGuestAt = (time: number): number => traceOrigin(time, changes, findBackupTime);
  const origin = originOfGuestAt(Number.POSITIVE_INFINITY);
  // Say that 101 was destroyed in July, another 101 was backed up in August, and June's backup was restored in September. A
  // single time can't keep June's backups and leave out August's, so only those after the other guest's last one count.
  const otherGuestsLastBackup = backupTimes.find((time) => time >= origin && originOfGuestAt(time) !== origin);
  return otherGuestsLastBackup === undefined ? origin : otherGuestsLastBackup + 1;
}

/** Returns the tasks after which a VMID can be another guest's. */
function listIdentityChanges({ tasksByGuest, records: readLogs }: BackupHistory, vmid: number): readonly Task[] {
  const lifecycleTasks = tasksByGuest.get(vmid)?.filter((task) => isTaskType(task, 'destroy', 'restore', 'create')) ?? [];
  return lifecycleTasks.filter((task, index) => {
    // Removals count too: if 101 is destroyed and 100 is then cloned to 101, the clone has no task under 101. A VM's creation
    // (`qmcreate`) is left out, because its configuration records that time.
    if (hasSucceeded(task)) return task.type !== 'qmcreate';
    // Of the tasks that are running or have failed, only a restore can count, and only if its log names the archive.
    const isRestoreOfKnownArchive = isTaskType(task, 'restore') && readLogs.get(task.upid)?.volume !== undefined;
    if (!isRestoreOfKnownArchive) return false;
    if (task.state === 'running') return true;
    // A failed restore may have left the existing 101 untouched, so it counts only if 101 had been destroyed before.
    const previousSuccess = lifecycleTasks.slice(index).find(hasSucceeded);
    return isTaskType(previousSuccess, 'destroy');
  });
}

/**
 * Returns when the guest that had the VMID at `time` came into being, by going back through the changes. If 101 was created in
 * May, destroyed in July and restored in August from June's backup, the search jumps from August to June, and then finds May.
 *
 * @param findBackupTime gives the time of the backup that a restore used, or undefined if that is another guest's
 */
function traceOrigin(time: number, changes: readonly Task[], findBackupTime: (restore: Task) => number | undefined): number {
  const change = changes.find(({ start = 0 }) => start < time);
  if (change === undefined) return SINCE_EVER;
  const { start = 0 } = change;
  const ownBackupTime = isTaskType(change, 'restore') ? findBackupTime(change) : undefined;
  // Any change but a restore of the guest's own backup begins a new guest.
  if (ownBackupTime === undefined) return start;
  const olderChanges = changes.slice(changes.indexOf(change) + 1);
  return traceOrigin(Math.min(ownBackupTime, start), olderChanges, findBackupTime);
}

/**
 * Returns the time of the backup that a restore task used, or undefined if that backup is another guest's. If the archive is
 * unknown, the last backup before the restore is assumed.
 */
function findRestoredBackupTime(
  history: BackupHistory,
  restore: Task,
  guest: Guest,
  backupTimes: readonly number[],
): number | undefined {
  const { start = 0 } = restore;
  const archive = findRestoredArchive(history, restore);
  const isOfOtherVmid = archive !== undefined && archive.vmid !== guest.vmid;
  if (isOfOtherVmid) return undefined;
  const wasMadeByThisCluster = archive !== undefined && wasBackupRunningAt(history, archive.time);
  if (wasMadeByThisCluster) return archive.time;
  // The archive is unknown, or may be from another cluster's guest with this VMID. So compare the guest's name with that in the
  // VMID's last backup before the restore. Only a run that made a backup has a `fate`.
  const previousBackup = history.byGuest.get(guest.vmid)?.find(({ time, fate }) => fate !== undefined && time < start);
  const formerName = previousBackup?.log?.name;
  const hadOtherName = formerName !== undefined && guest.name !== undefined && formerName !== guest.name;
  if (hadOtherName) return undefined;
  return archive?.time ?? backupTimes.find((time) => time < start) ?? SINCE_EVER;
}

function findRestoredArchive({ runs, records }: BackupHistory, { upid }: Task) {
  // A file's name has its node's local time. The offset is taken from the newest log that names a guest.
  const utcOffset = runs.find(({ log }) => log?.guests.length)?.log?.utcOffset ?? 0;
  return parseArchiveName(records.get(upid)?.volume, utcOffset);
}

/** Returns a VMID's oldest task if that may have brought its guest from another cluster, by a migration or a restore. */
export function findPossibleImport(history: BackupHistory, vmid: number): Task | undefined {
  const task = history.tasksByGuest.get(vmid)?.at(-1);
  if (task === undefined || !isTaskType(task, 'restore', 'remote-migration')) return undefined;
  const archive = findRestoredArchive(history, task);
  return archive !== undefined && wasBackupRunningAt(history, archive.time) ? undefined : task;
}

function wasBackupRunningAt({ runs }: BackupHistory, time: number): boolean {
  return runs.some(({ task }) => timeOfTask(task).from <= time && wasActiveAfter(task, time));
}

/** Returns the task that last removed a guest with this VMID. */
export function findLastRemoval({ tasksByGuest }: BackupHistory, vmid: number): Task | undefined {
  return tasksByGuest.get(vmid)?.find((task) => isTaskType(task, 'destroy') && hasSucceeded(task));
}
