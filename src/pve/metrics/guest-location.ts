/** A guest's history moves with it and names no node, so only its migrations tell where it ran. */

import { attemptReading, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../api/call.ts';
import type { Guest, Inventory } from '../inventory/read-inventory.ts';
import { hasSucceeded, readTasks, type Task, taskVmid } from '../tasks/read-tasks.ts';
import { does, typesOf } from '../tasks/task-types.ts';

const MAX_MIGRATIONS = 500;

/** The node that a guest was on at a time: the one that ran its next migration, or else its present one. */
export function nodeAt(guest: Pick<Guest, 'vmid' | 'node'>, time: number, tasks: readonly Task[]): string {
  const [next] = tasks
    .filter((task) => does(task, 'migrate') && taskVmid(task) === guest.vmid && hasSucceeded(task))
    .filter(({ end = 0 }) => end > time)
    .sort((a, b) => (a.end ?? 0) - (b.end ?? 0));
  return next?.node ?? guest.node;
}

/** Reads the migrations since a time, in two requests for each node of a cluster. */
export async function readMigrations(call: Call, inventory: Inventory, since: number): Promise<Reading<readonly Task[]>> {
  if (inventory.nodes.length === 1) return withGaps([]);
  const lists = await Promise.all(
    typesOf('migrate').map((type) => attemptReading(() => readTasks(call, inventory, { type, since, perNode: MAX_MIGRATIONS }))),
  );
  return withGaps(
    lists.flatMap(({ data }) => data?.tasks ?? []),
    ...lists,
  );
}
