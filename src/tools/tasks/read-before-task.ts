/**
 * Reads the tasks that preceded a failed task on its node, and finds one that may have held its lock. That need not be the
 * cause.
 */

import { attemptReading } from '../../api/attempt.ts';
import { deniedAsHidden } from '../../api/make-gaps.ts';
import { NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { readTasks, type Task, type TaskList } from '../../pve/tasks/read-tasks.ts';
import { DAY } from '../../util/time/durations.ts';
import { type FailedTask, readLockHolder } from './read-lock-holder.ts';

const MAX_EARLIER_TASKS = 200;

interface BeforeTask {
  /** The node's tasks of the week up to the failed one. Undefined if they couldn't be read. */
  readonly listed: TaskList | undefined;
  readonly lockHolder: Task | undefined;
}

/** Source: GET /nodes/{node}/tasks. */
export async function readBeforeTask(call: Call, inventory: Inventory, task: FailedTask): Promise<Reading<BeforeTask>> {
  const { node, start } = task;
  const query = { node, since: start - 7 * DAY, until: start + 1, maxPerNode: MAX_EARLIER_TASKS };
  const taskList = await attemptReading(() => readTasks(call, inventory, query), { node });
  const tasks = taskList.data?.tasks;
  const lockHolder = tasks === undefined ? NOT_ASKED : await readLockHolder(call, task, tasks);
  return withGaps({ listed: taskList.data, lockHolder: lockHolder.data }, deniedAsHidden(taskList, 'earlier tasks'), lockHolder);
}
