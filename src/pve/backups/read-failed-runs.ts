import { fanOut } from '../../api/fan-out.ts';
import { type Reading, truncationGaps, withGaps } from '../../api/reading.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { DAY } from '../../util/time/durations.ts';
import { allowedAge, longestPause } from '../../util/time/schedule.ts';
import type { Call } from '../api/call.ts';
import type { Guest, Inventory } from '../inventory/read-inventory.ts';
import { type LogLine, readTaskLogPage } from '../tasks/read-task-log.ts';
import { hasSucceeded, newestTaskFirst, type Task } from '../tasks/read-tasks.ts';
import { isSameTimeOfDay, latestPerTimeOfDay, MAX_START_DELAY_S, startedTogether } from '../tasks/streaks.ts';
import { failedAsOne, type GuestOutcome } from '../tasks/task-failure.ts';
import { does, isBackupJob } from '../tasks/task-types.ts';
import { jobSelects } from './job-coverage.ts';
import { commandIn, type GuestRun, type RunsByGuest, readBackupLog } from './read-backup-log.ts';
import type { BackupRuns } from './read-backup-runs.ts';
import { type BackupJob, targetOf } from './read-jobs.ts';
import { readBackupHistory } from './read-last-runs.ts';

/** Maximum number of logs that are read to learn whether a job has succeeded since an old failure. */
const MAX_LATER_RUNS = 6;

/** A backup job whose last run on a node failed. */
export interface FailedRuns {
  readonly job: BackupJob;
  readonly last: Task;
  /** Number of consecutive failed runs, including the latest. */
  readonly count: number;
  /** True if the task list doesn't reach back to the run before them. */
  readonly mayBeMore?: boolean;
  /** When the first of these failed runs began, in seconds since the epoch. */
  readonly since: number;
  /** Guests that the last run did not back up. */
  readonly guests: readonly GuestOutcome[];
  /** True if it failed on all its guests in the same way. */
  readonly isOneFault?: boolean;
  /** False if the log was too long to read completely, in which case `guests` may be incomplete. */
  readonly isWhole: boolean;
}

/** True for a finished backup task that may have been scheduled. The scheduler always runs jobs as root@pam, never as a token. */
export function isScheduled({ type, user, state }: Task): boolean {
  return does({ type }, 'backup') && user === 'root@pam' && state !== 'running';
}

/**
 * Finds jobs whose last run on a node failed, and how long they have been failing. Tasks don't record their job, so it is inferred
 * from the command at the start of the log.
 *
 * Source: GET /nodes/{node}/tasks?typefilter=vzdump, and GET /nodes/{node}/tasks/{upid}/log for the latest failures.
 *
 * @param logs maximum number of logs to read, newest first
 */
export async function readFailedRuns(
  call: Call,
  inventory: Inventory,
  jobs: readonly BackupJob[],
  node: string,
  logs: number,
): Promise<Reading<readonly FailedRuns[]>> {
  const { data: history, ...gaps } = await readBackupHistory(call, inventory, node);
  const scheduled = history.tasks.filter(isScheduled);
  const isRecent = ({ start = 0 }: Task, job: BackupJob): boolean => job.enabled && call.now() / 1000 - start <= allowedAge(job);
  const latest = latestPerTimeOfDay(scheduled);
  const successesSince = (last: Task) => latest.filter((task) => hasSucceeded(task) && newestTaskFirst(task, last) < 0);
  const failures = latest.filter(({ state }) => state === 'failed');
  const recent = failures.filter((task) => jobs.some((job) => isRecent(task, job)));
  // An old failure at an odd time of day, with successes since, was a run by hand.
  const recurs = (last: Task): boolean => scheduled.some((task) => task !== last && isSameTimeOfDay(task, last));
  const old = failures.filter((task) => !recent.includes(task) && (recurs(task) || successesSince(task).length === 0));
  // A job starts no task on a node that its guests have left.
  const hasGuestsHere = (job: BackupJob): boolean =>
    job.enabled && inventory.guests.some((guest) => guest.node === node && jobSelects(job, guest) !== false);
  const failed = jobs.some(hasGuestsHere) ? [...recent, ...old] : recent;
  const out = await fanOut(
    call,
    failed.slice(0, logs),
    () => ({ node }),
    async (last): Promise<FailedRuns | undefined> => {
      const { head, guests, isWhole } = await readBackupLog(call, last);
      const job = jobOfRun(last, head, jobs);
      if (job === undefined) return undefined;
      const isOnlyJob = !jobs.some((other) => other !== job && other.enabled && (other.node ?? node) === node);
      // A run that was caught up, or started by hand, has any time of day. A node's only job needs no telling apart.
      const own = isOnlyJob ? scheduled.filter(({ id }) => id === last.id) : onSchedule(scheduled, last, job);
      const row = consecutiveFailures(own, last);
      if (row.length === 0) return undefined;
      const stands = isRecent(last, job) || (hasGuestsHere(job) && !(await mayHaveRun(call, job, successesSince(last), jobs)));
      if (!stands) return undefined;
      const missed = guests.filter(({ result }) => result !== 'ok');
      const since = row.at(-1)?.start ?? 0;
      return {
        job,
        last,
        count: row.length,
        mayBeMore: row.length === own.length && since - allowedAge(job) < history.since,
        since,
        guests: missed,
        isOneFault: failedAsOne(guests),
        isWhole,
      };
    },
  );
  const runs = out.results.flatMap(({ data }) => data ?? []);
  const newest = [...groupBy(runs, ({ job }) => job).values()].map(([first]) => first);
  const unread = truncationGaps(
    recent.length > logs,
    `only the newest ${logs} failed backups on ${node} were read`,
    'the logs of older failed backups',
  );
  return withGaps(newest, gaps, out.gaps, unread);
}

/** Whether one of the tasks may be a job's. Its time of day changes with its schedule and with summer time, so only logs can tell. */
async function mayHaveRun(call: Call, job: BackupJob, tasks: readonly Task[], jobs: readonly BackupJob[]): Promise<boolean> {
  if (tasks.length > MAX_LATER_RUNS) return true;
  for (const task of tasks) {
    const { lines } = await readTaskLogPage(call, task.node, task.upid);
    if (jobOfRun(task, lines, jobs) === job) return true;
  }
  return false;
}

/** Adds to each guest's runs those of its jobs that failed before they came to any guest, and so name none. */
export function withRefusedRuns(
  { byGuest, logs }: Pick<BackupRuns, 'byGuest' | 'logs'>,
  jobs: readonly BackupJob[],
  guests: readonly Guest[],
): RunsByGuest {
  const refused = logs
    .filter(({ task, guests: named }) => isBackupJob(task) && isScheduled(task) && task.state === 'failed' && named.length === 0)
    .map(({ task, head }) => ({ task, job: jobOfRun(task, head, jobs) }));
  const runsOf = (guest: Guest): readonly GuestRun[] => {
    const missed = refused.filter(
      ({ task, job }) => job !== undefined && task.node === guest.node && jobSelects(job, guest) === true,
    );
    const failed = missed.map(({ task }) => ({ task, time: task.start ?? 0, ok: false, why: task.status, storage: undefined }));
    return [...(byGuest.get(guest.vmid) ?? []), ...failed].sort((a, b) => b.time - a.time);
  };
  return new Map(guests.map((guest) => [guest.vmid, runsOf(guest)]));
}

/** The job that started a backup task, going by the task's log; undefined unless exactly one job matches. */
export function jobOfRun(task: Task, lines: readonly LogLine[], jobs: readonly BackupJob[]): BackupJob | undefined {
  const command = commandIn(lines);
  return command === '' ? jobForRefusal(task, jobs) : jobForCommand(command, task.node, jobs);
}

/**
 * Finds the job that ran a command such as `vzdump 100 101 --storage nas --mode snapshot`. Returns undefined unless exactly one job
 * matches.
 */
export function jobForCommand(line: string, node: string, jobs: readonly BackupJob[]): BackupJob | undefined {
  const command = /\bvzdump\b(.*)/.exec(line)?.[1] ?? '';
  const option = (name: string): string | undefined => new RegExp(` --${name} (\\S+)`).exec(command)?.[1];
  const vmids = (/^(?: \d+)+/.exec(command)?.[0] ?? '').trim().split(' ').filter(Boolean).map(Number);
  const alike = jobs.filter(({ enabled, selection, storage, node: only }) => {
    if (!enabled || (only !== undefined && only !== node) || storage !== option('storage')) return false;
    if (selection.kind === 'pool') return selection.pool === option('pool');
    if (selection.kind === 'all') return option('all') === '1';
    return vmids.length > 0 && vmids.every((vmid) => selection.vmids.includes(vmid));
  });
  return alike.length === 1 ? alike[0] : undefined;
}

/**
 * Finds the job of a run that failed before it logged its command, because its storage was unavailable or another run held the lock.
 * Returns undefined unless exactly one job matches.
 */
function jobForRefusal({ node, id, status = '' }: Task, jobs: readonly BackupJob[]): BackupJob | undefined {
  const storage = /\bstorage '([^']+)'/.exec(status)?.[1];
  const alike = jobs.filter((job) => {
    if (!job.enabled || (job.node ?? node) !== node || (storage !== undefined && storage !== targetOf(job, node))) return false;
    // A task names its guest only if it was given a list, with just that guest on the node.
    return id === undefined || (job.selection.kind === 'guests' && job.selection.vmids.includes(Number(id)));
  });
  return alike.length === 1 ? alike[0] : undefined;
}

/** Whether a task began a whole number of the job's intervals from `time`. */
export function isInStep({ start = 0 }: Task, { schedule }: BackupJob, time: number): boolean {
  const pause = schedule === undefined ? undefined : longestPause(schedule);
  // Tasks are matched to the job by start time. Use the job's interval if it divides evenly into 24 hours; otherwise assume that
  // the job runs daily.
  const period = pause !== undefined && DAY % pause === 0 ? pause : DAY;
  const apart = Math.abs(start - time) % period;
  return Math.min(apart, period - apart) <= MAX_START_DELAY_S;
}

/** Returns the tasks that may be runs of the job of `last`. */
function onSchedule(scheduled: readonly Task[], last: Task, job: BackupJob): readonly Task[] {
  const onTime = scheduled.filter((task) => isInStep(task, job, last.start ?? 0));
  // Jobs with the same schedule always start in the same order.
  const turnOf = (task: Task): number =>
    onTime.filter((other) => startedTogether(task, other) && newestTaskFirst(task, other) < 0).length;
  const turn = turnOf(last);
  return onTime.filter((task) => turnOf(task) === turn);
}

/** Returns a job's consecutive failed runs, going back from `last`, or an empty list if the job has run again since. */
function consecutiveFailures(runs: readonly Task[], last: Task): readonly Task[] {
  const good = runs.findIndex((task) => task.state !== 'failed');
  return runs[0] !== last ? [] : good < 0 ? runs : runs.slice(0, good);
}
