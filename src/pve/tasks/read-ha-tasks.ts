/** HA runs its tasks as root, and a request to HA is a task of its own. This tells which are HA's, and what came of a request. */

import { fanOut } from '../../api/fan-out.ts';
import { attemptReading, type Reading, withGaps } from '../../api/reading.ts';
import type { LogLine } from '../../logs/log-excerpt.ts';
import { MINUTE } from '../../util/time/durations.ts';
import type { Call } from '../api/call.ts';
import type { Inventory } from '../inventory/read-inventory.ts';
import { migrationBehind } from './guest-moves.ts';
import { readCauses } from './read-causes.ts';
import { MAX_GUEST_TASKS } from './read-guest-tasks.ts';
import { readTaskLogHead } from './read-task-log.ts';
import { readTasks, type Task, taskVmid } from './read-tasks.ts';
import { type Action, does } from './task-types.ts';

/** HA takes up a request within seconds, unless its workers are busy. */
export const REQUEST_WAITS = 10 * MINUTE;

const CARRIED_OUT_BY: readonly (readonly [request: Action, ...work: Action[]])[] = [
  ['ha-start', 'start'],
  ['ha-stop', 'stop', 'shutdown'],
  ['ha-migrate', 'migrate'],
];

export function canBeOfHa(task: Task): boolean {
  return task.user === 'root@pam' && CARRIED_OUT_BY.some(([, ...work]) => does(task, ...work));
}

export function isLogOfHa([first]: readonly LogLine[]): boolean {
  return first?.text === 'task started by HA resource agent';
}

/**
 * Whether HA ran each of these tasks, by UPID. A task whose log is gone or unread is missing.
 *
 * Source: GET /nodes/{node}/tasks/{upid}/log, one line of each.
 */
export async function readRunByHa(call: Call, tasks: readonly Task[]): Promise<Reading<ReadonlyMap<string, boolean>>> {
  const { results, gaps } = await fanOut(
    call,
    tasks.filter(canBeOfHa),
    ({ node }) => ({ node }),
    ({ node, upid }) => readTaskLogHead(call, node, upid, 1),
  );
  return withGaps(new Map(results.flatMap(({ item, data }) => (data.gone ? [] : [[item.upid, isLogOfHa(data.lines)]]))), gaps);
}

export interface RequestOutcome {
  /** Undefined if no task was seen to follow. */
  readonly task: Task | undefined;
  /** What its log adds to its status. */
  readonly cause: string | undefined;
}

/** Finds the task that carried out a request to HA. It runs on the guest's node, which needn't be the request's. */
export async function readRequestOutcome(
  call: Call,
  inventory: Inventory,
  request: Pick<Task, 'type' | 'id'> & { readonly start: number },
): Promise<Reading<RequestOutcome>> {
  const { start: asked } = request;
  const query = { vmid: taskVmid(request), since: asked, until: asked + REQUEST_WAITS, perNode: MAX_GUEST_TASKS };
  const listed = await attemptReading(() => readTasks(call, inventory, query));
  const tasks = listed.data?.tasks ?? [];
  const [, ...work] = CARRIED_OUT_BY.find(([action]) => does(request, action)) ?? [];
  // What follows a later request is that one's.
  const until = tasks.findLast(({ type, start = 0 }) => type === request.type && start > asked)?.start ?? query.until;
  const isWork = (task: Task): boolean => canBeOfHa(task) && does(task, ...work) && migrationBehind(task, tasks) === undefined;
  const task = tasks.filter(isWork).findLast(({ start = 0 }) => asked <= start && start <= until);
  const causes = await readCauses(call, task === undefined ? [] : [task], inventory.guests);
  return withGaps({ task, cause: task && causes.data.get(task.upid) }, listed, causes);
}
