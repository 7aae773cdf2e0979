/**
 * Finds out how a backup server's job did before its removable disk was unplugged.
 *
 * The server doesn't say. A sync goes on failing without the disk, which replaces its last result, and the status of a garbage
 * collection can't be read at all. So this file searches the list of tasks. Take a daily sync to the datastore `usb`:
 *
 *     Wednesday   datastore 'usb' is not mounted
 *     Tuesday     datastore 'usb' is not mounted
 *     Monday      OK
 *
 * Monday's run becomes the job's `last`, and its disk has been absent `since` that run ended. After 35 days, the sync is
 * `overdue`.
 *
 * The *survey* holds all servers' jobs and datastores. Its `routes` are the sync jobs, each with its source and target.
 */

import { attemptReading } from '../../api/attempt.ts';
import { complete, NO_GAPS, type Reading, withGaps } from '../../api/reading.ts';
import type { ServerCall } from '../../pbs/api/call.ts';
import { parseUpid } from '../../pbs/api/upid.ts';
import { covers } from '../../pbs/datastores/place.ts';
import { foundNoDisk, type Job, type LastRun } from '../../pbs/jobs/job.ts';
import { hasSucceeded, readTasks, type Task } from '../../pbs/tasks/read-tasks.ts';
import { DAY } from '../../util/time/durations.ts';
import { allowedAge } from '../../util/time/schedule.ts';
import type { CopyRoute } from './copy-routes.ts';
import type { ServerSurvey, Survey } from './read-survey.ts';

/** How long a sync can go without its disk, in seconds. It allows for a disk that is plugged in once a month. */
const MAX_ABSENCE_S = 35 * DAY;
/** How many tasks are listed at first, and then if those aren't enough. 12,000 cover 35 days of runs every five minutes. */
const TASK_LIMITS = { first: 200, most: 12_000 };

export interface DiskAbsence {
  /** Whether the job's last attempt failed for lack of the disk. */
  readonly hasMissedRun: boolean;
  /** When the job last had its disk or, if no run with it is known, its oldest known attempt. In seconds since the epoch. */
  readonly since: number | undefined;
  /** Set if the job is a sync that has gone without its disk for too long. */
  readonly overdue?: {
    /** Whether another sync of the same source has succeeded lately, as when disks are rotated. */
    readonly hasOtherSync: boolean;
  };
}

interface JobWithDisk<J extends Job> {
  /** Its `last` is the newest run that found the disk, if one is known. */
  readonly job: J;
  readonly absence: DiskAbsence | undefined;
}

/**
 * Returns the job with its last run that found the disk, and says since when the disk is away. Sends no request unless the job's
 * disk is away, or was at its last attempt.
 *
 * Source: GET /nodes/localhost/tasks, which reads the server's list of tasks, and opens no datastore.
 */
export async function readRunsWithDisk<J extends Job>(
  survey: Survey,
  server: ServerSurvey,
  listedJob: J,
): Promise<Reading<JobWithDisk<J>>> {
  const hasMissedRun = foundNoDisk(listedJob.last);
  if (!hasMissedRun && !needsUnpluggedDisk(listedJob, server)) return complete({ job: listedJob, absence: undefined });
  const listedRuns = listedJob.last === undefined ? [] : [listedJob.last];
  const needsTasks = hasMissedRun || listedJob.kind === 'gc';
  const runs = needsTasks ? await readRunsUntil(server.call, listedJob, hasFoundDisk) : complete(listedRuns);
  const runWithDisk = runs.data.find(hasFoundDisk);
  // If no run with the disk is known, keep the listed run only if it failed for lack of the disk. A failed garbage collection
  // that is known only from last week's problems may have been followed by a good one.
  const last = runWithDisk ?? (hasMissedRun ? listedJob.last : undefined);
  const job = { ...listedJob, last };
  const oldestAttempt = runs.data.at(-1) ?? last;
  const absence = { hasMissedRun, since: runWithDisk?.end ?? oldestAttempt?.start };
  const overdue = isOverdue(job, absence, survey.now) ? { hasOtherSync: await readHasOtherSync(survey, listedJob) } : undefined;
  return withGaps({ job, absence: { ...absence, overdue } }, runs);
}

function hasFoundDisk(run: LastRun): boolean {
  return !foundNoDisk(run);
}

function needsUnpluggedDisk(job: Job, { stores }: ServerSurvey): boolean {
  const places = job.kind === 'sync' ? [job.source, job.target].filter(({ remote }) => remote === undefined) : [job];
  return stores.some(({ datastore, state }) => state === 'unplugged' && places.some((place) => place.datastore === datastore));
}

function isOverdue(job: Job, { hasMissedRun, since }: DiskAbsence, now: number): boolean {
  if (job.kind !== 'sync' || since === undefined) return false;
  // A quarterly sync needs no disk until it is due, so the job must have tried to run, or be past its schedule.
  const hasBeenDue = hasMissedRun || now - since > allowedAge(job);
  return hasBeenDue && now - since > MAX_ABSENCE_S;
}

/**
 * Reads whether another sync, on any configured server, has copied the job's source in the last 35 days. A list of tasks that
 * can't be read is ignored here, because its own server reports that already.
 */
async function readHasOtherSync({ routes, servers, now }: Survey, job: Job): Promise<boolean> {
  const ownRoute = routes.find((route) => route.job === job);
  const otherRoutes = routes.filter((route) => ownRoute !== undefined && route !== ownRoute && includesSourceOf(route, ownRoute));
  const runsByJob = await Promise.all(
    otherRoutes.map(async ({ server, job: other }): Promise<readonly LastRun[]> => {
      const call = servers.get(server)?.call;
      if (call === undefined || other.last === undefined) return [];
      return hasSucceeded(other.last) ? [other.last] : (await readRunsUntil(call, other, hasSucceeded)).data;
    }),
  );
  return runsByJob.flat().some((run) => hasSucceeded(run) && now - (run.end ?? 0) <= MAX_ABSENCE_S);
}

/** Whether a route copies the place that another does, or a place above it. */
function includesSourceOf({ source, job, server }: CopyRoute, other: CopyRoute): boolean {
  // A remote that isn't configured has only the name that the job's own server gives it.
  const isSameRemote = server === other.server && source.remote === other.source.remote;
  const isSameHost = source.server === undefined ? isSameRemote : source.server === other.source.server;
  return isSameHost && covers({ ...source, maxDepth: job.maxDepth }, other.source);
}

/** Reads a job's runs, newest first, far enough back to include one that `isWanted`, if there is any. */
async function readRunsUntil(
  call: ServerCall,
  job: Job,
  isWanted: (run: LastRun) => boolean,
): Promise<Reading<readonly LastRun[]>> {
  // The job's tasks are recognised by their type and id, which its last run shows.
  const knownTask = job.kind === 'gc' ? { type: 'garbage_collection', id: job.id } : parseUpid(job.last?.upid);
  if (knownTask === undefined) return complete([]);
  const filter = { store: job.datastore, typefilter: knownTask.type };
  // A task's id ends with its job's, such as `-:main:usb::to-usb`. That of a prune or a garbage collection is only its place.
  const hasJobsId = (id: string): boolean => id === knownTask.id || id.endsWith(`:${job.id}`);
  const isRun = ({ type, id }: Task): boolean => type === knownTask.type && hasJobsId(id);
  const isWantedRun = (task: Task): boolean => isRun(task) && isWanted(task);
  const { data: tasks = [], ...gaps } = await attemptReading(async () => {
    const newest = await readTasks(call, filter, TASK_LIMITS.first);
    const mayLackRun = newest.data.length >= TASK_LIMITS.first && !newest.data.some(isWantedRun);
    return mayLackRun ? readTasks(call, filter, TASK_LIMITS.most) : newest;
  });
  // Once the wanted run is found, it doesn't matter that other tasks were cut off or hidden.
  return withGaps(tasks.filter(isRun), tasks.some(isWantedRun) ? NO_GAPS : gaps);
}
