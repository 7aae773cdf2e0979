import { attemptReading, NOT_ASKED, type Reading, truncationGaps, withGaps } from '../../api/reading.ts';
import { DAY, HOUR } from '../../time/durations.ts';
import type { Call } from '../api/call.ts';
import { type Inventory, isOnline } from '../inventory/read-inventory.ts';
import { readTasks } from '../tasks/read-tasks.ts';
import { momentsOf, type TasksAt } from './explain.ts';
import type { Observation } from './observe.ts';

const MAX_TASKS = 1_000;
/** A node drops its older tasks, so further back than this, an empty list proves nothing. */
const KEPT = 14 * DAY;

/**
 * Reads a node's tasks around some observations, in one request. Sends none if they have no time, or the node is offline.
 *
 * @param before how many seconds of earlier tasks to include
 */
export async function readTasksAt(
  call: Call,
  inventory: Inventory,
  node: string,
  observations: readonly Observation[],
  before = HOUR,
): Promise<Reading<TasksAt | undefined>> {
  const moments = observations.flatMap((one) => momentsOf(one).map(({ from, to }) => ({ from: from - one.interval, to })));
  if (moments.length === 0 || !isOnline(inventory.nodes, node)) return NOT_ASKED;
  const first = Math.min(...moments.map(({ from }) => from));
  const since = first - before;
  const until = Math.max(...moments.map(({ to }) => to)) + HOUR;
  const { data, ...gaps } = await attemptReading(() => readTasks(call, inventory, { node, since, until, perNode: MAX_TASKS }));
  if (data === undefined || data.answered === 0) return withGaps(undefined, gaps);
  const oldest = data.tasks.at(-1)?.start ?? Number.POSITIVE_INFINITY;
  const listedSince = data.more ? oldest : Math.min(oldest, call.now() / 1000 - KEPT);
  const cut = truncationGaps(data.more && oldest > first, `only the newest ${MAX_TASKS} tasks of ${node} were read`);
  const completeSince = gaps.coverage === 'complete' ? listedSince : Number.POSITIVE_INFINITY;
  return withGaps({ tasks: data.tasks, completeSince }, gaps, cut);
}
