/**
 * Decides which backup job a task (a *run*) belongs to. Proxmox VE logs the `vzdump` command, but never the job's id.
 *
 * If the run's log was read, its command is compared with each job's storage, guests and options. Take two jobs that write to
 * `nas`: `some` for VMs 100 and 101, and `more` for 100 to 102. For scheduled runs to that storage, the result is:
 *
 *     command              jobs
 *     vzdump 100 101       some
 *     vzdump 100 101 102   more
 *     vzdump 103 104       none
 *
 * Without a command, the job is guessed from the task's user, id and start time. Several jobs can fit one run, and a manual
 * backup usually fits none. A run's `target` is the storage or directory that it wrote to. `wasDue` says whether a task began at
 * one of a job's scheduled times, and returns undefined if that isn't known.
 */

import { commaList } from '../../../api/lenient.ts';
import type { BackupCommand } from '../../../pve/backups/backup-log.ts';
import type { BackupJob } from '../../../pve/backups/read-jobs.ts';
import type { Guest } from '../../../pve/inventory/inventory.ts';
import { retentionText } from '../../../pve/storage/read-storage.ts';
import type { Task } from '../../../pve/tasks/read-tasks.ts';
import { longestPause } from '../../../util/time/schedule.ts';
import { isTokenId } from '../../../util/words/user-id.ts';
import { findRoutineRuns, isOtherJobsRun, wasDue } from './due-jobs.ts';
import type { BackupRun } from './history.ts';
import { beganSoonAfter, type Candidate, jobsByTask, SCHEDULER_USER, toCandidate } from './jobs-by-task.ts';

type Run = Omit<BackupRun, 'jobs'>;

/** The ends of the scale of `selectionSimilarity`. */
const NO_COMMON_GUESTS = 0;
const SAME_GUESTS = 1;

/** Adds to each run the jobs that it may belong to. Takes one node's runs, newest first, and that node's jobs and guests. */
export function withJobs(runs: readonly Run[], jobs: readonly BackupJob[], guests: readonly Guest[]): readonly BackupRun[] {
  const loggedRuns = matchLoggedRuns(runs, jobs);
  const loggedRunByTask = new Map(loggedRuns.map((run) => [run.task, run]));

  // The other runs have no known command. To guess their jobs, a *candidate* pairs each enabled job with its logged tasks and its
  // guests.
  const candidates = jobs.filter(({ enabled }) => enabled).map((job) => toCandidate(job, loggedRuns, guests));
  // A schedule is trusted only once a log shows that its job keeps to it on this node.
  const punctualJobs = candidates
    .filter(({ job, loggedTasks }) => loggedTasks.some((task) => wasDue(job, task)))
    .map(({ job }) => job);
  const schedulerTasks = runs.map(({ task }) => task).filter(({ user }) => user === SCHEDULER_USER);
  const dueJobsByTask = findRoutineRuns(schedulerTasks, punctualJobs);
  return runs.map((run) => loggedRunByTask.get(run.task) ?? withLikelyJobs(run, candidates, dueJobsByTask.get(run.task)));
}

/**
 * Guesses the jobs of a run whose command isn't known. If it failed and several jobs fit, those that weren't due are dropped.
 *
 * Limit: a task doesn't name its job. A failure that fits several jobs which were due together is therefore reported only as a
 * failed task.
 *
 * @param jobsDueAtStart the jobs that regularly run at the time when this task began
 */
function withLikelyJobs(run: Run, candidates: readonly Candidate[], jobsDueAtStart: BackupRun['dueJobs']): BackupRun {
  const { task, log } = run;
  // The time of day stands in only for a log that wasn't read.
  const dueJobs = log === undefined ? jobsDueAtStart : undefined;
  // Take the jobs that fit the task's user, target and id. Drop those that weren't due, if `dueJobs` account for the run.
  const possibleJobs = jobsByTask(run, candidates).filter((job) => !isOtherJobsRun({ task, dueJobs }, job));
  const isAmbiguousFailure = task.state === 'failed' && possibleJobs.length > 1;
  const canScheduleDecide = isAmbiguousFailure && possibleJobs.some((job) => wasDue(job, task));
  const likelyJobs = canScheduleDecide ? possibleJobs.filter((job) => wasDue(job, task) !== false) : possibleJobs;
  return createRun(run, likelyJobs, dueJobs);
}

/** Returns the runs whose command is known, each with the jobs that fit it. */
function matchLoggedRuns(runs: readonly Run[], jobs: readonly BackupJob[]): readonly BackupRun[] {
  const matchedRuns = runs.flatMap((run) => (run.log?.command ? createRun(run, jobsByCommand(run, run.log.command, jobs)) : []));
  return matchedRuns.map((run) => {
    const confirmedJobs = run.jobs.filter((job) => !onlyResemblesJob(run, job, matchedRuns));
    return createRun(run, confirmedJobs);
  });
}

/** Lists the fields one by one: spreading would give each of thousands of runs its own object shape, which slows all access. */
function createRun({ task, log, target }: Run, jobs: readonly BackupJob[], dueJobs?: BackupRun['dueJobs']): BackupRun {
  return { task, log, target, jobs, dueJobs };
}

/**
 * Returns the jobs that best fit a logged command: by their selection of guests, then by their options, and then enabled
 * ones. Jobs that differ only in their schedules can't be told apart.
 */
function jobsByCommand({ task, target }: Run, command: BackupCommand, jobs: readonly BackupJob[]): readonly BackupJob[] {
  const fitting = jobs.filter((job) => (job.storage ?? job.directory) === target && mayBeRunOf(job, task, command));
  const bySelection = keepHighestScoring(fitting, (job) => selectionSimilarity(job, command));
  const byOptions = keepHighestScoring(bySelection, (job) => -differingOptions(job, command).length);
  return keepHighestScoring(byOptions, ({ enabled }) => (enabled ? 1 : 0));
}

/**
 * Whether a run shares some guests with the job, but must be that of a script or a deleted job. Say that a nightly job for 100
 * and 101 ran as scheduled at 02:00. A `vzdump 100 102 --quiet 1` at 04:00 isn't its run, because the job wasn't due again.
 */
function onlyResemblesJob(run: BackupRun, job: BackupJob, runs: readonly BackupRun[]): boolean {
  // The scheduler's commands have the option `quiet`.
  const similarityIfScheduled = ({ log }: BackupRun): number =>
    log?.command?.options.has('quiet') ? selectionSimilarity(job, log.command) : NO_COMMON_GUESTS;
  const similarity = similarityIfScheduled(run);
  const sharesOnlySomeGuests = similarity !== NO_COMMON_GUESTS && similarity !== SAME_GUESTS;
  if (!sharesOnlySomeGuests) return false;
  const jobInterval = longestPause(job.schedule ?? '') ?? 0;
  const isJobsRealRun = (other: BackupRun): boolean => other.jobs.includes(job) && similarityIfScheduled(other) === SAME_GUESTS;
  return runs.some((other) => beganSoonAfter(run.task, other.task, jobInterval) && isJobsRealRun(other));
}

function keepHighestScoring(jobs: readonly BackupJob[], scoreOf: (job: BackupJob) => number): readonly BackupJob[] {
  if (jobs.length < 2) return jobs;
  const best = Math.max(...jobs.map(scoreOf));
  return jobs.filter((job) => scoreOf(job) === best);
}

/**
 * Whether the job could have issued this command. The scheduler and "Run now" add options of their own, by which their runs
 * are recognised even after the job has been edited.
 */
function mayBeRunOf(job: BackupJob, { user = '' }: Task, command: BackupCommand): boolean {
  const { options, vmids } = command;
  const similarity = selectionSimilarity(job, command);
  if (similarity === NO_COMMON_GUESTS) return false;
  // The scheduler runs as root, and adds `--quiet 1`.
  const isScheduled = user === SCHEDULER_USER && options.get('quiet') === '1';
  if (isScheduled) return true;
  // Neither the scheduler nor the web interface uses an API token.
  if (isTokenId(user)) return false;
  // The web interface's "Run now" starts a task through each node's API, and always sets `--all`, to 0 or 1.
  const isRunNow = options.has('all') && options.has('node');
  if (isRunNow) return true;
  if (user !== SCHEDULER_USER || similarity < SAME_GUESTS) return false;
  // What remains is root's own command for exactly the job's guests. Backups of one guest are made by hand every day, so there
  // every option must match. Any other command may leave out the job's options, as long as it contradicts none.
  const differences = differingOptions(job, command);
  if (vmids.length === 1) return differences.length === 0;
  return differences.every((key) => !options.has(key));
}

/** From 0 if the job and the command select different guests, to 1 if they select the same. */
function selectionSimilarity({ selection }: BackupJob, { vmids, options }: BackupCommand): number {
  if (selection.kind === 'pool') return selection.pool === options.get('pool') ? SAME_GUESTS : NO_COMMON_GUESTS;
  if (selection.kind === 'guests') return overlap(selection.vmids, vmids);
  if (options.get('all') !== '1') return NO_COMMON_GUESTS;
  const excluded = commaList(options.get('exclude')).map(Number);
  // Both are for all guests, so compare their exclusions. `the rest` stands for the guests that both include, so that the score
  // is never 0.
  return overlap(['the rest', ...selection.exclude], ['the rest', ...excluded]);
}

/** The size of the intersection, divided by that of the union: 2/3 for `[100, 101]` and `[100, 101, 102]`. */
function overlap(left: readonly unknown[], right: readonly unknown[]): number {
  const { size: unionSize } = new Set([...left, ...right]);
  return (left.length + right.length - unionSize) / Math.max(1, unionSize);
}

function differingOptions(job: BackupJob, { options }: BackupCommand): readonly string[] {
  // Columns: the option, its value in the job, and its value in the command.
  const compared = [
    ['mode', job.mode, options.get('mode') ?? 'snapshot'],
    ['compress', job.compress, options.get('compress')],
    ['prune-backups', job.retention, retentionText(options.get('prune-backups'))],
    ['notes-template', job.notesTemplate, options.get('notes-template')],
    ['script', job.hasHook === true, options.has('script')],
    ['remove', job.options?.some((option) => option.startsWith('remove=')) === true, options.has('remove')],
  ] as const;
  return compared.filter(([, configured, logged]) => configured !== logged).map(([key]) => key);
}
