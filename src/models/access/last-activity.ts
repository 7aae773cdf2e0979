import { type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { readTasks, type Task } from '../../pve/tasks/read-tasks.ts';
import { userOf } from '../../util/words/user-id.ts';

/** About as many tasks as a node keeps. */
const TASKS_PER_NODE = 1_000;

/**
 * When users and tokens were last active. Tasks are the only trace of a user that an auditor can read: the API records no
 * last login.
 */
export interface Activity {
  /** The newest task of each user and token. A token's tasks count for its user too. */
  readonly newest: ReadonlyMap<string, Task>;
  /** The start of the oldest task that was read, in epoch seconds. */
  readonly since: number | undefined;
}

export async function readActivity(call: Call, inventory: Inventory): Promise<Reading<Activity>> {
  const { data, ...gaps } = await readTasks(call, inventory, { maxPerNode: TASKS_PER_NODE });
  const newest = new Map<string, Task>();
  for (const task of data.tasks) {
    if (task.user === undefined) continue;
    for (const id of [task.user, userOf(task.user)]) if (!newest.has(id)) newest.set(id, task);
  }
  return withGaps({ newest, since: data.tasks.at(-1)?.start }, gaps);
}
