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
 * The health check's overview takes a *sample*: the first groups, up to `SAMPLE_LIMITS`. If all fit in it, their order stays as
 * it is.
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
/** Weekly backups look stopped on most days, so stopped groups take at most a quarter of a sample ahead of the preferred ones. */
const MAX_URGENT_STOPPED = SAMPLE_LIMITS.groups / 4;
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
  const onClosingLists = new Set(failures.flatMap(({ onClosingList }) => onClosingList));
  const inIdsOrErrors = new Set(failures.flatMap(({ inIdOrErrors }) => inIdOrErrors));
  const hasFailedVerification = (group: ServerGroup): boolean =>
    onClosingLists.has(`${group.server} ${placeText(group)} ${groupName(group)}`);
  const hasFailedTask = (group: ServerGroup): boolean =>
    inIdsOrErrors.has(`${group.server} ${group.datastore} ${groupName(group)}`);
  const isInSyncTarget = (group: ServerGroup): boolean => routes.some((route) => syncSourceOf(route, group) !== undefined);
  const originals = groups.filter((group) => !isInSyncTarget(group));
  const stopped = originals.filter((group) => seemsStopped(group, now));
  // A group can be in several of these lists. The set keeps it at its first position.
  return unique([
    ...groups.filter(hasFailedVerification),
    ...groups.filter(hasFailedTask),
    ...stopped.slice(0, MAX_URGENT_STOPPED),
    ...preferred.flatMap((key) => byKey.get(key) ?? []),
    ...stopped,
    ...originals,
    ...groups,
  ]);
}

/** Whether a group shows no finished backup, or its backups seem to have stopped lately. */
function seemsStopped({ lastFinished }: ServerGroup, now: number): boolean {
  if (lastFinished === undefined) return true;
  const age = now - lastFinished;
  return age > STOPPED_MIN_AGE && age < STOPPED_MAX_AGE;
}

/** The first groups that the overview can afford. */
export function sampleOf(groups: readonly ServerGroup[]): readonly ServerGroup[] {
  return fitsSample(groups) ? groups : withinBudget(groups.slice(0, SAMPLE_LIMITS.groups), SAMPLE_LIMITS.snapshots);
}

function fitsSample(groups: readonly ServerGroup[]): boolean {
  const snapshotCount = countOf(groups);
  if (snapshotCount > SAMPLE_LIMITS.snapshots) return false;
  const requestsToReadAll = planSnapshotRequests(groups, groups);
  return requestsToReadAll.length <= SAMPLE_LIMITS.groups;
}

/** The groups that a server's failed tasks name. */
interface FailedGroups {
  /** Those listed at the end of a verification's log, with their namespaces: `pbs main/office vm/100`. */
  readonly onClosingList: readonly string[];
  /** Those in a task's id or in a verification's errors, without their namespaces: `pbs main vm/100`. */
  readonly inIdOrErrors: readonly string[];
}

/** Finds the groups that a server's failed tasks name. It reads the logs of a few failed verifications for that. */
async function readFailedGroups({ server, call, rights, problemTasks, verifyJobs = [] }: ServerSurvey): Promise<FailedGroups> {
  const failedTasks = problemTasks.filter(({ status }) => outcomeOf(status) === 'failed');
  const failedVerificationIds = failedTasks.filter(({ type }) => type.startsWith('verif')).map(({ upid }) => upid);
  // Add each verify job's last run if it failed, because a monthly job's can be older than the tasks that were listed.
  const failedJobRunIds = verifyJobs.flatMap(({ last }) => (outcomeOf(last?.status) === 'failed' ? (last?.upid ?? []) : []));
  const upids = seesAllTasks(rights) ? unique([...failedVerificationIds, ...failedJobRunIds]) : [];
  // Ignore a log that can't be read. It changes only the order, and the answer says which groups it left unread.
  const { data: logs } = await readLogs(call, upids.slice(0, MAX_LOGS));
  const inErrors = [...logs.values()].flatMap(reasonsOf).flatMap((line) => {
    const [, datastore, group] = VERIFY_LINE.exec(line) ?? [];
    return group === undefined ? [] : [`${datastore} ${group}`];
  });
  const inTaskIds = failedTasks.map((task) => `${datastoreOf(task)} ${groupOf(task)}`);
  const withServer = (name: string): string => `${server} ${name}`;
  return {
    onClosingList: [...logs].flatMap(([upid, log]) => parseClosingList(upid, log)).map(withServer),
    inIdOrErrors: [...inTaskIds, ...inErrors].map(withServer),
  };
}

/** Names the groups on a verification's closing list, such as `main/office vm/100`. */
function parseClosingList(upid: string, { lines }: TaskLog): readonly string[] {
  const task = parseUpid(upid);
  const datastore = task && datastoreOf(task);
  if (datastore === undefined) return [];
  const snapshots = failedSnapshotsIn(lines.map(({ text }) => text));
  return snapshots.map(({ namespace, group }) => `${placeText({ datastore, namespace })} ${group}`);
}
