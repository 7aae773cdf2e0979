/** Finds out from the tasks which guests HA has recovered from a lost node. */

import { attempt } from '../../api/attempt.ts';
import { deniedAsHidden } from '../../api/make-gaps.ts';
import { NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import type { Recovery } from '../../logs/cluster-log.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { MINUTE } from '../../util/time/durations.ts';
import type { Call } from '../api/call.ts';
import { type Inventory, isOnline } from '../inventory/inventory.ts';
import { MAX_FENCING_SECONDS, migrationBehind, type Takeover, takeoversIn } from '../tasks/guest-moves.ts';
import { mayBeRunByHa, readRunByHa } from '../tasks/read-ha-tasks.ts';
import { type Task, taskVmid } from '../tasks/read-tasks.ts';
import { isTaskType } from '../tasks/task-types.ts';
import { type HaStatus, readHaStatus } from './read-ha.ts';

const MAX_TASK_LOGS = 4;
/** HA waits this long before it fences a node. A guest that starts elsewhere sooner was handed over in a shutdown. */
const FENCE_DELAY_SECONDS = MINUTE;

/**
 * Reads the takeovers: the guests that HA started on another node without a migration. It does that only after a fencing.
 *
 * Limit: a recovery is known only from HA's start of the guest, and the guest's earlier start on its former node. It is missed if
 * the guest was stopped, if those tasks or their logs are gone, if its configuration was moved by hand, or if somebody asked HA
 * to start it in the minute before.
 *
 * @param tasks those of all nodes, newest first
 */
export async function readTakeovers(
  call: Call,
  inventory: Inventory,
  tasks: readonly Task[],
  since: number,
): Promise<Reading<readonly Recovery[]>> {
  const fromTasks = takeoversIn(tasks);
  const fromOffline = await readTakeoversFromOffline(call, inventory, tasks);
  const additional = fromOffline.data.filter(({ startTask }) => !fromTasks.some((other) => other.startTask === startTask));
  const takeovers = [...fromTasks, ...additional]
    .filter(({ time, startTask }) => time >= since && mayBeRunByHa(startTask))
    .sort((a, b) => b.time - a.time);
  // One task log for each batch shows whether HA started its guests.
  const batches = groupLeavingTogether(takeovers, inventory);
  const wasRunByHa = await readRunByHa(
    call,
    batches.slice(0, MAX_TASK_LOGS).map(([{ startTask }]) => startTask),
  );
  const haTakeovers = batches.filter(([{ startTask }]) => wasRunByHa.data.get(startTask.upid) === true).flat();
  return withGaps(
    // If somebody moved a configuration and then asked HA for the start, that was no recovery.
    haTakeovers.filter(({ startTask }) => !wasRequested(startTask, tasks)),
    fromOffline,
    wasRunByHa,
  );
}

/**
 * Groups the takeovers from one node at about one time, under the newest of them. Guests outside HA are grouped apart, because
 * their owner may start them by hand in the same minutes.
 */
function groupLeavingTogether(newestFirst: readonly Takeover[], { guests }: Inventory) {
  const haVmids = new Set(guests.filter(({ haState }) => haState !== undefined).map(({ vmid }) => vmid));
  const newestOfBatch = ({ vmid, from, time }: Takeover) =>
    newestFirst.find(
      (other) => other.from === from && other.time - time < MAX_FENCING_SECONDS && haVmids.has(other.vmid) === haVmids.has(vmid),
    );
  return [...groupBy(newestFirst, newestOfBatch).values()];
}

function wasRequested({ id, start = 0 }: Task, tasks: readonly Task[]): boolean {
  const isShortlyBefore = ({ start: requestedAt = 0 }: Task): boolean => requestedAt <= start && start - requestedAt < MINUTE;
  return tasks.some((task) => isTaskType(task, 'ha-start') && task.id === id && isShortlyBefore(task));
}

/**
 * Reads the takeovers from nodes that are still offline. The tasks of a node that hasn't come back can't be read, but its
 * last heartbeat tells when it was lost.
 */
async function readTakeoversFromOffline(
  call: Call,
  inventory: Inventory,
  tasks: readonly Task[],
): Promise<Reading<readonly Takeover[]>> {
  const usesHa = inventory.guests.some(({ haState }) => haState !== undefined);
  const hasLoss = usesHa && inventory.nodes.some(({ status }) => status === 'offline');
  const status = hasLoss ? await tryReadHaStatus(call) : NOT_ASKED;
  const offlineManagers =
    status.data?.managers.filter(({ role, node }) => role === 'lrm' && !isOnline(inventory.nodes, node)) ?? [];
  const takeovers = offlineManagers.flatMap(({ node, heartbeat = 0 }) => findTakeoversAfter(node, heartbeat, tasks));
  return withGaps(takeovers, status);
}

/** Returns the guests whose first task after a node's last heartbeat is a start, without a migration behind it. */
function findTakeoversAfter(lostNode: string, heartbeat: number, tasks: readonly Task[]): readonly Takeover[] {
  const afterLoss = tasks.filter(
    ({ start = 0 }) => heartbeat + FENCE_DELAY_SECONDS < start && start - heartbeat < MAX_FENCING_SECONDS,
  );
  return [...groupBy(afterLoss, taskVmid)].flatMap(([vmid, guestTasks]) => {
    // A console's task runs on the node that the user is logged in to, wherever the guest is.
    const firstTask = guestTasks.findLast((task) => !isTaskType(task, 'console'));
    if (vmid === undefined || firstTask === undefined) return [];
    if (!isTaskType(firstTask, 'start') || migrationBehind(firstTask, tasks) !== undefined) return [];
    const olderTasks = tasks.slice(tasks.indexOf(firstTask) + 1);
    const previous = olderTasks.find((task) => task.id === firstTask.id && isTaskType(task, 'start', 'migrate'));
    // A guest that was last started on another node than the lost one has only been restarted.
    if (isTaskType(previous, 'start') && previous?.node !== lostNode) return [];
    return [{ vmid, from: lostNode, to: firstTask.node, time: firstTask.start ?? heartbeat, startTask: firstTask }];
  });
}

export async function tryReadHaStatus(call: Call): Promise<Reading<HaStatus | undefined>> {
  const status = await attempt({}, () => readHaStatus(call));
  return withGaps(status.data, deniedAsHidden(status, 'HA status'));
}
