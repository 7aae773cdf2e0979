import { eachOnItsNode } from '../../api/fan-out.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { allowedAge } from '../../util/time/schedule.ts';
import type { Call } from '../api/call.ts';
import type { Inventory } from '../inventory/read-inventory.ts';
import { readTaskLogPage } from '../tasks/read-task-log.ts';
import { readTasks } from '../tasks/read-tasks.ts';
import { latestPerTimeOfDay } from '../tasks/streaks.ts';
import { isScheduled, jobOfRun } from './read-failed-runs.ts';
import { type BackupJob, targetsOf } from './read-jobs.ts';

const PER_NODE = 100;

/**
 * Finds the ids of the jobs whose storage is away from a node, but whose last run was on time and succeeded: a disk or a server that
 * is only there for its job. Sends no request while every job's storage is available.
 *
 * Source: GET /nodes/{node}/tasks?typefilter=vzdump, and GET /nodes/{node}/tasks/{upid}/log for the newest runs.
 *
 * @param logs maximum number of logs to read
 */
export async function readWorkingJobs(
  call: Call,
  inventory: Inventory,
  jobs: readonly BackupJob[],
  logs: number,
): Promise<Reading<ReadonlySet<string>>> {
  const isAway = (storage: string) => {
    const states = inventory.storages.filter((row) => row.storage === storage).map(({ status }) => status);
    return states.includes('inactive') || !states.includes('available');
  };
  const enabled = jobs.filter((job) => job.enabled);
  const wanted = enabled.filter((job) => targetsOf(job).some(isAway));
  if (wanted.length === 0) return withGaps(new Set());
  const now = call.now() / 1000;
  const since = now - Math.max(...wanted.map(allowedAge));
  const { data, ...gaps } = await readTasks(call, inventory, { type: 'vzdump', since, perNode: PER_NODE });
  const scheduled = data.tasks.filter(isScheduled);
  // A weekly run would otherwise be crowded out by the nightly ones since.
  const distinct = [...groupBy(scheduled, ({ node }) => node).values()].flatMap(latestPerTimeOfDay);
  const chosen = new Set([...new Set([...distinct, ...scheduled])].slice(0, logs));
  const out = await eachOnItsNode(
    call,
    scheduled.filter((task) => chosen.has(task)),
    async (_, task) => jobOfRun(task, (await readTaskLogPage(call, task.node, task.upid)).lines, enabled),
  );
  const working = wanted.filter((job) => {
    const runs = out.results.flatMap(({ item, data: ran }) => (ran === job ? [item] : []));
    const lastPerNode = runs.filter((run) => run === runs.find(({ node }) => node === run.node));
    const isOnTime = now - (runs[0]?.start ?? 0) <= allowedAge(job);
    return isOnTime && lastPerNode.every(({ state }) => state === 'ok' || state === 'warning');
  });
  return withGaps(new Set(working.map(({ id }) => id)), gaps, out.gaps);
}
