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
import { jobMaySelect } from '../../../pve/backups/job-coverage.ts';
import { type BackupJob, targetStorageOn } from '../../../pve/backups/read-jobs.ts';
import type { Guest } from '../../../pve/inventory/inventory.ts';
import { retentionText } from '../../../pve/storage/read-storage.ts';
import { newestTaskFirst, type Task } from '../../../pve/tasks/read-tasks.ts';
import { MAX_START_DELAY_S, startedTogether } from '../../../pve/tasks/streaks.ts';
import { DAY } from '../../../util/time/durations.ts';
import { longestPause } from '../../../util/time/schedule.ts';
import { isTokenId } from '../../../util/words/user-id.ts';
import { findRoutineRuns, isOnSchedule, isOtherJobsRun, wasDue } from './due-jobs.ts';
import type { BackupRun } from './history.ts';

type Run = Omit<BackupRun, 'jobs'>;

/** The scheduler runs jobs as this user, and never with a token. */
const SCHEDULER_USER = 'root@pam';

/** Adds to each run the jobs that it may belong to. Takes one node's runs, newest first, and that node's jobs and guests. */
export function withJobs(runs: readonly Run[], jobs: readonly BackupJob[], guests: readonly Guest[]): readonly BackupRun[] {
  const loggedRuns = matchLoggedRuns(runs, jobs);
  const loggedRunByTask = new Map(loggedRuns.map((run) => [run.task, run]));

  // The other runs have no known command. The logged ones help to guess their jobs.
  const candidates = jobs.filter(({ enabled }) => enabled).map((job) => toCandidate(job, loggedRuns, guests));
  // A schedule is trusted only once a log shows that its job keeps to it on this node.
  const punctualJobs = candidates
    .filter(({ job, loggedTasks }) => loggedTasks.some((task) => wasDue(job, task)))
    .map(({ job }) => job);
  const schedulerTasks = runs.map(({ task }) => task).filter(({ user }) => user === SCHEDULER_USER);
  const dueJobsByTask = findRoutineRuns(schedulerTasks, punctualJobs);
  return runs.map((run) => loggedRunByTask.get(run.task) ?? withLikelyJobs(run, candidates, dueJobsByTask.get(run.task)));
}

/** Returns the runs whose command is known, each with the jobs that fit it. */
function matchLoggedRuns(runs: readonly Run[], jobs: readonly BackupJob[]): readonly BackupRun[] {
  const matchedRuns = runs.flatMap((run) => (run.log?.command ? createRun(run, jobsByCommand(run, run.log.command, jobs)) : []));
  return matchedRuns.map((run) => {
    const confirmedJobs = run.jobs.filter((job) => !onlyResemblesJob(run, job, matchedRuns));
    return createRun(run, confirmedJobs);
  });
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
  const dueJobs = log === undefined ? jobsDueAtStart : undefined;
  const possibleJobs = jobsByTask(run, candidates).filter((job) => !isOtherJobsRun({ task, dueJobs }, job));
  const isAmbiguousFailure = task.state === 'failed' && possibleJobs.length > 1;
  const canScheduleDecide = isAmbiguousFailure && possibleJobs.some((job) => wasDue(job, task));
  const likelyJobs = canScheduleDecide ? possibleJobs.filter((job) => wasDue(job, task) !== false) : possibleJobs;
  return createRun(run, likelyJobs, dueJobs);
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
    log?.command?.options.has('quiet') ? selectionSimilarity(job, log.command) : 0;
  const similarity = similarityIfScheduled(run);
  const sharesOnlySomeGuests = similarity !== 0 && similarity !== 1;
  if (!sharesOnlySomeGuests) return false;
  const pause = longestPause(job.schedule ?? '') ?? 0;
  return runs.some(
    (other) => other.jobs.includes(job) && followsWithin(pause, run.task, other.task) && similarityIfScheduled(other) === 1,
  );
}

/**
 * Whether the first task began together with the second, or less than `seconds` after it. The scheduler can start a task
 * late, so the period is shifted by that delay.
 */
function followsWithin(seconds: number, { start = 0 }: Task, { start: earlier = 0 }: Task): boolean {
  const apart = start - earlier + MAX_START_DELAY_S;
  return apart >= 0 && apart < seconds;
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
  if (similarity === 0) return false;
  // The scheduler runs as root, and adds `--quiet 1`.
  const isScheduled = user === SCHEDULER_USER && options.get('quiet') === '1';
  if (isScheduled) return true;
  if (isTokenId(user)) return false;
  // The web interface's "Run now" starts a task through each node's API, and always sets `--all`, to 0 or 1.
  const isRunNow = options.has('all') && options.has('node');
  if (isRunNow) return true;
  if (user !== SCHEDULER_USER || similarity < 1) return false;
  // What remains is root's own command for exactly the job's guests. Backups of one guest are made by hand every day, so there
  // every option must match. Any other command may leave out the job's options, as long as it contradicts none.
  const differences = differingOptions(job, command);
  if (vmids.length === 1) return differences.length === 0;
  return differences.every((key) => !options.has(key));
}

/** From 0 if the job and the command select different guests, to 1 if they select the same. */
function selectionSimilarity({ selection }: BackupJob, { vmids, options }: BackupCommand): number {
  if (selection.kind === 'pool') return selection.pool === options.get('pool') ? 1 : 0;
  if (selection.kind === 'guests') return overlap(selection.vmids, vmids);
  if (options.get('all') !== '1') return 0;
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

/** An enabled job that a run without a logged command may belong to. */
interface Candidate {
  readonly job: BackupJob;
  /** The node's tasks whose logged commands fit the job, newest first. */
  readonly loggedTasks: readonly Task[];
  /** The VMIDs of the job's guests on the node, as text like a task's id. */
  readonly vmids: readonly string[];
}

function toCandidate(job: BackupJob, loggedRuns: readonly BackupRun[], guests: readonly Guest[]): Candidate {
  const loggedTasks = loggedRuns.filter(({ jobs }) => jobs.includes(job)).map(({ task }) => task);
  const vmids = guests.filter((guest) => jobMaySelect(job, guest)).map(({ vmid }) => String(vmid));
  return { job, loggedTasks, vmids };
}

/** Returns the jobs that fit a task's user, target and id. A job that logged another run at the same time is ruled out. */
function jobsByTask({ task, target }: Run, candidates: readonly Candidate[]): readonly BackupJob[] {
  if (task.user !== SCHEDULER_USER) return [];
  const possibleCandidates = candidates.filter(({ job, loggedTasks }) => {
    const hasOtherTarget = target !== undefined && target !== (job.directory ?? targetStorageOn(job, task.node));
    if (hasOtherTarget) return false;
    return loggedTasks.every((other) => !startedTogether(task, other));
  });
  const fittingCandidates = possibleCandidates.filter((candidate) => fitsTaskId(candidate, task));
  if (fittingCandidates.length > 0 || task.id !== undefined) return fittingCandidates.map(({ job }) => job);
  // The task was for several guests, but no job fits that. Any job with a guest on the node may have had more then.
  return possibleCandidates.filter(({ vmids }) => vmids.length > 0).map(({ job }) => job);
}

/**
 * Whether the job's run would have had this task's id. The id is the VMID if the run had just one guest on the node, and is
 * missing otherwise.
 */
function fitsTaskId(candidate: Candidate, task: Task): boolean {
  return task.id === undefined ? fitsMultiGuestTask(candidate, task) : fitsSingleGuestTask(candidate, task);
}

/** Whether the job has several guests on the node today, or had at its previous run. */
function fitsMultiGuestTask({ job, loggedTasks, vmids }: Candidate, task: Task): boolean {
  if (job.selection.kind === 'all' || vmids.length > 1) return true;
  const previousRun = findTaskBefore(task, loggedTasks);
  return previousRun !== undefined && previousRun.id === undefined;
}

/** Whether the task's guest is the job's only one on the node today, or was at its previous run. */
function fitsSingleGuestTask({ job, loggedTasks, vmids }: Candidate, task: Task): boolean {
  const previousRun = findTaskBefore(task, loggedTasks);
  if (previousRun !== undefined && looksManual(task, job, previousRun)) return false;
  const isOnlyGuestToday = vmids.length === 1 && vmids[0] === task.id;
  return isOnlyGuestToday || previousRun?.id === task.id;
}

/** Whether a task began off the schedule and before the job was due again, as a guest's "Backup now" would. */
function looksManual(task: Task, job: BackupJob, previousRun: Task): boolean {
  const pause = Math.min(DAY, longestPause(job.schedule ?? '') ?? 0);
  return followsWithin(pause, task, previousRun) && !isOnSchedule(task, job);
}

function findTaskBefore(task: Task, newestFirst: readonly Task[]): Task | undefined {
  return newestFirst.find((other) => newestTaskFirst(task, other) < 0);
}
