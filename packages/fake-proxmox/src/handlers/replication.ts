import { DemoHttpError, type HandlerRequest, type HandlerTable } from '../types.ts';
import type { ReplicationJob, Row } from '../world/area-types.ts';
import { digestOf } from '../world/digests.ts';
import { localOffset } from '../world/nights.ts';
import type { DemoWorld } from '../world/types.ts';
import { directory, forbidden, logPage, missingLog, nodeOf, parameter, requirePrivilege, seconds } from './answers.ts';
import { nextEvents } from './calendar-event.ts';
import { currentJobs, isTargetOnline } from './replication-jobs.ts';

/** How long the API waits for a cluster file system lock. */
const LOCK_WAIT_MS = 9_900;

/** Handlers for the configuration and status of replication jobs. */
export function replicationHandlers(world: DemoWorld): HandlerTable {
  const jobOf = (request: HandlerRequest): ReplicationJob => {
    const id = parameter(request, 'id');
    const found = currentJobs(world).find((job) => job.id === id);
    if (found === undefined) throw new DemoHttpError(500, `no such job '${id}'`);
    return found;
  };
  return {
    '/cluster/replication': (request) =>
      currentJobs(world)
        .filter((job) => request.may(`/vms/${job.guest}`, 'VM.Audit'))
        .map(configured),
    '/cluster/replication/{id}': (request) => {
      const [vmid] = parameter(request, 'id').split('-');
      requirePrivilege(request, `/vms/${vmid}`, 'VM.Audit');
      return { ...configured(jobOf(request)), digest: digestOf(currentJobs(world)) };
    },
    '/nodes/{node}/replication': (request) => {
      const { node } = nodeOf(world, request);
      if (world.quorumLostAt !== undefined)
        throw new DemoHttpError(500, "cfs-lock 'file-replication_cfg' error: no quorum!", undefined, LOCK_WAIT_MS);
      return currentJobs(world)
        .filter((job) => job.source === node && request.may(`/vms/${job.guest}`, 'VM.Audit'))
        .filter((job) => request.query.guest === undefined || String(job.guest) === request.query.guest)
        .map((job) => {
          const row = status(job, request, world);
          // API quirk: the comment is percent-encoded in the job list, but decoded when a single job is requested.
          return typeof row.comment === 'string' ? { ...row, comment: percentEncoded(row.comment) } : row;
        });
    },
    '/nodes/{node}/replication/{id}': directory('name', ['schedule_now', 'log', 'status']),
    '/nodes/{node}/replication/{id}/status': (request) => {
      const job = jobOf(request);
      requirePrivilege(request, `/vms/${job.guest}`, 'VM.Audit');
      return status(job, request, world);
    },
    '/nodes/{node}/replication/{id}/log': (request) => {
      const job = jobOf(request);
      const { node } = nodeOf(world, request);
      if (!request.may(`/vms/${job.guest}`, 'VM.Audit') && !request.may(`/nodes/${node}`, 'Sys.Audit')) throw forbidden();
      if (job.log === undefined) return missingLog();
      const at = (syncTimes(job, request).lastTry || 0) * 1000;
      const stamp = new Date(at).toISOString().slice(0, 19).replace('T', ' ');
      return logPage(
        job.log.map((line) => `${stamp} ${job.id}: ${line}`),
        request,
      );
    },
  };
}

/** Percent-encodes non-ASCII characters, as in the configuration file. */
function percentEncoded(text: string): string {
  return text.replace(/[^\x20-\x7e]+/gu, encodeURIComponent);
}

function configured(job: ReplicationJob): Row {
  const { id, guest, source, target, schedule, rate, comment, disable, removeJob } = job;
  return {
    ...(comment === undefined ? {} : { comment }),
    ...(disable === undefined ? {} : { disable }),
    guest,
    id,
    jobnum: Number(id.split('-')[1]),
    ...(rate === undefined ? {} : { rate }),
    ...(removeJob === undefined ? {} : { remove_job: removeJob }),
    ...(schedule === undefined ? {} : { schedule }),
    source,
    target,
    type: 'local',
  };
}

/** Returns a job's sync times in epoch seconds. Unspecified times are derived from its schedule. */
function syncTimes(job: ReplicationJob, request: HandlerRequest): { lastSync: number; lastTry: number } {
  const now = seconds(request);
  const lastRun = Math.min(now - (now % (job.every * 60)) + 2, now);
  return { lastSync: job.lastSync ?? lastRun, lastTry: job.lastTry ?? lastRun };
}

/** Counts from the last try, so the result lies in the past while a job waits, and in 1970 if there was none. */
function nextSyncOf(job: ReplicationJob, lastTry: number, world: DemoWorld): number {
  if (job.removeJob !== undefined) return 1;
  if (job.failCount === 0) return nextEvents(job.schedule ?? '*/15', lastTry, 1, localOffset)?.[0] ?? 0;
  // A failed job is retried with an increasing delay rather than on its schedule, and only while its target is online.
  return isTargetOnline(job, world) ? lastTry + 60 * (job.failCount <= 3 ? 5 * job.failCount : 30) : 0;
}

function status(job: ReplicationJob, request: HandlerRequest, world: DemoWorld): Row {
  const { lastSync, lastTry } = syncTimes(job, request);
  return {
    ...configured(job),
    ...(job.duration === undefined ? {} : { duration: job.duration }),
    ...(job.error === undefined ? {} : { error: job.error }),
    fail_count: job.failCount,
    last_sync: lastSync,
    last_try: lastTry,
    next_sync: nextSyncOf(job, lastTry, world),
    ...(job.pid === undefined ? {} : { pid: job.pid }),
    vmtype: job.vmtype,
  };
}
