/**
 * Finds the replication jobs whose guest HA has recovered from a lost node. The jobs' own state doesn't show it: they look as
 * if they had never run.
 */

import { attempt } from '../../api/attempt.ts';
import { NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import type { Recovery } from '../../logs/cluster-log.ts';
import { unique } from '../../util/collections/unique.ts';
import type { Call } from '../api/call.ts';
import { type Inventory, isOnline } from '../inventory/inventory.ts';
import { RECENT_TASK_S } from '../tasks/read-guest-tasks.ts';
import { ALL_TASKS_LIMIT } from '../tasks/read-kept-since.ts';
import { hasSucceeded, newestTaskFirst, readClusterTasks, readTasks, type Task, taskVmid } from '../tasks/read-tasks.ts';
import { isTaskType } from '../tasks/task-types.ts';
import { neverSynced, type Replication, readReplication, readReplicationJobs } from './read-replication.ts';
import { readTakeovers } from './read-takeovers.ts';
import { overwritesNewerData, type ReversedJob } from './replication-status.ts';

/**
 * Reads the recoveries, however old, after which the job to the former node has yet to sync, newest first. Sends nothing unless
 * a job has never synced.
 *
 * Source: GET /nodes/{node}/tasks for the nodes of such a guest's jobs, and one line of a task's log for each fencing.
 */
export async function readUnsyncedRecoveries(
  call: Call,
  inventory: Inventory,
  jobs: readonly Replication[],
): Promise<Reading<readonly Recovery[]>> {
  const unsyncedJobs = jobs.filter(({ state }) => neverSynced(state)).map(({ job }) => job);
  const vmids = new Set(unsyncedJobs.map(({ vmid }) => vmid));
  if (vmids.size === 0) return withGaps([]);
  const nodes = jobs.flatMap(({ job }) => (vmids.has(job.vmid) ? [job.source ?? [], job.target ?? []].flat() : []));
  const tasks = await readTasksOfGuests(call, inventory, vmids, unique(nodes));
  const recoveries = await readTakeovers(call, inventory, tasks.data, 0);
  const isUnsynced = ({ vmid, from }: Recovery): boolean => unsyncedJobs.some((job) => job.vmid === vmid && job.target === from);
  return withGaps(
    recoveries.data.filter((recovery) => isUnsynced(recovery) && !isOutdated(recovery, tasks.data)),
    tasks,
    recoveries,
  );
}

/**
 * Whether the guest has since run on its former node again, or has been deleted. A job without a sync is then a new one.
 *
 * Limit: an old recovery still counts for a new job to the former node, until that job syncs or the guest has run there. It also
 * counts for a job that was left behind when the guest's disks moved to shared storage.
 */
function isOutdated({ vmid, from, time }: Recovery, tasks: readonly Task[]): boolean {
  const laterTasks = tasks.filter((task) => taskVmid(task) === vmid && (task.start ?? 0) > time && hasSucceeded(task));
  return laterTasks.some((task) => isTaskType(task, 'destroy') || (isTaskType(task, 'start') && task.node === from));
}

/** Reads the last week's recoveries of all HA guests, with or without replication. */
export async function readRecentRecoveries(call: Call, inventory: Inventory): Promise<Reading<readonly Recovery[]>> {
  // A recovery restarts its guest.
  const guests = inventory.guests.filter(({ haState, uptime = 0 }) => haState !== undefined && uptime < RECENT_TASK_S);
  const nodes = inventory.nodes.map(({ node }) => node);
  if (guests.length === 0 || nodes.length === 1) return withGaps([]);
  const tasks = await readTasksOfGuests(call, inventory, new Set(guests.map(({ vmid }) => vmid)), nodes);
  const recoveries = await readTakeovers(call, inventory, tasks.data, inventory.readAt - RECENT_TASK_S);
  return withGaps(recoveries.data, tasks, recoveries);
}

/**
 * Reads the guests' tasks on these nodes, newest first. It asks for whole lists, as the history of backups does, so that a
 * health check reads each once. For a node that is offline, the cluster still has its last few tasks.
 */
async function readTasksOfGuests(
  call: Call,
  inventory: Inventory,
  vmids: ReadonlySet<number | undefined>,
  nodes: readonly string[],
): Promise<Reading<readonly Task[]>> {
  const offlineNodes = nodes.filter((node) => !isOnline(inventory.nodes, node));
  const listedNodes = nodes.filter((node) => !offlineNodes.includes(node));
  const [clusterList, ...nodeLists] = await Promise.all([
    offlineNodes.length === 0 ? NOT_ASKED : attempt({}, () => readClusterTasks(call)),
    ...listedNodes.map((node) => readTasks(call, inventory, { node, maxPerNode: ALL_TASKS_LIMIT })),
  ]);
  const tasks = [
    ...nodeLists.flatMap(({ data }) => data.tasks),
    ...(clusterList.data ?? []).filter(({ node }) => offlineNodes.includes(node)),
  ];
  return withGaps(tasks.filter((task) => vmids.has(taskVmid(task))).sort(newestTaskFirst), clusterList, ...nodeLists);
}

/** Gives each job that hasn't synced its guest's recovery, preferably the one from the job's target. */
export function withRecoveries(jobs: readonly Replication[], recoveries: readonly Recovery[] = []): readonly Replication[] {
  return jobs.map((replication) => {
    if (!neverSynced(replication.state)) return replication;
    const ofGuest = recoveries.filter(({ vmid }) => vmid === replication.job.vmid);
    return { ...replication, recovery: ofGuest.find(({ from }) => from === replication.job.target) ?? ofGuest[0] };
  });
}

/**
 * Returns the wanted jobs, with their recoveries.
 *
 * @param jobs must include their guests' other jobs, because a recovery may show only in one of those, or on its node
 */
export async function readWithRecoveries(
  call: Call,
  inventory: Inventory,
  jobs: readonly Replication[],
  isWanted: (replication: Replication) => boolean = () => true,
): Promise<Reading<readonly Replication[]>> {
  const wantedJobs = jobs.filter(isWanted);
  const vmids = new Set(wantedJobs.filter(({ state }) => neverSynced(state)).map(({ job }) => job.vmid));
  const jobsOfGuests = jobs.filter(({ job }) => vmids.has(job.vmid));
  const recoveries = await readUnsyncedRecoveries(call, inventory, jobsOfGuests);
  return withGaps(withRecoveries(wantedJobs, recoveries.data), recoveries);
}

/** Reads the jobs from or to a node that would overwrite newer data. Takes one request for each online source of its jobs. */
export async function readReversedJobs(call: Call, inventory: Inventory, node: string): Promise<Reading<readonly ReversedJob[]>> {
  const { data: configuredJobs = [], ...jobGaps } = await attempt({}, () => readReplicationJobs(call, inventory));
  const sources = configuredJobs.flatMap(({ source = '', target }) => (source === node || target === node ? source : []));
  const onlineSources = unique(sources).filter((source) => isOnline(inventory.nodes, source));
  const readings = await Promise.all(onlineSources.map((source) => readReplication(call, inventory, source)));
  const jobs = readings.flatMap(({ data }) => data.jobs);
  const recovered = await readWithRecoveries(call, inventory, jobs, ({ job }) => job.source === node || job.target === node);
  return withGaps(recovered.data.filter(overwritesNewerData), jobGaps, ...readings, recovered);
}
