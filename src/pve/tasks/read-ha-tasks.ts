/**
 * Starting, stopping or migrating an HA guest makes two tasks: the user's request, and the work, which HA runs as root. This
 * file finds the tasks that HA ran, and pairs them with their requests.
 */

import { attemptReading } from '../../api/attempt.ts';
import { eachOnItsNode } from '../../api/fan-out.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import type { LogLine } from '../../logs/log-excerpt.ts';
import { MINUTE } from '../../util/time/durations.ts';
import type { Call } from '../api/call.ts';
import type { Inventory } from '../inventory/inventory.ts';
import { readCauses, sharingLogOf } from './read-causes.ts';
import { MAX_GUEST_TASKS } from './read-guest-tasks.ts';
import { readTaskLogUpTo } from './read-task-log.ts';
import { hasSucceeded, newestTaskFirst, readTasks, type Task, taskVmid } from './read-tasks.ts';
import { type Action, isTaskType } from './task-types.ts';

/** HA takes up a request within seconds, unless its workers are busy. */
const MAX_REQUEST_WAIT_S = 10 * MINUTE;

/** Each kind of request, and the tasks with which HA carries it out. */
const HA_OPERATIONS: readonly { readonly request: Action; readonly work: readonly Action[] }[] = [
  { request: 'ha-start', work: ['start'] },
  { request: 'ha-stop', work: ['stop', 'shutdown'] },
  { request: 'ha-migrate', work: ['migrate'] },
];

export function mayBeRunByHa(task: Task): boolean {
  return task.user === 'root@pam' && HA_OPERATIONS.some(({ work }) => isTaskType(task, ...work));
}

/**
 * Returns the request that HA carried out with this task. A request is carried out only once, so a later failback or restart
 * has none.
 */
export function haRequestBehind(task: Task, tasks: readonly Task[]): Task | undefined {
  const operation = HA_OPERATIONS.find(({ work }) => isTaskType(task, ...work));
  if (operation === undefined || !mayBeRunByHa(task)) return undefined;
  const candidates = keepSinceLastWork(listTasksShortlyBefore(task, tasks), operation.work).filter(
    ({ state }) => state !== 'failed',
  );
  const request = candidates.find((other) => isTaskType(other, operation.request));
  if (request !== undefined) return request;
  if (!isTaskType(task, 'start')) return undefined;
  // A guest that can't migrate live is started afterwards, so that start belongs to the migration's request.
  const migration = candidates.find((other) => isTaskType(other, 'migrate'));
  return migration && haRequestBehind(migration, tasks);
}

/** Returns the same guest's other tasks from the time in which the request must have been made, newest first. */
function listTasksShortlyBefore(task: Task, tasks: readonly Task[]): readonly Task[] {
  const until = task.start ?? 0;
  const since = until - MAX_REQUEST_WAIT_S;
  return tasks
    .filter((other) => other !== task && other.id === task.id)
    .filter(({ start = 0 }) => since <= start && start <= until)
    .sort(newestTaskFirst);
}

/** Keeps the tasks that began after the same work was last done, because that dealt with all earlier requests. */
function keepSinceLastWork(newestFirst: readonly Task[], work: readonly Action[]): readonly Task[] {
  // HA retries a failed start or stop, but not a failed migration.
  const endsRequest = (task: Task): boolean => hasSucceeded(task) || isTaskType(task, 'migrate');
  const lastWork = newestFirst.find((task) => isTaskType(task, ...work) && endsRequest(task));
  return newestFirst.filter(({ start = 0 }) => start > (lastWork?.start ?? 0));
}

export function isLogOfHa([first]: readonly LogLine[]): boolean {
  return first?.text === 'task started by HA resource agent';
}

/**
 * Whether HA ran each of these tasks, by UPID. A task whose log is gone or unread is missing.
 *
 * Source: GET /nodes/{node}/tasks/{upid}/log, the first page of each, which other readers of that log share.
 */
export async function readRunByHa(call: Call, tasks: readonly Task[]): Promise<Reading<ReadonlyMap<string, boolean>>> {
  const { results, gaps } = await eachOnItsNode(call, tasks.filter(mayBeRunByHa), (_, task) =>
    readTaskLogUpTo(sharingLogOf(call, task), task.node, task.upid, 1),
  );
  return withGaps(new Map(results.flatMap(({ item, data }) => (data.gone ? [] : [[item.upid, isLogOfHa(data.lines)]]))), gaps);
}

export interface RequestOutcome {
  /** The task that carried out the request, or undefined if none was found. */
  readonly task: Task | undefined;
  /** What that task's log adds to its status. */
  readonly cause: string | undefined;
}

/** Finds the task that carried out a request to HA. It runs on the guest's node, which needn't be the request's. */
export async function readRequestOutcome(
  call: Call,
  inventory: Inventory,
  request: Task & { readonly start: number },
): Promise<Reading<RequestOutcome>> {
  const { start: requestedAt } = request;
  const query = {
    vmid: taskVmid(request),
    since: requestedAt,
    until: requestedAt + MAX_REQUEST_WAIT_S,
    maxPerNode: MAX_GUEST_TASKS,
  };
  const taskList = await attemptReading(() => readTasks(call, inventory, query));
  const tasks = taskList.data?.tasks ?? [];
  const task = tasks.findLast((other) => haRequestBehind(other, [request, ...tasks])?.upid === request.upid);
  const causes = await readCauses(call, task === undefined ? [] : [task], inventory.guests);
  return withGaps({ task, cause: task && causes.data.get(task.upid) }, taskList, causes);
}
