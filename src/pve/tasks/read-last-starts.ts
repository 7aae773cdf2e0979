/** Tells guests that someone stopped from those that are down although the last order was to start them. */

import { fanOut } from '../../api/fan-out.ts';
import { type Reading, truncationGaps, withGaps } from '../../api/reading.ts';
import type { Call } from '../api/call.ts';
import type { Guest, Inventory } from '../inventory/read-inventory.ts';
import { readCauses } from './read-causes.ts';
import { readTasks, type Task } from './read-tasks.ts';
import { does, stopsGuest } from './task-types.ts';

/** Maximum number of guests looked up in one call. Each costs up to two requests. */
export const MAX_STOPPED = 8;
const MAX_TASKS = 50;

export interface LastStart {
  readonly guest: Guest;
  readonly task: Task;
  /** Why the start failed. Undefined if it succeeded. */
  readonly why: string | undefined;
}

/**
 * Returns a guest's last start, unless it is still under way or a later task may have stopped the guest.
 *
 * @param tasks the guest's tasks, newest first
 */
export function standingStart({ lock }: Pick<Guest, 'lock'>, tasks: readonly Task[]): Task | undefined {
  const last = tasks.find((task) => does(task, 'start', 'create') || (stopsGuest(task) && !does(task, 'reboot')));
  if (last === undefined || !does(last, 'start') || last.state === 'running') return undefined;
  // A backup in stop mode shuts a container down without a task.
  return lock === 'backup' && last.state !== 'failed' ? undefined : last;
}

/**
 * Finds the stopped guests whose last order was to start.
 *
 * Source: GET /nodes/{node}/tasks?vmid=, and GET /nodes/{node}/tasks/{upid}/log for starts that failed.
 */
export async function readLastStarts(
  call: Call,
  inventory: Inventory,
  stopped: readonly Guest[],
): Promise<Reading<readonly LastStart[]>> {
  const out = await fanOut(
    call,
    stopped.slice(0, MAX_STOPPED),
    ({ node, vmid }) => ({ node, vmid }),
    ({ node, vmid }) => readTasks(call, inventory, { node, vmid, perNode: MAX_TASKS }),
  );
  const starts = out.results.flatMap(({ item: guest, data: { data } }) => {
    const task = standingStart(guest, data.tasks);
    return task === undefined ? [] : [{ guest, task }];
  });
  const tasks = starts.map(({ task }) => task).filter(({ state }) => state === 'failed');
  const causes = await readCauses(call, tasks, inventory.guests);
  return withGaps(
    starts.map(({ guest, task }) => ({
      guest,
      task,
      why: task.state === 'failed' ? (causes.data.get(task.upid) ?? task.status) : undefined,
    })),
    out.gaps,
    ...out.results.map(({ data }) => data),
    causes,
    truncationGaps(stopped.length > MAX_STOPPED, `tasks were read for ${MAX_STOPPED} of ${stopped.length} stopped guests`),
  );
}
