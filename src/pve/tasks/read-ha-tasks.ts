/**
 * Starting, stopping or migrating an HA guest makes two tasks: the user's request, and the work, which HA runs as root. This
 * file finds the tasks that HA ran, and pairs them with their requests.
 */

import { eachOnItsNode } from '../../api/fan-out.ts';
import { attemptReading, type Reading, withGaps } from '../../api/reading.ts';
import type { LogLine } from '../../logs/log-excerpt.ts';
import { MINUTE } from '../../util/time/durations.ts';
import type { Call } from '../api/call.ts';
import type { Inventory } from '../inventory/read-inventory.ts';
import { readCauses, sharingLogOf } from './read-causes.ts';
import { MAX_GUEST_TASKS } from './read-guest-tasks.ts';
import { readTaskLogUpTo } from './read-task-log.ts';
import { hasSucceeded, newestTaskFirst, readTasks, type Task, taskVmid } from './read-tasks.ts';
import { type Action, isTaskType } from './task-types.ts';

/** HA takes up a request within seconds, unless its workers are busy. */
const MAX_REQUEST_WAIT_S = 10 * MINUTE;

const CARRIED_OUT_BY: readonly (readonly [request: Action, ...work: Action[]])[] = [
  ['ha-start', 'start'],
  ['ha-stop', 'stop', 'shutdown'],
  ['ha-migrate', 'migrate'],
];

export function mayBeRunByHa(task: Task): boolean {
  return task.user === 'root@pam' && CARRIED_OUT_BY.some(([, ...work]) => isTaskType(task, ...work));
}

/**
 * Returns the request that HA carried out with this task. A request is carried out only once, so a later failback or restart
 * has none.
 */
export function haRequestBehind(task: Task, tasks: readonly Task[]): Task | undefined {
  const [requestType, ...workTypes] = CARRIED_OUT_BY.find(([, ...actions]) => isTaskType(task, ...actions)) ?? [];
  if (requestType === undefined || !mayBeRunByHa(task)) return undefined;
  const since = (task.start ?? 0) - MAX_REQUEST_WAIT_S;
  const earlierTasks = tasks
    .filter((other) => other !== task)
    .filter(({ id, start = 0 }) => id === task.id && since <= start && start <= (task.start ?? 0))
    .sort(newestTaskFirst);
  // Earlier work has used up the requests before it. A failed migration counts too: HA retries only a failed start or stop.
  const previousWork = earlierTasks.find(
    (other) => isTaskType(other, ...workTypes) && (hasSucceeded(other) || isTaskType(other, 'migrate')),
  );
  const tasksSince = earlierTasks.filter(({ start = 0, state }) => start > (previousWork?.start ?? 0) && state !== 'failed');
  const request = tasksSince.find((other) => isTaskType(other, requestType));
  if (request !== undefined || !isTaskType(task, 'start')) return request;
  // A guest that can't migrate live is started afterwards, so that start belongs to the migration's request.
  const migration = tasksSince.find((other) => isTaskType(other, 'migrate'));
  return migration && haRequestBehind(migration, tasks);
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
    perNode: MAX_GUEST_TASKS,
  };
  const taskList = await attemptReading(() => readTasks(call, inventory, query));
  const tasks = taskList.data?.tasks ?? [];
  const task = tasks.findLast((other) => haRequestBehind(other, [request, ...tasks])?.upid === request.upid);
  const causes = await readCauses(call, task === undefined ? [] : [task], inventory.guests);
  return withGaps({ task, cause: task && causes.data.get(task.upid) }, taskList, causes);
}
