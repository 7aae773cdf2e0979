/**
 * Groups the guests that can be in the same backup tasks (*runs*), so that one search of the logs serves them all.
 *
 * Say that VMs 100 to 150 have always been on pve1, and that only 107 has ever been backed up by hand. Then 107 is searched for
 * alone, and the others together, in pve1's runs for several guests.
 */

import type { Guest } from '../../../pve/inventory/inventory.ts';
import { newestTaskFirst, type Task, wasActiveAfter } from '../../../pve/tasks/read-tasks.ts';
import { isMultiGuestBackup, isTaskType } from '../../../pve/tasks/task-types.ts';
import { derive, derivedBy } from '../../../util/collections/derive.ts';
import { groupBy } from '../../../util/collections/group-by.ts';
import { type BackupHistory, type BackupRun, hostNodesOf, mayHaveSaved, runsOn } from './history.ts';
import { findCreateTaskTime } from './lineage.ts';
import { type HistoryQuery, SPOT_CHECK_RUNS, tasksOf } from './log-search.ts';

/** Guests that can be in the same runs, as most of a node's are. They are searched for together. */
export interface GuestGroup {
  readonly query: HistoryQuery;
  readonly guests: readonly Guest[];
  /** The runs that may have saved them, newest first. */
  readonly runs: readonly Task[];
}

/**
 * Groups the guests that have the same runs. The arrays of runs are compared by identity, which works because `derive` and
 * `derivedBy` cache them. A guest that gets an array of its own is simply searched for alone.
 */
export function groupGuestsByRuns(history: BackupHistory, query: HistoryQuery): readonly GuestGroup[] {
  const guestsByRuns = groupBy(query.guests, (guest) => listRunsOf(guest, history, query));
  return [...guestsByRuns].map(([runs, guests]) => ({ query, guests, runs }));
}

function listRunsOf(guest: Guest, history: BackupHistory, { lacksList }: HistoryQuery): readonly Task[] {
  const runs = listRunsOnHostNodes(guest, history);
  // If the storages list their backups, a search usually ends after a log or two, so the old runs needn't be dropped.
  return lacksList ? dropRunsBeforeCreation(runs, guest, history) : runs;
}

/** Returns the runs that may have saved a guest, on all the nodes where it has been. */
function listRunsOnHostNodes(guest: Guest, history: BackupHistory): readonly Task[] {
  const hostNodes = hostNodesOf(history, guest.vmid, guest.node);
  const wasBackedUpAlone = history.tasksByGuest.get(guest.vmid)?.some((task) => isTaskType(task, 'backup'));
  // The usual guest has stayed on its node, and has no backup task of its own. All such guests of a node share this array.
  if (hostNodes.length === 1 && !wasBackedUpAlone) return derive(runsOn(history, guest.node), listMultiGuestRuns);
  return hostNodes
    .flatMap((node) => tasksOf(runsOn(history, node)))
    .filter((task) => mayHaveSaved(task, guest, history.now))
    .sort(newestTaskFirst);
}

function dropRunsBeforeCreation(runs: readonly Task[], { vmid }: Guest, history: BackupHistory): readonly Task[] {
  const createdAt = findCreateTaskTime(history, vmid);
  if (createdAt === undefined) return runs;
  const countSinceCreation = runs.findLastIndex((task) => wasActiveAfter(task, createdAt)) + 1;
  // If the VMID was used before, a few earlier runs are kept. They show that the backups under it are another guest's.
  const isVmidReused = history.tasksByGuest.get(vmid)?.some((task) => isTaskType(task, 'destroy'));
  return takeNewest(runs, countSinceCreation + (isVmidReused ? SPOT_CHECK_RUNS : 0));
}

/** Cached, so that guests with the same runs get the same array. */
const takeNewest = derivedBy((runs: readonly Task[], count: number) => (count < runs.length ? runs.slice(0, count) : runs));

function listMultiGuestRuns(runs: readonly BackupRun[]): readonly Task[] {
  return tasksOf(runs).filter(isMultiGuestBackup);
}
