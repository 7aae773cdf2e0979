/**
 * Decides which backup groups' snapshots an answer reads first. A *group* holds one guest's snapshots. The server opens a file
 * for each snapshot, so on a large server an answer may not reach them all. The order is:
 *
 * 1. groups that a failed verification lists at the end of its log, such as `main/office vm/100`
 * 2. groups that a failed task names in its id, or a verification in its errors
 * 3. up to 20 groups whose backups seem to have stopped
 * 4. the groups that the caller prefers
 * 5. the other stopped groups, and then the remaining originals
 * 6. groups in a sync job's target, which are probably copies
 *
 * If all groups fit in the overview's *sample* (see `SAMPLE_LIMITS`), their order stays as it is.
 */

import { parseUpid } from '../../pbs/api/upid.ts';
import { placeText } from '../../pbs/datastores/place.ts';
import { groupName } from '../../pbs/snapshots/read-groups.ts';
import { countOf, planSnapshotRequests, withinBudget } from '../../pbs/snapshots/read-snapshots.ts';
import { readLogs, reasonsOf, type TaskLog } from '../../pbs/tasks/read-task-log.ts';
import { datastoreOf, groupOf, outcomeOf, seesAllTasks } from '../../pbs/tasks/read-tasks.ts';
import { failedSnapshotsIn } from '../../pbs/tasks/reasons.ts';
import { unique } from '../../util/collections/unique.ts';
import { DAY } from '../../util/time/durations.ts';
import { syncSourceOf } from './copy-routes.ts';
import { groupKey, type ServerGroup, type ServerSurvey, type Survey } from './read-survey.ts';

/** How much the overview reads of a large server. Each group costs a request. */
const SAMPLE_LIMITS = { groups: 80, snapshots: 4_000 };
const MAX_LOGS = 7;
/** A group whose last backup is between these ages, in seconds, looks as if its backups stopped lately. */
const STOPPED_MIN_AGE = 2 * DAY;
const STOPPED_MAX_AGE = 30 * DAY;
/** Captures the datastore and the group in a line such as `verify main:vm/100/2026-11-29T02:00:00Z`. */
const VERIFY_LINE = /^verify ([^:\s]+):\S*?((?:vm|ct|host)\/[^/]+)\/\d{4}-/;

/**
 * Returns all groups, beginning with those that most likely show a problem.
 *
 * @param survey the jobs, tasks and groups of all servers; its `routes` are the sync jobs
 * @param preferred the keys of the groups with most to lose, in that order
 */
export async function readUrgentFirst(survey: Survey, preferred: readonly string[] = []): Promise<readonly ServerGroup[]> {
  const { groups, routes, now } = survey;
  if (fitsSample(groups)) return groups;
  const byKey = new Map(groups.map((group) => [groupKey(group), group]));
  const failures = await Promise.all([...survey.servers.values()].map(readFailedGroups));
  const failedVerifications = new Set(failures.flatMap(({ listed }) => listed));
  const mentionedInFailures = new Set(failures.flatMap(({ mentioned }) => mentioned));
  const hasFailedVerification = (group: ServerGroup): boolean =>
    failedVerifications.has(`${group.server} ${placeText(group)} ${groupName(group)}`);
  const hasFailedTask = (group: ServerGroup): boolean =>
    mentionedInFailures.has(`${group.server} ${group.datastore} ${groupName(group)}`);
  const originals = groups.filter((group) => routes.every((route) => syncSourceOf(route, group) === undefined));
  const hasStopped = ({ lastFinished }: ServerGroup): boolean =>
    lastFinished === undefined || (now - lastFinished > STOPPED_MIN_AGE && now - lastFinished < STOPPED_MAX_AGE);
  // Weekly backups look stopped on most days, so stopped groups take at most a quarter of a sample ahead of the preferred
  // ones.
  const stopped = originals.filter(hasStopped);
  // A group can be in several of these lists. The set keeps it at its first position.
  return [
    ...new Set([
      ...groups.filter(hasFailedVerification),
      ...groups.filter(hasFailedTask),
      ...stopped.slice(0, SAMPLE_LIMITS.groups / 4),
      ...preferred.flatMap((key) => byKey.get(key) ?? []),
      ...stopped,
      ...originals,
      ...groups,
    ]),
  ];
}

/** The first groups that the overview can afford. */
export function sampleOf(groups: readonly ServerGroup[]): readonly ServerGroup[] {
  return fitsSample(groups) ? groups : withinBudget(groups.slice(0, SAMPLE_LIMITS.groups), SAMPLE_LIMITS.snapshots);
}

function fitsSample(groups: readonly ServerGroup[]): boolean {
  return countOf(groups) <= SAMPLE_LIMITS.snapshots && planSnapshotRequests(groups, groups).length <= SAMPLE_LIMITS.groups;
}

/** The groups that a server's failed tasks name. */
interface FailedGroups {
  /** Those on a verification's closing list, which has their namespaces: `pbs main/office vm/100`. */
  readonly listed: readonly string[];
  /** Those in a task's id or in a verification's errors, which have none: `pbs main vm/100`. */
  readonly mentioned: readonly string[];
}

/** Finds the groups that a server's failed tasks name. It reads the logs of a few failed verifications for that. */
async function readFailedGroups({ server, call, rights, problemTasks, verifyJobs = [] }: ServerSurvey): Promise<FailedGroups> {
  const failed = problemTasks.filter(({ status }) => outcomeOf(status) === 'failed');
  const verifications = failed.filter(({ type }) => type.startsWith('verif')).map(({ upid }) => upid);
  // Add each verify job's last run if it failed, because a monthly job's can be older than the tasks that were listed.
  const failedJobRuns = verifyJobs.flatMap(({ last }) => (outcomeOf(last?.status) === 'failed' ? (last?.upid ?? []) : []));
  const upids = seesAllTasks(rights) ? unique([...verifications, ...failedJobRuns]) : [];
  // Ignore a log that can't be read. It changes only the order, and the answer says which groups it left unread.
  const { data: logs } = await readLogs(call, upids.slice(0, MAX_LOGS));
  const inErrors = [...logs.values()].flatMap(reasonsOf).flatMap((line) => {
    const [, datastore, group] = VERIFY_LINE.exec(line) ?? [];
    return group === undefined ? [] : [`${datastore} ${group}`];
  });
  const inTaskIds = failed.map((task) => `${datastoreOf(task)} ${groupOf(task)}`);
  const withServer = (name: string): string => `${server} ${name}`;
  return {
    listed: [...logs].flatMap(([upid, log]) => listFailedGroups(upid, log)).map(withServer),
    mentioned: [...inTaskIds, ...inErrors].map(withServer),
  };
}

/** Names the groups on a verification's closing list, such as `main/office vm/100`. */
function listFailedGroups(upid: string, { lines }: TaskLog): readonly string[] {
  const task = parseUpid(upid);
  const datastore = task && datastoreOf(task);
  if (datastore === undefined) return [];
  const snapshots = failedSnapshotsIn(lines.map(({ text }) => text));
  return snapshots.map(({ namespace, group }) => `${placeText({ datastore, namespace })} ${group}`);
}
