/**
 * Finds a guest's tasks on other nodes. A task stays on the node where it ran, so those from before a migration are missing
 * from the current node's list.
 */

import { attempt } from '../../api/attempt.ts';
import { eachNode } from '../../api/fan-out.ts';
import { capGaps } from '../../api/make-gaps.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { type Guest, type Inventory, onlineNodes } from '../../pve/inventory/inventory.ts';
import { RECENT_TASK_S, readGuestTasks, readTasksOn } from '../../pve/tasks/read-guest-tasks.ts';
import {
  hasSucceeded,
  newestTaskFirst,
  readClusterTasks,
  type Task,
  taskVmid,
  wasActiveAfter,
} from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';

/** Maximum number of other nodes that are asked. */
const MAX_NODES = 7;

/**
 * Reads a guest's tasks on its own node, and its recent ones on other nodes, newest first.
 *
 * Source: GET /cluster/tasks, which has the last few of each node; GET /nodes/{node}/tasks?vmid= if it can have moved lately.
 *
 * @param isBrief true to make do with the cluster's list, which all guests share
 */
export async function readAllTasks(
  call: Call,
  guest: Guest,
  inventory: Inventory,
  isBrief: boolean,
): Promise<Reading<readonly Task[] | undefined>> {
  const { data: localTasks, ...localGaps } = await readGuestTasks(call, guest, inventory);
  if (localTasks === undefined) return withGaps(undefined, localGaps);
  const since = inventory.readAt - RECENT_TASK_S;
  const hasStayedPut = hasStayedOnNode(guest, localTasks, since);
  // A request to HA is listed on any node, and a migration that failed leaves tasks on its target.
  const mayHaveRemoteTasks =
    guest.haState !== undefined || localTasks.some((task) => isTaskType(task, 'migrate') && wasActiveAfter(task, since));
  if (inventory.nodes.length === 1 || (hasStayedPut && !mayHaveRemoteTasks))
    return withGaps(sinceCreation(localTasks), localGaps);

  const asksEachNode = !isBrief && !hasStayedPut;
  const nodesToAsk = asksEachNode ? onlineNodes(inventory).filter((node) => node !== guest.node) : [];
  const remoteTasks = await readRemoteTasks(call, guest, nodesToAsk);
  const cutOff = findCutOff(guest, [...remoteTasks.data, ...localTasks], since);
  const recentRemoteTasks = remoteTasks.data.filter((task) => wasActiveAfter(task, cutOff));
  const byUpid = new Map([...recentRemoteTasks, ...localTasks].map((task) => [task.upid, task]));
  return withGaps(sinceCreation([...byUpid.values()].sort(newestTaskFirst)), localGaps, remoteTasks);
}

/** Reads the guest's tasks on other nodes, from the cluster's list and from the first few of `nodes`. A task can occur twice. */
async function readRemoteTasks(call: Call, guest: Guest, nodes: readonly string[]): Promise<Reading<readonly Task[]>> {
  const clusterList = await attempt({}, () => readClusterTasks(call));
  const fromClusterList = (clusterList.data ?? []).filter((task) => task.node !== guest.node && taskVmid(task) === guest.vmid);
  // Nodes that are known to have a task of the guest are asked first.
  const rank = (node: string): number => (fromClusterList.some((task) => task.node === node) ? 0 : 1);
  const askedNodes = nodes.toSorted((a, b) => rank(a) - rank(b)).slice(0, MAX_NODES);
  const nodeLists = await eachNode(call, askedNodes, (_, node) => readTasksOn(call, node, guest.vmid));
  const tasks = [...fromClusterList, ...nodeLists.results.flatMap(({ data }) => data)];
  const why = `its earlier tasks were looked for on ${MAX_NODES} of ${nodes.length} other nodes`;
  return withGaps(tasks, clusterList, nodeLists.gaps, capGaps(nodes.length > MAX_NODES, 'the remaining nodes', why));
}

/**
 * Returns the time from which other nodes' tasks are kept: `since`, or the last start before it if that was on another node.
 * However old, that start shows where the guest ran when its recent tasks began.
 */
function findCutOff(guest: Guest, tasks: readonly Task[], since: number): number {
  const starts = tasks.filter((task) => isTaskType(task, 'start') && hasSucceeded(task)).sort(newestTaskFirst);
  const earlierStart = starts.find((task) => !wasActiveAfter(task, since));
  if (earlierStart === undefined || earlierStart.node === guest.node) return since;
  return earlierStart.start ?? since;
}

/**
 * Whether the guest is known to have stayed on its node since `since`. For a running guest the uptime shows that, because
 * every move resets it. A stopped guest can have moved in two ways:
 * - by a migration: had it left and come back, this node would list that task
 * - by HA's recovery, which ends in the error state if the guest can't start
 */
function hasStayedOnNode({ uptime = 0, status, haState }: Guest, localTasks: readonly Task[], since: number): boolean {
  if (status !== 'stopped') return uptime >= RECENT_TASK_S;
  if (haState === 'error') return false;
  const [newestTask] = localTasks;
  return newestTask !== undefined && !wasActiveAfter(newestTask, since) && !isTaskType(newestTask, 'migrate', 'ha-migrate');
}

/** Drops the tasks of an earlier, destroyed guest that had the same vmid. */
function sinceCreation(tasks: readonly Task[]): readonly Task[] {
  const since = idFreedAt(tasks);
  return tasks.filter(({ start = 0 }) => start >= since);
}

/** When an earlier guest with this id was destroyed, or 0. What happened before is not this guest's past. */
export function idFreedAt(tasks: readonly Task[]): number {
  return tasks.find((task) => isTaskType(task, 'destroy') && task.state === 'ok')?.start ?? 0;
}
