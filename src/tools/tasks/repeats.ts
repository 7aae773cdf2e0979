/** Finds the tasks that ran repeatedly in a period, and the guests that keep restarting. */

import { pairs } from 'd3-array';
import { formatDuration } from '../../answer/units.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { needsLog } from '../../pve/tasks/failure-reason.ts';
import { migrationBehind } from '../../pve/tasks/guest-moves.ts';
import { MAX_GUEST_TASKS } from '../../pve/tasks/read-guest-tasks.ts';
import { hasSucceeded, type Task, taskVmid } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { DAY, HOUR, MINUTE } from '../../util/time/durations.ts';
import { isTokenId } from '../../util/words/user-id.ts';

/** Fewer runs than this don't count as repeating. */
const MIN_REPEATS = 5;
/** Runs are regular if this share of their intervals is within a quarter of the median. */
const MIN_REGULAR_SHARE = 0.75;
/** Starts that are further apart than this may only be due to a nightly backup, or to a user's working day. */
const MAX_RESTART_INTERVAL_S = 2 * HOUR;

type Run = Pick<Task, 'start'>;

/** The runs of one task, newest first. */
export type Repeats = readonly [Task, ...Task[]];

/**
 * Groups the repeated runs of a task that ended alike. Failures with a vague status are left out: each may have a different
 * reason.
 */
export function findRepeatedTasks(tasks: readonly Task[]): readonly Repeats[] {
  const comparable = tasks.filter(
    (task) => task.state === 'ok' || task.state === 'closed' || (task.state === 'failed' && !needsLog(task.status)),
  );
  const groups = groupBy(comparable, ({ node, type, id, user, status }) => [node, type, id, user, status].join(' '));
  return [...groups.values()].filter((runs) => runs.length >= MIN_REPEATS);
}

/** Returns the starts of each guest that was started unusually often, the guest with the most starts first. */
export function findFrequentRestarts(tasks: readonly Task[]): readonly Repeats[] {
  const migrations = tasks.filter((task) => isTaskType(task, 'migrate'));
  // The reboot of a VM has a start task of its own, and that of a container doesn't.
  const isStarting = (task: Task): boolean => isTaskType(task, 'start') || task.type === 'vzreboot';
  const starts = tasks.filter(
    (task) => isStarting(task) && task.state === 'ok' && migrationBehind(task, migrations) === undefined,
  );
  return [...groupBy(starts, taskVmid).values()].filter(isFrequent).sort((a, b) => b.length - a.length);
}

function isFrequent(runs: readonly Run[]): boolean {
  return runs.length >= MIN_REPEATS && median(intervalsOf(runs)) <= MAX_RESTART_INTERVAL_S;
}

export interface StartLoop {
  readonly starts: readonly Run[];
  readonly since: number;
  /** True if the starts themselves fail. Otherwise the guest starts, and goes down again. */
  readonly hasFailed: boolean;
  /** The one user whose tasks stopped the guest between the starts. If set, the guest isn't crashing. */
  readonly stoppedBy: string | undefined;
}

/**
 * Returns a guest's starts of the last day, if they still follow one another closely, however long that has gone on.
 *
 * @param tasks the guest's, newest first
 * @param journalStarts the times of its starts in the journal. A container that reboots itself leaves no task
 */
export function findStartLoop(
  tasks: readonly Task[],
  journalStarts: readonly number[],
  now: number,
  { status }: Pick<Guest, 'status'>,
): StartLoop | undefined {
  const recent = tasks.filter(({ start = 0 }) => start > now - DAY);
  // Failed starts count only for a stopped guest, because the start of one that is already running fails too.
  const failedStarts = status === 'stopped' ? failedStartsSinceSuccess(recent) : [];
  if (isStillRepeating(failedStarts, now))
    return { starts: failedStarts, since: earliestStart(failedStarts), hasFailed: true, stoppedBy: undefined };

  // Take the successful starts from the tasks or from the journal, whichever has more.
  const [taskStarts = []] = findFrequentRestarts(recent);
  const starts = journalStarts.length > taskStarts.length ? journalStarts.map((start) => ({ start })) : taskStarts;
  if (!isStillRepeating(starts, now) || isStartedOnDemand(starts, recent)) return undefined;
  return { starts, since: earliestStart(starts), hasFailed: false, stoppedBy: findStoppingUser(starts, recent) };
}

function failedStartsSinceSuccess(tasks: readonly Task[]): readonly Task[] {
  const starts = tasks.filter((task) => isTaskType(task, 'start'));
  const lastSuccessAt = starts.find(hasSucceeded)?.start ?? 0;
  return starts.filter(({ state, start = 0 }) => state === 'failed' && start > lastSuccessAt);
}

/** Returns the user who stopped the guest between the starts, if there is a stop for each restart and all are that user's. */
function findStoppingUser(starts: readonly Run[], tasks: readonly Task[]): string | undefined {
  const since = earliestStart(starts);
  const stops = tasks.filter(
    (task) => isTaskType(task, 'stop', 'shutdown', 'reboot') && hasSucceeded(task) && (task.start ?? 0) > since,
  );
  const [user, ...otherUsers] = new Set(stops.map((stop) => stop.user));
  const restartCount = starts.length - 1;
  return otherUsers.length === 0 && stops.length >= restartCount ? user : undefined;
}

function earliestStart(runs: readonly Run[]): number {
  return Math.min(...sortedStartTimes(runs));
}

/**
 * Whether the starts are irregular, and stop tasks or people explain nearly all of them, as with a desktop or a build
 * machine.
 */
function isStartedOnDemand(starts: readonly Run[], tasks: readonly Task[]): boolean {
  if (isRegular(starts)) return false;
  // If the list of tasks was cut, count only the starts in the time that it covers.
  const knownSince = tasks.length < MAX_GUEST_TASKS ? 0 : earliestStart(tasks);
  const knownStarts = sortedStartTimes(starts).filter((time) => time >= knownSince);
  const stops = tasks.filter((task) => isTaskType(task, 'stop', 'shutdown', 'reboot'));
  const manualStarts = tasks.filter((task) => isTaskType(task, 'start') && isPerson(task.user));
  const unexplainedCount = knownStarts.length - Math.max(stops.length, manualStarts.length);
  return unexplainedCount < MIN_REPEATS;
}

/** Whether a user is probably a person. HA and cron run as root, and monitoring uses an API token (`user@realm!name`). */
function isPerson(user: string | undefined): boolean {
  return user !== undefined && user !== 'root@pam' && !isTokenId(user);
}

/** A loop is over after this many of its usual intervals without a run, plus a minute: two runs have then been missed. */
const MAX_QUIET_INTERVALS = 3;

function isStillRepeating(runs: readonly Run[], now: number): boolean {
  if (!isFrequent(runs)) return false;
  const quietSeconds = now - Math.max(...sortedStartTimes(runs));
  return quietSeconds <= MAX_QUIET_INTERVALS * median(intervalsOf(runs)) + MINUTE;
}

/** Such as `32 times, about every 5 min`. */
export function timesText(runs: readonly Run[]): string {
  const rhythm = isRegular(runs) ? `, about every ${formatDuration(median(intervalsOf(runs)))}` : '';
  return `${runs.length} times${rhythm}`;
}

function isRegular(runs: readonly Run[]): boolean {
  const intervals = intervalsOf(runs);
  const usual = median(intervals);
  const regular = intervals.filter((interval) => Math.abs(interval - usual) < usual / 4);
  return runs.length >= MIN_REPEATS && regular.length >= intervals.length * MIN_REGULAR_SHARE;
}

function sortedStartTimes(runs: readonly Run[]): readonly number[] {
  return runs.map(({ start = 0 }) => start).sort((a, b) => a - b);
}

function intervalsOf(runs: readonly Run[]): readonly number[] {
  return pairs(sortedStartTimes(runs), (start, next) => next - start);
}

function median(intervals: readonly number[]): number {
  return intervals.toSorted((a, b) => a - b)[Math.floor(intervals.length / 2)] ?? 0;
}
