import { attemptReading } from '../../api/attempt.ts';
import { capGaps } from '../../api/make-gaps.ts';
import { coverageOf, NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { type Inventory, isOnline } from '../../pve/inventory/inventory.ts';
import { readTasks } from '../../pve/tasks/read-tasks.ts';
import { HOUR } from '../../util/time/durations.ts';
import { momentsOf, type TasksAt } from './explain.ts';
import type { Observation } from './observe.ts';

const MAX_TASKS = 1_000;

/**
 * Reads a node's tasks around some observations in its metrics, in one request. Sends none if they have no time, or the node
 * is offline.
 *
 * @param lookbackSeconds how far before the first observation to begin
 */
export async function readTasksAt(
  call: Call,
  inventory: Inventory,
  node: string,
  observations: readonly Observation[],
  lookbackSeconds = HOUR,
): Promise<Reading<TasksAt | undefined>> {
  // Metrics are exact only to one interval, so each event may have begun that much earlier.
  const moments = observations.flatMap((observation) =>
    momentsOf(observation).map(({ from, to }) => ({ from: from - observation.interval, to })),
  );
  if (moments.length === 0 || !isOnline(inventory.nodes, node)) return NOT_ASKED;
  const firstMoment = Math.min(...moments.map(({ from }) => from));
  const since = firstMoment - lookbackSeconds;
  const until = Math.max(...moments.map(({ to }) => to)) + HOUR;
  const query = { node, since, until, completeSince: firstMoment, maxPerNode: MAX_TASKS };
  const { data, ...gaps } = await attemptReading(() => readTasks(call, inventory, query));
  const didNodeAnswer = data !== undefined && data.answered > 0;
  if (!didNodeAnswer) return withGaps(undefined, gaps);

  const oldestStart = data.tasks.at(-1)?.start ?? Number.POSITIVE_INFINITY;
  // A list that was cut reaches back to its oldest task, and a whole one as far as the node keeps tasks.
  const listedSince = data.mayHaveOlder ? oldestStart : (data.keptSince.get(node) ?? 0);
  const limitGaps = capGaps(
    data.mayHaveOlder && oldestStart > firstMoment,
    'older tasks',
    `only the newest ${MAX_TASKS} tasks of ${node} were read`,
  );
  const seesAllTasks = gaps.hidden.length === 0 && gaps.problems.length === 0 && coverageOf(gaps) !== 'unknown';
  // If any task may be hidden, there is no time since which the list is complete.
  const completeSince = seesAllTasks ? listedSince : Number.POSITIVE_INFINITY;
  return withGaps({ tasks: data.tasks, completeSince }, gaps, limitGaps);
}
