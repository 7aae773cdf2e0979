import { compareNatural } from '../../answer/sort-key.ts';
import { attempt } from '../../api/attempt.ts';
import { capGaps, hiddenGaps } from '../../api/make-gaps.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { DAY } from '../../util/time/durations.ts';
import type { Call } from '../api/call.ts';
import { type Inventory, isOnline } from '../inventory/inventory.ts';
import { CLUSTER_LIST_TASKS_PER_NODE } from './read-kept-since.ts';
import {
  LONG_TASK_S,
  newestTaskFirst,
  readClusterTasks,
  readTasks,
  type Task,
  type TaskState,
  wasActiveAfter,
  withLiveStates,
} from './read-tasks.ts';

/** Maximum number of tasks to read from each busy node: one with more recent tasks than the cluster's list holds. */
const MAX_TASKS_PER_NODE = 500;
/** Task states that count as a problem. */
const PROBLEM_STATES: readonly TaskState[] = ['failed', 'warning', 'unknown'];

/** Running tasks and recent problems, newest first. */
export interface LastDayTasks {
  readonly running: readonly Task[];
  /** Tasks that ended with a problem in the last 24 hours. */
  readonly problemTasks: readonly Task[];
  /** The newest tasks of each node that have ended, in any state. */
  readonly latest: readonly Task[];
  /** The nodes for which `problemTasks` may be incomplete. */
  readonly cut: readonly string[];
}

/**
 * Reads the running tasks and any problems from the last 24 hours. The cluster task list holds the newest 25 tasks per node, so a
 * node is queried directly only if those don't go back far enough.
 *
 * Source: GET /cluster/tasks (empty without Sys.Audit on /), and GET /nodes/{node}/tasks for busy nodes.
 *
 * @param node limits the problems to this node
 */
export async function readLastDayTasks(
  call: Call,
  inventory: Inventory,
  node?: string,
): Promise<Reading<LastDayTasks | undefined>> {
  const [clusterTasks, hasSysAudit] = await Promise.all([
    attempt({}, () => readClusterTasks(call)),
    attempt({}, () => call.rights.has('Sys.Audit', '/')),
  ]);
  if (hasSysAudit.data === false) {
    const hidden = [{ what: 'tasks', privilege: 'Sys.Audit', path: '/' }];
    return withGaps(undefined, clusterTasks, hiddenGaps(hidden));
  }
  if (clusterTasks.data === undefined) return withGaps(undefined, clusterTasks, hasSysAudit);
  const since = call.now() / 1000 - DAY;
  // Skip offline nodes, whose entries in the task list may be out of date.
  const onlineTasks = clusterTasks.data.filter((task) => isOnline(inventory.nodes, task.node));
  const isInScope = (task: Task): boolean => node === undefined || task.node === node;
  const tasksInScope = await withLiveStates(call, onlineTasks.filter(isInScope));
  const running = [...tasksInScope, ...onlineTasks.filter((task) => !isInScope(task))].filter((task) => task.state === 'running');
  const latest = tasksInScope.filter((task) => task.state !== 'running');
  const problems = await readProblemTasks(call, inventory, tasksInScope, since);
  const { problemTasks, cut } = problems.data;
  return withGaps(
    { running: running.sort(newestTaskFirst), problemTasks, latest: latest.sort(newestTaskFirst), cut },
    hasSysAudit,
    problems,
  );
}

/** Takes the problems from the cluster's list, and completes them from the busy nodes' own lists. */
async function readProblemTasks(
  call: Call,
  inventory: Inventory,
  clusterTasks: readonly Task[],
  since: number,
): Promise<Reading<Pick<LastDayTasks, 'problemTasks' | 'cut'>>> {
  const nodeLists = await Promise.all(
    findBusyNodes(clusterTasks, since).map(async (node) => {
      const reading = await readTasks(call, inventory, { node, since, states: PROBLEM_STATES, maxPerNode: MAX_TASKS_PER_NODE });
      return { node, reading, isComplete: reading.data.answered > 0 && !reading.data.mayHaveOlder };
    }),
  );
  const fromNodes = nodeLists.flatMap(({ reading }) => reading.data.tasks);
  const upidsFromNodes = new Set(fromNodes.map(({ upid }) => upid));
  const isRecentProblem = (task: Task): boolean => PROBLEM_STATES.includes(task.state) && wasActiveAfter(task, since);
  const onlyFromCluster = clusterTasks.filter((task) => isRecentProblem(task) && !upidsFromNodes.has(task.upid));
  const cut = nodeLists.filter(({ isComplete }) => !isComplete).map(({ node }) => node);
  return withGaps(
    { problemTasks: [...onlyFromCluster, ...fromNodes].sort(newestTaskFirst), cut },
    ...nodeLists.map(({ reading }) => reading),
    capGaps(cut.length > 0, 'older tasks', `only the newest tasks of ${cut.join(', ')} were read`),
  );
}

/**
 * Returns the nodes whose part of the cluster's list is full, and doesn't go back far enough. It must reach well before
 * `since`, because a long task can have started days before it failed.
 */
function findBusyNodes(tasks: readonly Task[], since: number): readonly string[] {
  const isRecent = ({ state, start = 0 }: Task): boolean => state === 'running' || start > since - LONG_TASK_S;
  const lists = [...groupBy(tasks, ({ node }) => node).values()];
  const busyLists = lists.filter((list) => list.length >= CLUSTER_LIST_TASKS_PER_NODE && list.every(isRecent));
  return busyLists.map(([{ node }]) => node).sort(compareNatural);
}
