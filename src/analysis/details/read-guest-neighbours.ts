import { attempt, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Guest, Inventory } from '../../pve/inventory/read-inventory.ts';
import { type Companion, isLoad } from '../../pve/metrics/companions.ts';
import type { Explained } from '../../pve/metrics/explain.ts';
import { readCircumstances } from '../../pve/metrics/read-circumstances.ts';
import { readMetrics } from '../../pve/metrics/read-metrics.ts';
import type { NeedState } from '../../pve/needs/needs.ts';
import { isAtWork } from '../../pve/tasks/read-guest-tasks.ts';
import { parseTasks, type Task } from '../../pve/tasks/read-tasks.ts';
import { does } from '../../pve/tasks/task-types.ts';
import { startsByItself } from '../health/checks/guest-intent.ts';
import type { Dossier } from './read-guest-details.ts';

/**
 * Reads the running tasks of a guest's node that aren't its own, but can hold it up: all of them if the node is in trouble, and the
 * start of all guests if it is still waiting for its turn. Otherwise it sends no request.
 *
 * Source: GET /nodes/{node}/tasks?source=active.
 */
export async function readTasksBeside(
  call: Call,
  guest: Guest,
  { config, tasks }: Dossier,
  needs: readonly NeedState[],
): Promise<Reading<readonly Task[]>> {
  const { node } = guest;
  const isNodeInTrouble = needs.some(({ kind, name, fault }) => kind === 'node' && name === node && fault !== undefined);
  const mayBeWaiting = guest.status === 'stopped' && startsByItself(config, guest);
  if (tasks === undefined || !(isNodeInTrouble || mayBeWaiting)) return withGaps([]);
  const active = await attempt({ node }, async () =>
    parseTasks((await call.get('/nodes/{node}/tasks', { node }, { source: 'active' })).data),
  );
  const others = (active.data ?? []).filter((task) => isAtWork(task) && !tasks.some(({ upid }) => upid === task.upid));
  return withGaps(
    others.filter((task) => isNodeInTrouble || does(task, 'start-all')),
    active,
  );
}

/**
 * Finds the other guests that rose with a load of its node that still goes on. Without one, it sends no request. The inventory
 * can't tell, because it counts disk traffic only since each guest's start.
 */
export async function readBusyNeighbours(
  call: Call,
  inventory: Inventory,
  guest: Guest,
  history: readonly Explained[],
): Promise<Reading<readonly Companion[]>> {
  const load = history.find(({ isOfHost, observation }) => isOfHost && observation.isOngoing && isLoad(observation));
  if (load === undefined) return withGaps([]);
  const { target, observation } = load;
  const day = await attempt({ node: guest.node }, () => readMetrics(call, target, 'day'));
  if (day.data === undefined) return withGaps([], day);
  const read = await readCircumstances(call, inventory, { target, timeframe: 'day', points: day.data }, [observation]);
  const risen = read.data.flatMap(({ guests }) => guests?.risen ?? []);
  return withGaps(
    risen.filter((one) => one.guest.vmid !== guest.vmid),
    read,
  );
}
