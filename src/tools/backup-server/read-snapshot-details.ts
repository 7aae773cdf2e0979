/** What a list of snapshots adds from other requests: retention and the backup's duration. */

import { ApiError } from '../../api/errors.ts';
import { complete, type Reading, withGaps } from '../../api/reading.ts';
import { type GroupVerdict, SAME_RUN_SECONDS } from '../../models/backup-server/group-verdict.ts';
import type { ServerSurvey, Survey } from '../../models/backup-server/read-survey.ts';
import { type Retention, simulatePrune } from '../../models/backup-server/retention.ts';
import { onServer } from '../../pbs/api/call.ts';
import { readZone } from '../../pbs/host/read-host.ts';
import { isScheduledFor } from '../../pbs/jobs/job.ts';
import { groupName } from '../../pbs/snapshots/read-groups.ts';
import type { Snapshot } from '../../pbs/snapshots/read-snapshots.ts';
import { datastoreOf, groupOf, hasSucceeded, readTasks } from '../../pbs/tasks/read-tasks.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { localMinute } from '../../util/time/zone.ts';

export interface SnapshotDetails {
  readonly retention: ReadonlyMap<Snapshot, Retention>;
  /** In seconds. */
  readonly durations: ReadonlyMap<Snapshot, number>;
}

/** The server can't filter tasks by group, so this many backup tasks are searched. */
const MAX_TASKS = 5_000;

export async function readSnapshotDetails(
  survey: Survey,
  verdicts: readonly GroupVerdict[],
  withDurations: boolean,
): Promise<Reading<SnapshotDetails>> {
  const byServer = groupBy(verdicts, ({ group }) => group.server);
  const readOnEachServer = <T>(
    read: (server: ServerSurvey, serverVerdicts: readonly GroupVerdict[]) => Promise<Reading<readonly T[]>>,
  ) =>
    Promise.all(
      [...survey.servers.values()].map((server) => onServer(server.call, () => read(server, byServer.get(server.server) ?? []))),
    );
  const [outcomes, durations] = await Promise.all([
    readOnEachServer(readRetention),
    withDurations ? readOnEachServer(readDurations) : [],
  ]);
  const details = {
    retention: new Map(outcomes.flatMap(({ data = [] }) => data)),
    durations: new Map(durations.flatMap(({ data = [] }) => data)),
  };
  return withGaps(details, ...outcomes, ...durations);
}

/** Works out for each snapshot which rule of the scheduled prune jobs keeps it, or that the next run removes it. */
async function readRetention(
  { call, pruneJobs = [] }: ServerSurvey,
  verdicts: readonly GroupVerdict[],
): Promise<Reading<readonly (readonly [Snapshot, Retention])[]>> {
  const jobsWithSnapshots = verdicts.flatMap(({ group, snapshots = [] }) =>
    pruneJobs.filter((job) => isScheduledFor(job, group)).map((job) => ({ job, snapshots })),
  );
  if (jobsWithSnapshots.length === 0) return complete([]);
  const zone = await readZone(call);
  if (zone === undefined) throw new ApiError('malformed-answer', "Its time zone is unknown, so retention can't be worked out.");
  const localTime = (time: number): string => localMinute(time, zone);
  const outcomes = jobsWithSnapshots.flatMap(({ job, snapshots }) => [...simulatePrune(job, snapshots, localTime)]);
  // Repeat the removals at the end, where they win in the caller's map: one job that removes a snapshot is enough.
  return complete([...outcomes, ...outcomes.filter(([, outcome]) => outcome === 'removed')]);
}

/** Matches each snapshot to the backup task that began at its time, and returns how long that took. */
async function readDurations(
  { call }: ServerSurvey,
  verdicts: readonly GroupVerdict[],
): Promise<Reading<readonly (readonly [Snapshot, number])[]>> {
  if (verdicts.length === 0) return complete([]);
  const { data, ...gaps } = await readTasks(call, { typefilter: 'backup' }, MAX_TASKS);
  const tasks = groupBy(
    data.filter((task) => task.type === 'backup' && hasSucceeded(task)),
    (task) => `${datastoreOf(task)} ${groupOf(task)} ${task.user}`,
  );
  const durations = verdicts.flatMap(({ group, snapshots = [] }) =>
    snapshots.flatMap((snapshot) => {
      const groupTasks = tasks.get(`${group.datastore} ${groupName(group)} ${group.owner}`) ?? [];
      // A task names no namespace, so if two match, it is unknown which of them made this snapshot.
      const [task, secondMatch] = groupTasks.filter(({ start }) => Math.abs(start - snapshot.time) <= SAME_RUN_SECONDS);
      return task?.end === undefined || secondMatch !== undefined ? [] : [[snapshot, task.end - task.start] as const];
    }),
  );
  return withGaps(durations, gaps);
}
