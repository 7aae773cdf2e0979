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
 * Monday's run becomes the job's `last` run, and its disk has been absent `since` that run ended. After 35 days, the sync is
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
  const isDiskAway = hasMissedRun || needsUnpluggedDisk(listedJob, server);
  if (!isDiskAway) return complete({ job: listedJob, absence: undefined });

  // The listed run is the last with the disk, unless it failed for lack of the disk or the job is a garbage collection.
  const mustSearchTasks = hasMissedRun || listedJob.kind === 'gc';
  const listedRuns = listedJob.last === undefined ? [] : [listedJob.last];
  const runs = mustSearchTasks ? await readRunsUntil(server.call, listedJob, hasFoundDisk) : complete(listedRuns);
  const runWithDisk = runs.data.find(hasFoundDisk);
  // If no run with the disk is found, the listed run is kept if it failed with "datastore 'usb' is not mounted" or the like.
  // Any other is dropped: a garbage collection's may be an old failure from last week's tasks, with a good run after it.
  const fallbackRun = hasMissedRun ? listedJob.last : undefined;
  const last = runWithDisk ?? fallbackRun;
  const job = { ...listedJob, last };

  const oldestAttempt = runs.data.at(-1) ?? last;
  const absence = { hasMissedRun, since: runWithDisk?.end ?? oldestAttempt?.start };
  const overdue = isOverdue(job, absence, survey.now) ? { hasOtherSync: await readHasOtherSync(survey, listedJob) } : undefined;
  return withGaps({ job, absence: { ...absence, overdue } }, runs);
}

function hasFoundDisk(run: LastRun): boolean {
  return !foundNoDisk(run);
}

/** Whether one of the datastores that the job uses on this server is unplugged now. */
function needsUnpluggedDisk(job: Job, { stores }: ServerSurvey): boolean {
  const localPlaces = job.kind === 'sync' ? [job.source, job.target].filter(({ remote }) => remote === undefined) : [job];
  return stores.some(
    ({ datastore, state }) => state === 'unplugged' && localPlaces.some((place) => place.datastore === datastore),
  );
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
  const otherRoutes =
    ownRoute === undefined ? [] : routes.filter((route) => route !== ownRoute && includesSourceOf(route, ownRoute));
  const runsByJob = await Promise.all(
    otherRoutes.map(async ({ server, job: other }): Promise<readonly LastRun[]> => {
      const call = servers.get(server)?.call;
      if (call === undefined || other.last === undefined) return [];
      return hasSucceeded(other.last) ? [other.last] : (await readRunsUntil(call, other, hasSucceeded)).data;
    }),
  );
  return runsByJob.flat().some((run) => hasSucceeded(run) && now - (run.end ?? 0) <= MAX_ABSENCE_S);
}

/** Whether a sync job copies the namespace that `other` does, or one above it that includes it. */
function includesSourceOf(route: CopyRoute, other: CopyRoute): boolean {
  return haveSameSourceHost(route, other) && covers({ ...route.source, maxDepth: route.job.maxDepth }, other.source);
}

function haveSameSourceHost(route: CopyRoute, other: CopyRoute): boolean {
  const isSourceConfigured = route.source.server !== undefined;
  if (isSourceConfigured) return route.source.server === other.source.server;
  // Any other source is known only by its name as a remote, which is valid just on the server that runs the job.
  return route.server === other.server && route.source.remote === other.source.remote;
}

/** Reads a job's runs, newest first, far enough back to include one that `isWanted`, if there is any. */
async function readRunsUntil(
  call: ServerCall,
  job: Job,
  isWanted: (run: LastRun) => boolean,
): Promise<Reading<readonly LastRun[]>> {
  // The job's tasks are recognised by their type and id, which its last run shows.
  const sampleTask = job.kind === 'gc' ? { type: 'garbage_collection', id: job.id } : parseUpid(job.last?.upid);
  if (sampleTask === undefined) return complete([]);
  const filter = { store: job.datastore, typefilter: sampleTask.type };
  // A task's id ends with its job's, such as `-:main:usb::to-usb`. That of a prune or a garbage collection names only the
  // datastore and namespace, so it must equal the sample's.
  const hasJobsId = (id: string): boolean => id === sampleTask.id || id.endsWith(`:${job.id}`);
  const isRunOfJob = ({ type, id }: Task): boolean => type === sampleTask.type && hasJobsId(id);
  const isWantedRun = (task: Task): boolean => isRunOfJob(task) && isWanted(task);
  const { data: tasks = [], ...gaps } = await attemptReading(async () => {
    const newest = await readTasks(call, filter, TASK_LIMITS.first);
    const mayBeFurtherBack = newest.data.length >= TASK_LIMITS.first && !newest.data.some(isWantedRun);
    return mayBeFurtherBack ? readTasks(call, filter, TASK_LIMITS.most) : newest;
  });
  // Once the wanted run is found, it doesn't matter that other tasks were cut off or hidden.
  return withGaps(tasks.filter(isRunOfJob), tasks.some(isWantedRun) ? NO_GAPS : gaps);
}
