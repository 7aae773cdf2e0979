/** Finds the harmful errors of the latest backups, such as a guest that was left frozen. Only their logs show them. */

import { attemptReading } from '../../api/attempt.ts';
import { withTimeout } from '../../api/call.ts';
import { eachOnItsNode } from '../../api/fan-out.ts';
import { truncationGaps } from '../../api/make-gaps.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { findDueJobs, groupByStart } from '../../models/backups/history/due-jobs.ts';
import type { Call } from '../../pve/api/call.ts';
import { readBackupLog } from '../../pve/backups/read-backup-log.ts';
import { type BackupJob, readSelections } from '../../pve/backups/read-jobs.ts';
import { hasSucceeded, newestTaskFirst, type Task, wasActiveAfter } from '../../pve/tasks/read-tasks.ts';
import { hasJobErrors } from '../../pve/tasks/task-failure.ts';
import { isMultiGuestBackup, isTaskType } from '../../pve/tasks/task-types.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique, uniqueBy } from '../../util/collections/unique.ts';
import { DAY } from '../../util/time/durations.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import { describeHarm } from '../common/logged-errors.ts';
import { matchesType, type TaskFilters, type TaskSelection, taskMatcher } from './select-tasks.ts';

const MAX_LOGS_PER_NODE = 10;

export interface BackupErrors {
  /** By UPID, newest first. */
  readonly harms: ReadonlyMap<string, { readonly task: Task; readonly text: string }>;
  readonly areAllRead: boolean;
}

/** Whether a list with these filters can be about backups that have ended. */
export function mayListBackups({ state, type }: TaskFilters): boolean {
  return state !== 'running' && matchesType('vzdump', type);
}

/** Reads the logs of the backups that ended within a day of the period's newest, except those that later runs have replaced. */
export async function readBackupErrors(call: Call, selection: TaskSelection, now: number): Promise<Reading<BackupErrors>> {
  const { args, inventory } = selection;
  const briefCall = withTimeout(call, LIMIT_MS.optionalPart);
  const byNode = [...groupBy(listLatestBackups(selection), ({ node }) => node).values()];
  const jobs = byNode.some((tasks) => tasks.length > 1) ? await readJobsIfQuick(briefCall) : [];
  const newest = new Set(byNode.flatMap((tasks) => withoutReplaced(tasks, jobs)));
  // A failed run may not have reached the guest that the run before it left frozen, so the last success is read too.
  const lastSuccesses = new Set(byNode.flatMap((tasks) => withoutReplaced(tasks.filter(hasSucceeded), jobs)));
  const wanted = byNode.map((tasks) => tasks.filter((task) => newest.has(task) || lastSuccesses.has(task)));
  const affordable = wanted.flatMap((tasks) => tasks.slice(0, MAX_LOGS_PER_NODE)).sort(newestTaskFirst);
  const { results } = await eachOnItsNode(briefCall, affordable, readBackupLog);

  const runs = results.map(({ item: task, data: log }) => ({ task, log }));
  const aftermath = { now, runs, guests: inventory.guests, tasks: selection.reading.data.tasks };
  const isPast = (selection.period.to ?? now) < now;
  const harms = runs.flatMap(({ task, log: { errors } }) => {
    // In a failed run, an error outside the saved guests' parts belongs to the failure, which the list reports anyway.
    const survived = errors.filter(({ vmid }) => hasSucceeded(task) || vmid !== undefined);
    const current = survived.filter(({ bearsOn }) => newest.has(task) || bearsOn === 'guest');
    const relevant = current.filter(({ vmid }) => args.vmid === undefined || vmid === args.vmid);
    const text = describeHarm(task, relevant, aftermath);
    const mayHaveEnded = isPast && relevant.some(({ bearsOn }) => bearsOn === 'guest');
    const caveat = mayHaveEnded ? " (backups after this period weren't checked)" : '';
    return text === undefined ? [] : [[task.upid, { task, text: text + caveat }] as const];
  });
  const whollyRead = new Set(runs.filter(({ log }) => log.isWhole && log.lineCount > 0).map(({ task }) => task));
  // A failed run that has a row rules out an all-clear by itself.
  const mayPassForClean = (task: Task): boolean => hasSucceeded(task) || !selection.candidates.includes(task);
  const unreadCount = wanted.flat().filter((task) => mayPassForClean(task) && !whollyRead.has(task)).length;
  const unread = `errors in the logs of ${unreadCount} of the latest backups`;
  const gaps = truncationGaps(unreadCount > 0, unread, `${unread} were not read`);
  return withGaps({ harms: new Map(harms), areAllRead: unreadCount === 0 }, gaps);
}

/** Returns those that may have saved a guest, newest first. */
function listLatestBackups({ args, inventory, reading, candidates, isInPeriod }: TaskSelection): readonly Task[] {
  if (!mayListBackups(args)) return [];
  // A guest's list leaves out the successful runs for several guests, but one of those may have left it frozen.
  const guestsNode = inventory.guests.find(({ vmid }) => vmid === args.vmid)?.node;
  const jobRuns = reading.data.tasks.filter((task) => task.node === guestsNode && isMultiGuestBackup(task));
  const possible = unique([...candidates, ...jobRuns.filter(taskMatcher({ user: args.user }))]);
  const backups = possible.filter((task) => isTaskType(task, 'backup') && isInPeriod(task)).sort(newestTaskFirst);
  const since = (backups[0]?.start ?? 0) - DAY;
  return backups.filter((task) => (hasSucceeded(task) || hasJobErrors(task)) && wasActiveAfter(task, since));
}

/** The jobs only spare some logs, so they leave no gap. Without them, no run counts as a job's. */
async function readJobsIfQuick(call: Call): Promise<readonly BackupJob[]> {
  const reading = await withTimeout(call, call.remaining() / 2).wait(attemptReading(() => readSelections(call)));
  return reading?.data?.filter(({ enabled }) => enabled) ?? [];
}

/**
 * Keeps the newest run of each job, going by the schedules, and of the other backups the newest of each guest. So an hourly job
 * costs one log, and not 24.
 *
 * @param tasks of one node, newest first
 */
function withoutReplaced(tasks: readonly Task[], jobs: readonly BackupJob[]): readonly Task[] {
  const dueJobs = findDueJobs(tasks, jobs);
  const starts = groupByStart(tasks);
  const newestOfJobs = new Set(jobs.flatMap((job) => starts.find(([task]) => dueJobs.get(task)?.includes(job)) ?? []));
  const unscheduled = tasks.filter((task) => !dueJobs.has(task));
  const newestOfOthers = new Set(uniqueBy(unscheduled, ({ id, upid }) => id ?? upid));
  return tasks.filter((task) => newestOfJobs.has(task) || newestOfOthers.has(task));
}
