/** Reads the evidence of fencings. It sends no request unless a node was lost or a guest has turned up without a migration. */

import { attempt } from '../../api/attempt.ts';
import { deniedAsHidden } from '../../api/make-gaps.ts';
import { NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import type { Recovery } from '../../logs/cluster-log.ts';
import type { Call } from '../../pve/api/call.ts';
import { type HaStatus, readHaStatus } from '../../pve/ha/read-ha.ts';
import { isManaged } from '../../pve/inventory/guest-state.ts';
import { type Inventory, isOnline, onlineNodes } from '../../pve/inventory/inventory.ts';
import { type NodeDigest, readLastDayDigests, readShortDigest } from '../../pve/logs/read-digest.ts';
import { migrationBehind, type Takeover, takeoversIn } from '../../pve/tasks/guest-moves.ts';
import { RECENT_TASK_S } from '../../pve/tasks/read-guest-tasks.ts';
import { mayBeRunByHa, readRunByHa } from '../../pve/tasks/read-ha-tasks.ts';
import { type Task, taskVmid } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import { DAY, MINUTE } from '../../util/time/durations.ts';
import { type Fencing, fencingsIn, MAX_FENCING_SECONDS } from './fencings.ts';

/** Enough journals for the fenced node, HA's master, and a few nodes that may have been the master then. */
const MAX_JOURNALS = 5;
const MAX_TASK_LOGS = 4;
/** HA waits this long before it fences a node. A guest that starts elsewhere sooner was handed over in a shutdown. */
const FENCE_DELAY_SECONDS = MINUTE;

/**
 * Reads the takeovers: the guests that HA started on another node without a migration. It does that only after a fencing.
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
  const batches = groupLeavingTogether(takeovers);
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

/** Groups the takeovers from one node at about one time, under the newest of them. */
function groupLeavingTogether(newestFirst: readonly Takeover[]) {
  const newestOfBatch = ({ from, time }: Takeover) =>
    newestFirst.find((other) => other.from === from && other.time - time < MAX_FENCING_SECONDS);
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
  const usesHa = inventory.guests.some(({ haState }) => isManaged(haState));
  const hasLoss = usesHa && inventory.nodes.some(({ status }) => status === 'offline');
  const status = hasLoss ? await readStatus(call) : NOT_ASKED;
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
    const firstTask = guestTasks.at(-1);
    if (vmid === undefined || firstTask === undefined) return [];
    if (!isTaskType(firstTask, 'start') || migrationBehind(firstTask, tasks) !== undefined) return [];
    const olderTasks = tasks.slice(tasks.indexOf(firstTask) + 1);
    const previous = olderTasks.find((task) => task.id === firstTask.id && isTaskType(task, 'start', 'migrate'));
    // A guest that was last started on another node than the lost one has only been restarted.
    if (isTaskType(previous, 'start') && previous?.node !== lostNode) return [];
    return [{ vmid, from: lostNode, to: firstTask.node, time: firstTask.start ?? heartbeat, startTask: firstTask }];
  });
}

/**
 * Reads the last week's fencings, oldest first.
 *
 * Source: GET /nodes/{node}/journal, and one line of some tasks' logs.
 *
 * @param tasks those of all nodes, newest first
 * @param lostNodes the nodes that may have been fenced, whatever the tasks show
 */
export async function readFencings(
  call: Call,
  inventory: Inventory,
  tasks: readonly Task[],
  lostNodes: readonly string[],
): Promise<Reading<readonly Fencing[]>> {
  const now = inventory.readAt;
  const takeovers = await readTakeovers(call, inventory, tasks, now - RECENT_TASK_S);
  const suspects = [...takeovers.data.map(({ from }) => from), ...lostNodes];
  if (suspects.length === 0) return withGaps([], takeovers);
  const status = await readStatus(call);
  const masters = status.data?.managers.flatMap(({ role, node }) => (role === 'master' ? node : [])) ?? [];
  const online = onlineNodes(inventory);
  const nodes = unique([...masters, ...suspects, ...online].filter((node) => online.includes(node))).slice(0, MAX_JOURNALS);
  const [newest] = takeovers.data;
  const digests = await readJournals(call, nodes, newest === undefined || now - newest.time < DAY ? undefined : newest.time);
  return withGaps(fencingsIn(digests.data, takeovers.data), takeovers, status, digests);
}

async function readStatus(call: Call): Promise<Reading<HaStatus | undefined>> {
  const status = await attempt({}, () => readHaStatus(call));
  return withGaps(status.data, deniedAsHidden(status, 'HA status'));
}

/** Reads the journals around a time. Without one, reads the last day, which other parts of an answer read too. */
async function readJournals(
  call: Call,
  nodes: readonly string[],
  time: number | undefined,
): Promise<Reading<readonly NodeDigest[]>> {
  if (time === undefined) return readLastDayDigests(call, nodes);
  const period = { from: time - MAX_FENCING_SECONDS, to: time + MAX_FENCING_SECONDS };
  const readings = await Promise.all(nodes.map((node) => readShortDigest(call, node, period)));
  return withGaps(
    readings.flatMap(({ data }) => data),
    ...readings,
  );
}
