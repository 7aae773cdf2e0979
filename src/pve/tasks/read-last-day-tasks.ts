import { attempt, capGaps, hiddenGaps, type Reading, withGaps } from '../../api/reading.ts';
import { DAY } from '../../util/time/durations.ts';
import type { Call } from '../api/call.ts';
import { type Inventory, isOnline } from '../inventory/read-inventory.ts';
import { IN_CLUSTER_LIST } from './read-kept-since.ts';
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

/** Maximum number of tasks to read from each busy node. */
const PER_NODE = 500;
/** Task states that count as a problem. */
const PROBLEM_STATES: readonly TaskState[] = ['failed', 'warning', 'unknown'];

/** Running tasks and recent problems, newest first. */
export interface LastDayTasks {
  readonly running: readonly Task[];
  /** Tasks that ended with a problem in the last 24 hours. */
  readonly problemTasks: readonly Task[];
  /** The newest tasks of each node that have ended, in any state. */
  readonly latest: readonly Task[];
  /** Nodes whose list of problem tasks (`trouble`) may be incomplete. */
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
  const [all, audited] = await Promise.all([
    attempt({}, () => readClusterTasks(call)),
    attempt({}, () => call.rights.has('Sys.Audit', '/')),
  ]);
  if (audited.data === false) {
    const hidden = [{ what: 'tasks', privilege: 'Sys.Audit', path: '/' }];
    return withGaps(undefined, all, hiddenGaps(hidden));
  }
  if (all.data === undefined) return withGaps(undefined, all, audited);
  const since = call.now() / 1000 - DAY;
  // Skip offline nodes, whose entries in the task list may be out of date.
  const listed = all.data.filter((task) => isOnline(inventory.nodes, task.node));
  const isInScope = (task: Task): boolean => node === undefined || task.node === node;
  const recent = await withLiveStates(call, listed.filter(isInScope));
  const running = [...recent, ...listed.filter((task) => !isInScope(task))].filter((task) => task.state === 'running');
  const busy = busyNodes(recent, since);
  const archives = await Promise.all(
    busy.map(async (name) => ({
      name,
      ...(await readTasks(call, inventory, { node: name, since, states: PROBLEM_STATES, perNode: PER_NODE })),
    })),
  );
  const whole = archives.filter(({ data }) => data.answered > 0);
  const archived = whole.flatMap(({ data }) => data.tasks);
  const known = new Set(archived.map(({ upid }) => upid));
  const problemTasks = [
    ...recent.filter((task) => PROBLEM_STATES.includes(task.state) && wasActiveAfter(task, since) && !known.has(task.upid)),
    ...archived,
  ];
  const latest = recent.filter((task) => task.state !== 'running');
  const cut = busy.filter((name) => !whole.some((archive) => archive.name === name && !archive.data.more));
  return withGaps(
    {
      running: running.sort(newestTaskFirst),
      problemTasks: problemTasks.sort(newestTaskFirst),
      latest: latest.sort(newestTaskFirst),
      cut,
    },
    audited,
    ...archives,
    capGaps(cut.length > 0, 'older tasks', `only the newest tasks of ${cut.join(', ')} were read`),
  );
}

/** Returns the nodes whose entries in the cluster task list don't go back far enough. */
function busyNodes(recent: readonly Task[], since: number): readonly string[] {
  return [...new Set(recent.map((task) => task.node))].sort().filter((node) => {
    const own = recent.filter((task) => task.node === node);
    return (
      own.length >= IN_CLUSTER_LIST && own.every(({ state, start = 0 }) => state === 'running' || start > since - LONG_TASK_S)
    );
  });
}
