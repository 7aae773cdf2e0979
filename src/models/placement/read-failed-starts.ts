/**
 * Finds the starts of guests that really failed, because a configuration doesn't show every reason, such as a missing device
 * file. Two cases count:
 * - container 202 is stopped, and its last start failed
 * - VM 100 failed to start when its node last booted, and someone has started it since. The next boot may fail in the same way
 */

import { attemptReading } from '../../api/attempt.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Guest, Inventory } from '../../pve/inventory/inventory.ts';
import { readCauses } from '../../pve/tasks/read-causes.ts';
import { SAME_BOOT } from '../../pve/tasks/read-crashes.ts';
import { withoutRefusedRequests } from '../../pve/tasks/read-guest-tasks.ts';
import { ALL_TASKS_LIMIT } from '../../pve/tasks/read-kept-since.ts';
import { readTasks, type Task, taskVmid } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { HOUR } from '../../util/time/durations.ts';
import type { Period } from '../../util/time/period.ts';
import type { FailedStart } from './start-obstacles.ts';

/** How many task logs are read for the cause. Further failures are quoted by their status alone. */
const MAX_LOGS = 5;

/**
 * Returns a stopped guest's last start, if that failed.
 *
 * @param tasks the guest's tasks, newest first
 */
export function findFailedLastStart(guest: Guest, tasks: readonly Task[]): Task | undefined {
  // HA refuses to start a guest in its error state. Those failed requests are skipped, because they don't show the cause.
  const lastStart = withoutRefusedRequests(guest, tasks).find((task) => isTaskType(task, 'start', 'resume', 'ha-start'));
  return lastStart?.state === 'failed' ? lastStart : undefined;
}

/**
 * Returns, by vmid, each stopped guest's last start if that failed, and otherwise any guest's failed start at the last boot.
 *
 * Source: GET /nodes/{node}/tasks, and the logs of a few failed starts.
 */
export async function readFailedStarts(
  call: Call,
  inventory: Inventory,
  node: string,
  guests: readonly Guest[],
): Promise<Reading<ReadonlyMap<number, FailedStart>>> {
  if (guests.length === 0) return withGaps(new Map());
  const list = await attemptReading(() => readTasks(call, inventory, { node, maxPerNode: ALL_TASKS_LIMIT }));
  const tasks = list.data?.tasks ?? [];
  const boot = findBootPeriod(inventory, node, tasks);
  const tasksByGuest = groupBy(tasks, taskVmid);
  const failures = guests.flatMap((guest) => {
    const guestTasks = tasksByGuest.get(guest.vmid) ?? [];
    const failedLastStart = isActive(guest) ? undefined : findFailedLastStart(guest, guestTasks);
    const task = failedLastStart ?? findFailedStartAtBoot(guestTasks, boot);
    return task === undefined ? [] : [{ guest, task, wasAtBoot: failedLastStart === undefined }];
  });
  const causes = await readCauses(
    call,
    failures.map(({ task }) => task),
    inventory.guests,
    MAX_LOGS,
  );
  const entries = failures.map(({ guest, task, wasAtBoot }): [number, FailedStart] => [
    guest.vmid,
    { start: task.start, why: causes.data.get(task.upid) ?? task.status, wasAtBoot },
  ]);
  return withGaps(new Map(entries), list, causes);
}

/** Returns the time from the node's last boot until it had started its guests. Undefined if its uptime is unknown. */
function findBootPeriod({ nodes, readAt }: Inventory, node: string, tasks: readonly Task[]): Period | undefined {
  const uptime = nodes.find((entry) => entry.node === node)?.uptime;
  if (uptime === undefined) return undefined;
  const from = readAt - uptime;
  // The boot starts the guests in a `startall` task. That is the first one within an hour; a later one is an administrator's.
  const startAll = tasks.findLast(
    ({ type, start = 0 }) => isTaskType({ type }, 'start-all') && start >= from && start < from + HOUR,
  );
  // With or without that task, the period lasts at least five minutes (`SAME_BOOT`).
  return { from, to: Math.max(from + SAME_BOOT, startAll?.end ?? 0) };
}

/**
 * Returns a guest's first start since the boot, if it began during the boot and failed.
 *
 * @param tasks one guest's tasks, newest first
 */
function findFailedStartAtBoot(tasks: readonly Task[], boot: Period | undefined): Task | undefined {
  if (boot === undefined) return undefined;
  const firstStart = tasks.findLast(({ type, start = 0 }) => isTaskType({ type }, 'start') && start >= boot.from);
  return firstStart?.state === 'failed' && (firstStart.start ?? 0) <= boot.to ? firstStart : undefined;
}
