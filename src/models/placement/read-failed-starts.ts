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
  const taskRead = await attemptReading(() => readTasks(call, inventory, { node, maxPerNode: ALL_TASKS_LIMIT }));
  const tasks = taskRead.data?.tasks ?? [];
  const boot = findBootPeriod(inventory, node, tasks);
  const tasksByGuest = groupBy(tasks, taskVmid);
  const failures = guests.flatMap((guest) => {
    const guestTasks = tasksByGuest.get(guest.vmid) ?? [];
    const failedLastStart = isActive(guest) ? undefined : findFailedLastStart(guest, guestTasks);
    if (failedLastStart !== undefined) return [{ guest, task: failedLastStart, wasAtBoot: false }];
    const failedStartAtBoot = findFailedStartAtBoot(guestTasks, boot);
    return failedStartAtBoot === undefined ? [] : [{ guest, task: failedStartAtBoot, wasAtBoot: true }];
  });
  const failedTasks = failures.map(({ task }) => task);
  const causes = await readCauses(call, failedTasks, inventory.guests, MAX_LOGS);
  const entries = failures.map(({ guest, task, wasAtBoot }): [number, FailedStart] => [
    guest.vmid,
    { start: task.start, why: causes.data.get(task.upid) ?? task.status, wasAtBoot },
  ]);
  return withGaps(new Map(entries), taskRead, causes);
}

/** Returns the time from the node's last boot until it had started its guests. Undefined if its uptime is unknown. */
function findBootPeriod({ nodes, readAt }: Inventory, node: string, tasks: readonly Task[]): Period | undefined {
  const uptime = nodes.find((entry) => entry.node === node)?.uptime;
  if (uptime === undefined) return undefined;
  const bootTime = readAt - uptime;
  const beganInFirstHour = ({ start }: Task): boolean => start !== undefined && start >= bootTime && start < bootTime + HOUR;
  // The boot starts the guests in a `startall` task. That is the first one within an hour; a later one is an administrator's.
  const oldestFirst = tasks.toReversed();
  const startAll = oldestFirst.find((task) => isTaskType({ type: task.type }, 'start-all') && beganInFirstHour(task));
  // With or without that task, the period lasts at least five minutes (`SAME_BOOT`).
  const earliestEnd = bootTime + SAME_BOOT;
  return { from: bootTime, to: Math.max(earliestEnd, startAll?.end ?? earliestEnd) };
}

/**
 * Returns a guest's first start since the boot, if it began during the boot and failed.
 *
 * @param tasks one guest's tasks, newest first
 */
function findFailedStartAtBoot(tasks: readonly Task[], boot: Period | undefined): Task | undefined {
  if (boot === undefined) return undefined;
  const oldestFirst = tasks.toReversed();
  const firstStart = oldestFirst.find(
    ({ type, start }) => isTaskType({ type }, 'start') && start !== undefined && start >= boot.from,
  );
  const beganDuringBoot = firstStart?.start !== undefined && firstStart.start <= boot.to;
  return beganDuringBoot && firstStart.state === 'failed' ? firstStart : undefined;
}
