/** A guest's history moves with it and names no node, so only its migrations tell where it ran. */

import { attemptReading } from '../../api/attempt.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { readTasks, type Task } from '../../pve/tasks/read-tasks.ts';
import { typesOf } from '../../pve/tasks/task-types.ts';

const MAX_MIGRATIONS = 500;

/** Reads the migrations since a time, in two requests for each node of a cluster. */
export async function readMigrations(call: Call, inventory: Inventory, since: number): Promise<Reading<readonly Task[]>> {
  if (inventory.nodes.length === 1) return withGaps([]);
  const lists = await Promise.all(
    typesOf('migrate').map((type) =>
      attemptReading(() => readTasks(call, inventory, { type, since, maxPerNode: MAX_MIGRATIONS })),
    ),
  );
  return withGaps(
    lists.flatMap(({ data }) => data?.tasks ?? []),
    ...lists,
  );
}
