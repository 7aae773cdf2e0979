/**
 * Works out on which nodes a guest's backups may have run, and when. Say that VM 100 was saved on pve1 on Monday, migrated on
 * Tuesday, and saved on pve2 on Wednesday. If pve3 is offline, its *stays* are:
 *
 *     until Monday           pve1 or pve3, because a migration is listed only on the node that the guest left
 *     Monday to Tuesday      pve1
 *     Tuesday to Wednesday   pve2 or pve3
 *     since Wednesday        pve2
 */

import type { Guest } from '../../../pve/inventory/inventory.ts';
import { isTaskType } from '../../../pve/tasks/task-types.ts';
import { unique } from '../../../util/collections/unique.ts';
import type { Period } from '../../../util/time/period.ts';
import type { BackupHistory } from './history.ts';

export interface Stay extends Period {
  readonly node: string;
}

/** A moment at which a guest was on a node. */
interface Sighting {
  readonly time: number;
  readonly node: string;
  readonly isDeparture?: boolean;
  readonly isStart?: boolean;
}

/** Returns a guest's stays. They overlap wherever it may have been on one of several nodes. */
export function listStays(history: BackupHistory, guest: Guest): readonly Stay[] {
  const sightings = listSightings(history, guest);
  return sightings.flatMap((sighting, index) => {
    const previous = sightings[index - 1];
    const from = previous?.time ?? 0;
    const hasLeftNoNode = previous !== undefined && !previous.isDeparture;
    // HA's recovery leaves only a start on the new node, so a guest that is first seen starting may have come from any.
    const mayComeFromAny = previous === undefined && sighting.isStart;
    const otherNodes = hasLeftNoNode
      ? [previous.node]
      : [...history.listedSince].filter(([, since]) => mayComeFromAny || since > from).map(([node]) => node);
    return unique([sighting.node, ...otherNodes]).map((node) => ({ node, from, to: sighting.time }));
  });
}

/** Oldest first. Tasks such as consoles don't count, because they can run on another node than the guest's. */
function listSightings({ tasksByGuest, byGuest, now }: BackupHistory, { vmid, node, uptime = 0 }: Guest): readonly Sighting[] {
  const byTasks = (tasksByGuest.get(vmid) ?? [])
    .filter((task) => isTaskType(task, 'create', 'restore', 'start', 'stop', 'shutdown', 'migrate'))
    .map((task) => ({
      time: task.start ?? 0,
      node: task.node,
      isDeparture: isTaskType(task, 'migrate'),
      isStart: isTaskType(task, 'start'),
    }));
  const byBackups = (byGuest.get(vmid) ?? []).map(({ time, task }) => ({ time, node: task.node }));
  const byUptime = [now - uptime, now].map((time) => ({ time, node }));
  return [...byTasks, ...byBackups, ...byUptime].sort((a, b) => a.time - b.time);
}
