/** Finds the tasks that ran again and again in a period, and their rhythm. */

import { formatDuration } from '../../answer/units.ts';
import type { Guest } from '../../pve/inventory/read-inventory.ts';
import { migrationBehind } from '../../pve/tasks/guest-moves.ts';
import { MAX_GUEST_TASKS } from '../../pve/tasks/read-guest-tasks.ts';
import { hasSucceeded, type Task, taskVmid } from '../../pve/tasks/read-tasks.ts';
import { isVague } from '../../pve/tasks/task-failure.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { DAY, HOUR, MINUTE } from '../../util/time/durations.ts';

/** Fewer runs are each worth a row. */
const MANY = 5;
/** Runs have a rhythm if this share of their intervals is within a quarter of the usual one. */
const REGULAR = 0.75;
/** A guest that is started more rarely may only be following a nightly backup, or its user's day. */
const RESTLESS_S = 2 * HOUR;

type Run = Pick<Task, 'start'>;

/** Newest first. */
export type Repeats = readonly [Task, ...Task[]];

/** The many runs of one task that ended alike. A vague status can hide a different reason each time. */
export function repeatsIn(tasks: readonly Task[]): readonly Repeats[] {
  const plain = tasks.filter(
    (task) => task.state === 'ok' || task.state === 'closed' || (task.state === 'failed' && !isVague(task)),
  );
  const alike = groupBy(plain, ({ node, type, id, user, status }) => [node, type, id, user, status].join(' '));
  return [...alike.values()].filter((runs) => runs.length >= MANY);
}

/** The starts of each guest that was started unusually often, the most restless guest first. */
export function restartsIn(tasks: readonly Task[]): readonly Repeats[] {
  const migrations = tasks.filter((task) => isTaskType(task, 'migrate'));
  // The reboot of a VM has a start task of its own, and that of a container doesn't.
  const isStarting = (task: Task): boolean => isTaskType(task, 'start') || task.type === 'vzreboot';
  const starts = tasks.filter(
    (task) => isStarting(task) && task.state === 'ok' && migrationBehind(task, migrations) === undefined,
  );
  return [...groupBy(starts, taskVmid).values()].filter(isRestless).sort((a, b) => b.length - a.length);
}

function isRestless(runs: readonly Run[]): boolean {
  return runs.length >= MANY && usualOf(intervalsOf(runs)) <= RESTLESS_S;
}

export interface StartLoop {
  readonly starts: readonly Run[];
  readonly since: number;
  readonly hasFailed: boolean;
  /** The one user whose tasks stopped it between the starts. Then it doesn't crash. */
  readonly stoppedBy: string | undefined;
}

/**
 * A guest's starts of the last day, if they still follow one another closely, however long that has gone on.
 *
 * @param tasks the guest's, newest first
 * @param logged the times of its starts in the journal. A container that reboots itself leaves no task
 */
export function startLoopIn(
  tasks: readonly Task[],
  logged: readonly number[],
  now: number,
  { status }: Pick<Guest, 'status'>,
): StartLoop | undefined {
  const recent = tasks.filter(({ start = 0 }) => start > now - DAY);
  const workedAt = recent.find((task) => isTaskType(task, 'start') && hasSucceeded(task))?.start ?? 0;
  const failed = recent.filter((task) => isTaskType(task, 'start') && task.state === 'failed' && (task.start ?? 0) > workedAt);
  const [byTasks = []] = restartsIn(recent);
  const started = logged.length > byTasks.length ? logged.map((start) => ({ start })) : byTasks;
  // The start of a guest that is already running fails too.
  const hasFailed = status === 'stopped' && goesOn(failed, now);
  const starts = hasFailed ? failed : started;
  const isLoop = hasFailed || (goesOn(started, now) && !isInUse(started, recent));
  if (!isLoop) return undefined;
  const since = Math.min(...timesOf(starts));
  const stops = recent.filter(
    (task) => isTaskType(task, 'stop', 'shutdown', 'reboot') && hasSucceeded(task) && (task.start ?? 0) > since,
  );
  const [user, ...others] = new Set(stops.map((stop) => stop.user));
  const isOrdered = !hasFailed && others.length === 0 && stops.length >= starts.length - 1;
  return { starts, since, hasFailed, stoppedBy: isOrdered ? user : undefined };
}

/** A desktop or a build machine is started and stopped to order, and at no fixed times. */
function isInUse(starts: readonly Run[], tasks: readonly Task[]): boolean {
  if (hasRhythm(starts)) return false;
  const knownSince = tasks.length < MAX_GUEST_TASKS ? 0 : Math.min(...timesOf(tasks));
  const known = timesOf(starts).filter((time) => time >= knownSince);
  const stops = tasks.filter((task) => isTaskType(task, 'stop', 'shutdown', 'reboot'));
  const byPeople = tasks.filter((task) => isTaskType(task, 'start') && isPerson(task.user));
  return known.length - Math.max(stops.length, byPeople.length) < MANY;
}

/** HA and cron work as root, and a monitor with a token. */
function isPerson(user: string | undefined): boolean {
  return user !== undefined && user !== 'root@pam' && !user.includes('!');
}

/** One turn can be late, but two that are missed end a loop. */
function goesOn(runs: readonly Run[], now: number): boolean {
  return isRestless(runs) && now - Math.max(...timesOf(runs)) <= 3 * usualOf(intervalsOf(runs)) + MINUTE;
}

/** Such as `32 times, about every 5 min`. */
export function timesText(runs: readonly Run[]): string {
  const rhythm = hasRhythm(runs) ? `, about every ${formatDuration(usualOf(intervalsOf(runs)))}` : '';
  return `${runs.length} times${rhythm}`;
}

function hasRhythm(runs: readonly Run[]): boolean {
  const intervals = intervalsOf(runs);
  const usual = usualOf(intervals);
  const regular = intervals.filter((interval) => Math.abs(interval - usual) < usual / 4);
  return runs.length >= MANY && regular.length >= intervals.length * REGULAR;
}

function timesOf(runs: readonly Run[]): readonly number[] {
  return runs.map(({ start = 0 }) => start).sort((a, b) => a - b);
}

function intervalsOf(runs: readonly Run[]): readonly number[] {
  const starts = timesOf(runs);
  return starts.slice(1).map((start, at) => start - (starts[at] ?? start));
}

function usualOf(intervals: readonly number[]): number {
  return intervals.toSorted((a, b) => a - b)[Math.floor(intervals.length / 2)] ?? 0;
}
