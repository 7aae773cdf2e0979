/** Reads a guest's latest tasks, and picks those that are running or whose problem is unresolved. */

import { attempt } from '../../api/attempt.ts';
import { hiddenGaps } from '../../api/make-gaps.ts';
import { type Gaps, type Hidden, mergeGaps, NO_GAPS, type Reading, withGaps } from '../../api/reading.ts';
import { DAY } from '../../util/time/durations.ts';
import type { Call } from '../api/call.ts';
import { type Guest, type Inventory, onlineNodes } from '../inventory/inventory.ts';
import { explainsLock, hasLeftOverLock } from './left-over-lock.ts';
import { hasProblem, readEvidence } from './read-causes.ts';
import { droppedTaskGaps, readKeptSince } from './read-kept-since.ts';
import { hasSucceeded, newestTaskFirst, parseTasks, type Task, taskVmid, wasActiveAfter, withLiveStates } from './read-tasks.ts';
import { isHaRequest, isTaskType, stopsGuest } from './task-types.ts';

/** Enough to get past the consoles and backups of a few weeks. */
export const MAX_GUEST_TASKS = 50;
/** This many of the latest tasks are shown, however old they are. */
export const LATEST_TASKS = 8;
/** Further tasks are shown if they were active within this many seconds. */
export const RECENT_TASK_S = 7 * DAY;

/** Reads the guest's latest tasks on its current node, and the one that holds its lock. Seeing other users' tasks needs Sys.Audit. */
export async function readGuestTasks(
  call: Call,
  guest: Guest,
  inventory: Inventory,
): Promise<Reading<readonly Task[] | undefined>> {
  const { node, vmid } = guest;
  const taskList = await attempt({ node, vmid }, async () => {
    const guestTasks = await withLiveStates(call, await readTasksOn(call, node, vmid));
    const isLockUnexplained = hasLeftOverLock(guest, guestTasks.filter(isRunning));
    if (!isLockUnexplained) return guestTasks;
    // Look among all of the node's running tasks, because a backup job is not listed under the guests that it locks.
    const active = parseTasks((await call.get('/nodes/{node}/tasks', { node }, { source: 'active' })).data);
    const lockHolders = active.filter((task) => isRunning(task) && explainsLock(task, guest) && taskVmid(task) !== vmid);
    return [...guestTasks, ...(await withLiveStates(call, lockHolders))].sort(newestTaskFirst);
  });
  // If the inventory has this node's metrics, the token must have Sys.Audit on it. An explicit check is only needed if the node has
  // stopped reporting.
  const guestNode = inventory.nodes.find((n) => n.node === node);
  const seesAllUsers =
    guestNode?.reports === false ? await call.rights.has('Sys.Audit', `/nodes/${node}`) : guestNode?.hasMetrics === true;
  const hidden: Hidden[] = seesAllUsers ? [] : [{ what: "other users' tasks", privilege: 'Sys.Audit', path: `/nodes/${node}` }];
  const droppedGaps = taskList.data === undefined ? NO_GAPS : await readDroppedGaps(call, guest, taskList.data);
  return withGaps(taskList.data, taskList, droppedGaps, hiddenGaps(hidden));
}

/**
 * A node keeps only its newest tasks. Returns a gap if it has dropped those that would show who recently started or stopped
 * the guest.
 */
async function readDroppedGaps(call: Call, { node, uptime = 0, template }: Guest, tasks: readonly Task[]): Promise<Gaps> {
  const hasStartOrStop = tasks.some((task) => isTaskType(task, 'start') || stopsGuest(task));
  if (template || hasStartOrStop || uptime >= RECENT_TASK_S || tasks.length >= MAX_GUEST_TASKS) return NO_GAPS;
  // The list must reach back to the guest's start or, if it isn't running, over the whole recent period.
  const since = call.now() / 1000 - (uptime || RECENT_TASK_S);
  const keptSince = await readKeptSince(call, node, since);
  return mergeGaps(keptSince, droppedTaskGaps(new Map([[node, keptSince.data]]), since, call.now()));
}

/** Source: GET /nodes/{node}/tasks?vmid=. */
export async function readTasksOn(call: Call, node: string, vmid: number): Promise<readonly Task[]> {
  return parseTasks((await call.get('/nodes/{node}/tasks', { node }, { vmid, limit: MAX_GUEST_TASKS, source: 'all' })).data);
}

/** @param tasks newest first */
export function recentTasks(tasks: readonly Task[], now: number): readonly Task[] {
  return tasks.filter((task, index) => index < LATEST_TASKS || wasActiveAfter(task, now - RECENT_TASK_S));
}

function isRunning({ state }: Task): boolean {
  return state === 'running';
}

/** Whether a task is at work on its guest. An open console is a running task too. */
export function isAtWork(task: Task): boolean {
  return isRunning(task) && !isTaskType(task, 'console');
}

/** The newest task whose log can explain the guest's state: one that is still at work, or that failed or warned. */
export function taskToQuote(tasks: readonly Task[]): Task | undefined {
  return openTasks(tasks).find((task) => isAtWork(task) || hasProblem(task));
}

/**
 * Drops the failed HA requests of a guest in HA's error state. HA refuses requests in that state, so they say nothing about
 * how the guest got there.
 */
export function withoutRefusedRequests({ haState }: Pick<Guest, 'haState'>, tasks: readonly Task[]): readonly Task[] {
  if (haState !== 'error') return tasks;
  return tasks.filter((task) => !(isHaRequest(task) && task.state === 'failed'));
}

export function isRunningOrHasProblem({ state }: Task): boolean {
  return state !== 'ok' && state !== 'closed';
}

/** Returns running tasks, plus tasks that ended with a problem and haven't been followed by a successful task of the same type. */
export function openTasks(tasks: readonly Task[]): readonly Task[] {
  const hasLaterSuccess = ({ type, start = 0 }: Task): boolean =>
    tasks.some((other) => other.type === type && hasSucceeded(other) && (other.start ?? 0) > start);
  return tasks.filter((task) => isRunningOrHasProblem(task) && (task.state === 'running' || !hasLaterSuccess(task)));
}

/** Quotes the log of the guest's newest task that failed or warned, unless a later run succeeded. */
export async function readGuestExcerpt(call: Call, guest: Guest, inventory: Inventory): Promise<Reading<string | undefined>> {
  if (!call.logExcerpts || !onlineNodes(inventory).includes(guest.node)) return withGaps(undefined);
  const tasks = await readGuestTasks(call, guest, inventory);
  const candidates = withoutRefusedRequests(guest, recentTasks(tasks.data ?? [], call.now() / 1000));
  const quote = openTasks(candidates).find(hasProblem);
  const evidence = await readEvidence(call, inventory.guests, { explain: [], quote });
  return withGaps(evidence.data.excerpt, tasks, evidence);
}
