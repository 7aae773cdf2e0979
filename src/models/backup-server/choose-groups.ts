/**
 * Decides which groups' snapshots an answer reads first. The server opens a file per snapshot, so an answer may not reach
 * them all.
 */

import { groupName } from '../../pbs/snapshots/read-groups.ts';
import { countOf, planSnapshotRequests, withinBudget } from '../../pbs/snapshots/read-snapshots.ts';
import { readReasons } from '../../pbs/tasks/read-task-log.ts';
import { datastoreOf, groupOf, outcomeOf, seesAllTasks } from '../../pbs/tasks/read-tasks.ts';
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
 * Returns all groups (each holds one guest's snapshots), beginning with those that most likely show a problem. Synced copies
 * come last.
 *
 * @param survey the jobs, tasks and groups of all servers
 * @param preferred the keys of the groups with most to lose, in that order
 */
export async function readUrgentFirst(survey: Survey, preferred: readonly string[] = []): Promise<readonly ServerGroup[]> {
  const { groups, routes, now } = survey;
  if (fitsSample(groups)) return groups;
  const byKey = new Map(groups.map((group) => [groupKey(group), group]));
  const failedNames = new Set((await Promise.all([...survey.servers.values()].map(readFailedGroupNames))).flat());
  const hasFailedTask = (group: ServerGroup): boolean =>
    failedNames.has(`${group.server} ${group.datastore} ${groupName(group)}`);
  const originals = groups.filter((group) => routes.every((route) => syncSourceOf(route, group) === undefined));
  const hasStopped = ({ lastFinished }: ServerGroup): boolean =>
    lastFinished === undefined || (now - lastFinished > STOPPED_MIN_AGE && now - lastFinished < STOPPED_MAX_AGE);
  // Weekly backups look stopped on most days, so stopped groups take at most a quarter of a sample ahead of the preferred
  // ones.
  const stopped = originals.filter(hasStopped);
  // A group can be in several of these lists. The set keeps it at its first position.
  return [
    ...new Set([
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

/**
 * Returns the groups that failed tasks name, such as `pbs main vm/100`: a task names no namespace. A verify job names groups
 * only in its log.
 */
async function readFailedGroupNames({ server, call, rights, problemTasks }: ServerSurvey): Promise<readonly string[]> {
  const failed = problemTasks.filter(({ status }) => outcomeOf(status) === 'failed');
  const verifications = seesAllTasks(rights) ? failed.filter(({ type }) => type.startsWith('verif')) : [];
  // A log that can't be read changes only the order, and the answer says which groups it left.
  const { data: logs } = await readReasons(
    call,
    verifications.slice(0, MAX_LOGS).map(({ upid }) => upid),
  );
  const inLogs = [...logs.values()].flat().flatMap((line) => {
    const [, datastore, group] = VERIFY_LINE.exec(line) ?? [];
    return group === undefined ? [] : [`${datastore} ${group}`];
  });
  return [...failed.map((task) => `${datastoreOf(task)} ${groupOf(task)}`), ...inLogs].map((name) => `${server} ${name}`);
}
