/** Tells apart the guests that have had one VMID. A restore from that VMID's own backup continues the guest in that backup. */

import type { Guest } from '../../../pve/inventory/read-inventory.ts';
import { hasSucceeded, ranSince, type Task, timeOfTask } from '../../../pve/tasks/read-tasks.ts';
import { does } from '../../../pve/tasks/task-types.ts';
import { archiveNamed } from './fates.ts';
import type { BackupHistory } from './history.ts';

/** The tasks after which a VMID can be another guest's. A VM's creation is in its configuration, and a clone has no task. */
export function changesOfGuest({ tasksByGuest }: BackupHistory, vmid: number): readonly Task[] {
  const own = tasksByGuest.get(vmid)?.filter(hasSucceeded) ?? [];
  return own.filter((task) => does(task, 'destroy', 'restore') || task.type === 'vzcreate');
}

/**
 * Returns the time from which the backups under a guest's VMID are its own, or 0 if the tasks show no other guest.
 *
 * @param times those of the backups, newest first
 */
export function loggedCreationOf(history: BackupHistory, guest: Guest, times: readonly number[]): number {
  const changes = changesOfGuest(history, guest.vmid);
  const creationAt = (time: number): number => {
    const change = changes.find(({ start = 0 }) => start < time);
    if (change?.start === undefined) return 0;
    const continued = does(change, 'restore') ? restoredTime(history, change, guest, times) : undefined;
    return continued === undefined ? change.start : creationAt(Math.min(continued, change.start));
  };
  const created = creationAt(Number.POSITIVE_INFINITY);
  // Another guest may have been backed up under the VMID before this one was restored.
  const foreign = times.find((time) => time >= created && creationAt(time) !== created);
  return foreign === undefined ? created : foreign + 1;
}

/** The time of the backup that was restored; undefined if that is another guest's. */
function restoredTime(
  history: BackupHistory,
  { upid, start = 0 }: Task,
  guest: Guest,
  times: readonly number[],
): number | undefined {
  const utcOffset = history.runs.find(({ log }) => log?.guests.length)?.log?.utcOffset ?? 0;
  const source = archiveNamed(history.records.get(upid)?.volume, utcOffset);
  if (source !== undefined && source.vmid !== guest.vmid) return undefined;
  const wasMadeHere = history.runs.some(
    ({ task }) => source && timeOfTask(task).from <= source.time && ranSince(task, source.time),
  );
  if (wasMadeHere) return source?.time;
  // The archive is unknown, or may be another cluster's, so the name in the VMID's last backup decides.
  const name = history.byGuest.get(guest.vmid)?.find(({ time, fate }) => fate !== undefined && time < start)?.part?.name;
  const isOthers = name !== undefined && name !== (guest.name ?? name);
  return isOthers ? undefined : (source?.time ?? times.find((time) => time < start) ?? 0);
}
