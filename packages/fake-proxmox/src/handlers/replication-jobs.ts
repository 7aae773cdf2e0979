/**
 * Works out what has become of the replication jobs, going by where their guests are and which nodes are online. A job whose
 * times aren't given keeps to its schedule unless something here stops it.
 */

import type { ReplicationJob } from '../world/area-types.ts';
import type { DemoWorld } from '../world/types.ts';

export function currentJobs(world: DemoWorld): readonly ReplicationJob[] {
  const jobs = world.areas.replication.jobs.map((job) => followGuest(job, world));
  return jobs.map((job) => (isOnSchedule(job) ? holdUp(job, jobs, world) : job));
}

export function isTargetOnline({ target }: ReplicationJob, { nodes }: DemoWorld): boolean {
  return nodes.some(({ node, online }) => node === target && online);
}

function isOnSchedule({ lastTry, disable, removeJob, pid }: ReplicationJob): boolean {
  return lastTry === undefined && disable === undefined && removeJob === undefined && pid === undefined;
}

/**
 * Returns the job as it is once its guest has turned up on another node without a migration. A job to that node reverses, and
 * each loses its state, which stays on the former node. It then syncs as soon as its target is online, unless it is disabled.
 */
function followGuest(job: ReplicationJob, world: DemoWorld): ReplicationJob {
  const node = world.guests.get(job.guest)?.node ?? job.source;
  if (node === job.source) return job;
  const moved = { ...job, source: node, target: job.target === node ? job.source : job.target };
  const withoutRuns = { ...moved, failCount: 0, error: undefined, pid: undefined, duration: undefined, log: undefined };
  if (job.disable !== undefined) return { ...withoutRuns, lastSync: 0, lastTry: 0 };
  return { ...withoutRuns, lastSync: isTargetOnline(moved, world) ? undefined : 0, lastTry: undefined };
}

/** A job waits while its node runs another. It fails once if its target is offline, and is then not retried. */
function holdUp(job: ReplicationJob, jobs: readonly ReplicationJob[], world: DemoWorld): ReplicationJob {
  const period = job.every * 60;
  const runBegan = jobs.find(({ source, pid }) => source === job.source && pid !== undefined)?.lastTry;
  if (runBegan !== undefined) return { ...job, lastSync: job.lastSync ?? runBegan - period, lastTry: runBegan - period };
  if (isTargetOnline(job, world)) return job;
  const now = Math.floor(world.now / 1000);
  const lastTry = Math.min(now, (world.nodes.find(({ node }) => node === job.target)?.figuresUntil ?? now) + period);
  const error = `command '/usr/bin/ssh root@${job.target} -- pvesr prepare-local-job ${job.id}' failed: exit code 255`;
  const log = [
    'start replication job',
    `(remote_prepare_local_job) ssh: connect to host ${job.target} port 22: No route to host`,
    `end replication job with error: ${error}`,
  ];
  return { ...job, lastSync: job.lastSync ?? lastTry - period, lastTry, failCount: 1, error, log };
}
