/** Works out how far back a node's task list reaches. Proxmox VE drops old tasks, and its response doesn't say so. */

import { sum } from 'd3-array';
import { formatTime } from '../../answer/units.ts';
import { attempt } from '../../api/attempt.ts';
import { listOf, textOf, timeOf } from '../../api/lenient.ts';
import { truncationGaps } from '../../api/make-gaps.ts';
import { type Gaps, mergeGaps, type Reading } from '../../api/reading.ts';
import type { Call } from '../api/call.ts';

/** A node keeps two files of tasks, and drops the older one when the newer has grown to this size. */
const ROTATES_AT_BYTES = 50_000;
/** Besides the UPID and the status, a task's line in those files has the end time, two spaces and a line break. */
const LINE_OVERHEAD_BYTES = 11;
/** The cluster's list has only this many of each node's newest tasks. */
export const CLUSTER_LIST_TASKS_PER_NODE = 25;
/** A row limit that returns every task, because it is more than the two files can hold. */
export const ALL_TASKS_LIMIT = 5_000;

/**
 * Returns the earliest end time in a node's whole list, or undefined if the list is too short for anything to have been
 * dropped.
 */
export function keptSinceOf(wholeList: unknown): number | undefined {
  const ended = listOf(wholeList, 'tasks').filter((row) => timeOf(row['endtime']) !== undefined);
  const bytes = sum(ended, (row) => `${textOf(row['upid'])}${textOf(row['status'])}`.length + LINE_OVERHEAD_BYTES);
  return bytes < ROTATES_AT_BYTES ? undefined : Math.min(...endTimes(ended));
}

/**
 * Whether the list has a task that had ended by `time`. Tasks are dropped in the order in which they ended, so all later
 * ones are then kept.
 */
export function reachesBack(list: unknown, time: number): boolean {
  return endTimes(list).some((end) => end <= time);
}

function endTimes(list: unknown): readonly number[] {
  return listOf(list, 'tasks').flatMap((row) => timeOf(row['endtime']) ?? []);
}

/** Whether a node still lists a task that had ended by a time. Source: GET /nodes/{node}/tasks?until=. */
async function listsTaskEndedBy(call: Call, node: string, time: number): Promise<boolean> {
  const { data } = await call.get('/nodes/{node}/tasks', { node }, { until: Math.floor(time), limit: 10 });
  return reachesBack(data, time);
}

/** Whether the cluster's short list holds all of the node's tasks, or all since `time`. */
async function isQuietSince(call: Call, node: string, time: number): Promise<boolean> {
  if (!(await call.rights.has('Sys.Audit', '/'))) return false;
  const nodeTasks = listOf((await call.get('/cluster/tasks', {})).data, 'tasks').filter((row) => row['node'] === node);
  return nodeTasks.length > 0 && (nodeTasks.length < CLUSTER_LIST_TASKS_PER_NODE || reachesBack(nodeTasks, time));
}

/**
 * Reads how far back a node's task list reaches. Returns undefined if nothing since `time` was dropped. A filtered list
 * can't show this, because it can be short although the node's is full.
 *
 * Source: GET /cluster/tasks, once for all nodes. For a busy node, GET /nodes/{node}/tasks: one small request, and the whole
 * list if that finds nothing.
 */
export function readKeptSince(call: Call, node: string, time: number): Promise<Reading<number | undefined>> {
  return attempt({ node }, async () => {
    // Without this privilege, the token sees only its own tasks, which the answer says already.
    if (!(await call.rights.has('Sys.Audit', `/nodes/${node}`))) return undefined;
    if ((await isQuietSince(call, node, time)) || (await listsTaskEndedBy(call, node, time))) return undefined;
    return keptSinceOf((await call.get('/nodes/{node}/tasks', { node }, { source: 'all', limit: ALL_TASKS_LIMIT })).data);
  });
}

/** Returns a gap for each node whose task list doesn't reach back to `time`. */
export function droppedTaskGaps(keptSince: ReadonlyMap<string, number | undefined>, time: number, nowMs: number): Gaps {
  const gaps = [...keptSince].map(([node, oldest = 0]) =>
    truncationGaps(
      oldest > time,
      `tasks of ${node} before ${formatTime(oldest, nowMs)}`,
      `the task list of ${node} only reaches back to ${formatTime(oldest, nowMs)}`,
    ),
  );
  return mergeGaps(...gaps);
}
