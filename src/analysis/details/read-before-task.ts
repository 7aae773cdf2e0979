/** What came before a failed task on its node: a change, or another task on its guest. Neither need be the cause. */

import { formatDuration } from '../../answer/units.ts';
import { attemptReading, deniedAsHidden, NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Inventory } from '../../pve/inventory/read-inventory.ts';
import { FAILURES, hasSucceeded, readTasks, type Task, type TaskList } from '../../pve/tasks/read-tasks.ts';
import { DAY, HOUR } from '../../time/durations.ts';
import { type FailedTask, readLockHolder } from './read-lock-holder.ts';

const TASKS_SEARCHED = 200;
/** How long before its first failure a change counts: if the task is known to have worked until then, and if it isn't. */
const REACH = { afterSuccess: DAY, otherwise: 3 * HOUR };

const SERVICE_CHANGES: ReadonlyMap<string, string> = new Map([
  ['srvreload', 'reloaded'],
  ['srvrestart', 'restarted'],
  ['srvstop', 'stopped'],
]);

interface BeforeTask {
  /** Its node's tasks, up to itself. */
  readonly listed: TaskList | undefined;
  readonly lockHolder: Task | undefined;
  /** A clause for a note. */
  readonly change: string | undefined;
}

/** Source: GET /nodes/{node}/tasks. */
export async function readBeforeTask(call: Call, inventory: Inventory, task: FailedTask): Promise<Reading<BeforeTask>> {
  const { node, start } = task;
  const query = { node, since: start - 7 * DAY, until: start + 1, perNode: TASKS_SEARCHED };
  const listed = await attemptReading(() => readTasks(call, inventory, query), { node });
  const uptime = inventory.nodes.find((each) => each.node === node)?.uptime;
  const boot = uptime === undefined ? undefined : inventory.readAt - uptime;
  const tasks = listed.data?.tasks;
  const lockHolder = tasks === undefined ? NOT_ASKED : await readLockHolder(call, task, tasks);
  return withGaps(
    { listed: listed.data, lockHolder: lockHolder.data, change: tasks && changeBefore(task, tasks, boot) },
    deniedAsHidden(listed, 'earlier tasks'),
    lockHolder,
  );
}

/**
 * A clause for a note, about the last change before the first failure in a row.
 *
 * @param tasks its node's, newest first
 */
export function changeBefore(failed: FailedTask, tasks: readonly Task[], boot: number | undefined): string | undefined {
  const runs = tasks.filter(({ type, id = '', start = 0 }) => type === failed.type && id === failed.id && start < failed.start);
  const workedAt = runs.find(hasSucceeded)?.start;
  const failures = runs.filter(({ state, start = 0 }) => FAILURES.includes(state) && start > (workedAt ?? 0));
  const onset = failures.at(-1)?.start ?? failed.start;
  const from = workedAt === undefined ? onset - REACH.otherwise : Math.max(workedAt, onset - REACH.afterSuccess);
  const changes = [...tasks.flatMap(changeBy), ...(boot === undefined ? [] : [{ time: boot, what: 'the node booted' }])];
  const [last] = changes.filter(({ time }) => from < time && time < onset).sort((a, b) => b.time - a.time);
  if (last === undefined) return undefined;
  const failure = failures.length === 0 ? 'it' : `the first of ${failures.length + 1} failures in a row`;
  return `${last.what} ${formatDuration(onset - last.time)} before ${failure}`;
}

function changeBy({ type, id, user, start = 0 }: Task): readonly { readonly time: number; readonly what: string }[] {
  const verb = SERVICE_CHANGES.get(type);
  if (verb === undefined) return [];
  return [{ time: start, what: `${user ?? 'someone'} ${verb} ${id === 'networking' ? "the node's network" : id}` }];
}
