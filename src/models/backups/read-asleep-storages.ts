/**
 * Tells a backup storage that is *asleep* from one that is broken. Both are off now. But a NAS that is switched on only for the
 * night's backups is often off, and was on for its last backup task (*run*).
 */

import type { Reading } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';
import { wasActiveAfter } from '../../pve/tasks/read-tasks.ts';
import { isOftenAway, readAbsences } from '../metrics/read-absences.ts';
import { isOnSchedule } from './history/due-jobs.ts';
import { type BackupHistory, type BackupRun, type GuestResult, hasLoggedCommand } from './history/history.ts';
import type { LocationReading } from './read-coverage.ts';

/**
 * Whether a backup storage is disabled, or is inactive and couldn't be listed.
 *
 * @param places the storages that were searched for backups: each shared one, and each node's local ones
 */
export function isOffNow(storage: Storage, places: readonly LocationReading[]): boolean {
  const place = places.find((candidate) => isPlaceOf(storage, candidate));
  if (storage.state === 'disabled') return storage.content.includes('backup') && place === undefined;
  return storage.state === 'inactive' && place?.state === 'unreachable';
}

export function isPlaceOf({ storage, nodes }: Storage, place: LocationReading): boolean {
  return place.storage === storage && (place.node === undefined || nodes.includes(place.node));
}

/** Of the storages that are off now, returns those that are asleep. Only those that `guestRuns` wrote to are considered. */
export async function readAsleepStorages(
  call: Call,
  inventory: Inventory,
  offStorages: readonly Storage[],
  guestResults: readonly GuestResult[],
  history: BackupHistory,
): Promise<Reading<readonly Storage[]>> {
  const writtenTo = offStorages.filter(({ storage }) => guestResults.some((result) => result.storage === storage));
  const onForBackups = writtenTo.filter(({ storage }) => !wasOffAtLastRun(history, storage));
  const absences = await readAbsences(call, onForBackups, inventory);
  return { ...absences, data: onForBackups.filter(({ storage, nodes }) => isOftenAway(absences.data, storage, nodes)) };
}

/** Whether the last scheduled run to a storage couldn't reach it, and no run has reached it since. It may then be broken. */
export function wasOffAtLastRun({ runs }: BackupHistory, storage: string): boolean {
  const runsToStorage = runs.filter(({ target }) => target === storage);
  // A run that can't reach its storage ends before it logs its command.
  // A manual backup that didn't reach the storage is ignored, because a storage that sleeps by day is expected to be off then.
  const last = runsToStorage.find((run) => hasLoggedCommand(run) || isScheduled(run));
  if (last === undefined) return false;
  // The storage works if that run, or one on any node that was still active after it began, has reached it.
  const runsSince = runsToStorage.filter(({ task }) => wasActiveAfter(task, last.task.start ?? 0));
  return !runsSince.some(hasLoggedCommand);
}

function isScheduled({ task, jobs }: BackupRun): boolean {
  return jobs.some((job) => isOnSchedule(task, job));
}
