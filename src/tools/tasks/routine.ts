/** Merges a cluster's automatic, recurring tasks into a few rows, so that what people did stands out in a long period. */

import { FAILURES, type Task } from '../../pve/tasks/read-tasks.ts';
import { type Streak, streakOf, taskStreaks } from '../../pve/tasks/streaks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { DAY } from '../../util/time/durations.ts';
import { isTokenId } from '../../util/words/user-id.ts';

/** Up to this length of a period, in seconds, every run is worth a row. */
const MAX_UNFOLDED_PERIOD_S = 2 * DAY;

/** A task of root@pam or of an API token counts as scripted if it ran on this many days. */
const MIN_RECURRING_DAYS = 4;

/** One task, or the runs of a recurring task that ended alike. */
export interface Runs extends Streak {
  readonly isRoutine: boolean;
}

/**
 * Lists the tasks of a period. If it is long, each recurring task gets one entry for its successful runs, and one for each streak
 * of runs with problems.
 *
 * @param tasks newest first
 * @param span the length of the period in seconds
 */
export function foldRoutine(tasks: readonly Task[], span: number): readonly Runs[] {
  const routineGroups = span > MAX_UNFOLDED_PERIOD_S ? groupRoutineRuns(tasks) : [];
  const routineRuns = new Set(routineGroups.flat());
  const oneOffTasks = tasks.filter((task) => !routineRuns.has(task));
  // Maps the last failure of each streak to the later run that succeeded.
  const recoveries = new Map(taskStreaks(tasks, FAILURES).map(({ lastTask, laterSuccess }) => [lastTask, laterSuccess]));
  return [
    ...oneOffTasks.map((task) => ({ ...streakOf([task]), laterSuccess: recoveries.get(task), isRoutine: false })),
    ...routineGroups.flatMap(mergeByResult).map((streak) => ({ ...streak, isRoutine: true })),
  ];
}

/** Returns the finished runs of each routine task. */
function groupRoutineRuns(tasks: readonly Task[]): readonly (readonly Task[])[] {
  const finished = tasks.filter(({ state }) => state !== 'running');
  const runsByTask = groupBy(finished, ({ node, type, id, user }) => [node, type, id, user].join(' '));
  return [...runsByTask.values()].filter(isRoutine);
}

function mergeByResult(runs: readonly Task[]): readonly Streak[] {
  const [newest, ...older] = runs.filter(({ state }) => state === 'ok');
  const successes = newest === undefined ? [] : [streakOf([newest, ...older])];
  return [...taskStreaks(runs, FAILURES), ...taskStreaks(runs, ['warning']), ...successes];
}

/** Whether the task looks like one of Proxmox VE's own schedule, such as a backup job or the nightly update of package lists. */
export function isScheduled({ type, id, user }: Pick<Task, 'type' | 'id' | 'user'>): boolean {
  const isForWholeNode = id === undefined || id === '';
  return user === 'root@pam' && isForWholeNode && isTaskType({ type }, 'backup', 'update-packages', 'renew-certificate');
}

/** Whether the runs of one task come from Proxmox VE's own schedule, or from a script. */
function isRoutine(runs: readonly [Task, ...Task[]]): boolean {
  if (isScheduled(runs[0])) return true;
  const [{ type, user = '' }] = runs;
  const days = new Set(runs.map(({ start = 0 }) => Math.floor(start / DAY)));
  const isRootOrToken = user === 'root@pam' || isTokenId(user);
  return isRootOrToken && !isTaskType({ type }, 'console') && days.size >= MIN_RECURRING_DAYS;
}
