/**
 * Finds a guest's last backup among many backup tasks (*runs*), while reading few of their logs.
 *
 * Say that VM 101 was taken out of a nightly job 20 nights ago, and that pve1 lists 90 nights of runs:
 * - The sample goes back 0, 1, 2, 4, 8, 16 and 32 nights. The last of these is the first log that has 101.
 * - Its last backup must then lie between 16 and 32 nights ago, so the search bisects: 24 nights, then 20, and so on.
 *
 * Each call returns the runs to read next, given the logs that have been read (`history.records`). A *batch* is the runs that
 * began together. Lists of runs have the newest first.
 */

import { newestTaskFirst, type Task } from '../../../pve/tasks/read-tasks.ts';
import { isSameTimeOfDay, startedTogether } from '../../../pve/tasks/streaks.ts';
import { isMultiGuestBackup } from '../../../pve/tasks/task-types.ts';
import { unique } from '../../../util/collections/unique.ts';
import { groupByStart } from './due-jobs.ts';
import { isExcludedBy } from './first-run.ts';
import type { BackupHistory } from './history.ts';
import { SPOT_CHECK_RUNS } from './log-search.ts';

/** The indexes in the list of batches, newest first, that are always sampled. */
const SAMPLE_INDEXES = [0, 1, 2, 4, 8, 16, 32];
/** Further positions to sample, as fractions of the list's length. */
const SAMPLE_FRACTIONS = [0.5, 0.75, 1];
/** How many runs are followed up by bisection, of those that saved a guest and of those before its exclusion. */
const MAX_BISECTIONS = 8;

/**
 * Returns the next runs to read in search of the guests' last backups. It first samples the whole list. From a run that
 * saved a guest, or didn't exclude it yet, it then bisects towards the last such run. Each bisection costs a few more logs.
 */
export function bisectForLastBackups(vmids: readonly number[], runs: readonly Task[], history: BackupHistory): readonly Task[] {
  const vmidsWithoutBackup = vmids.filter((vmid) => findSavingRun(vmid, history) === undefined);
  const savingRuns = unique(vmids.flatMap((vmid) => findSavingRun(vmid, history) ?? []));
  const startingPoints = unique([
    ...savingRuns.slice(0, MAX_BISECTIONS),
    ...listRunsBeforeExclusions(vmidsWithoutBackup, runs, history).slice(0, MAX_BISECTIONS),
  ]);
  return [
    ...(vmidsWithoutBackup.length > 0 ? sampleRuns(runs) : []),
    ...startingPoints.flatMap((task) => nextBisectionBatch(task, runs, history)),
  ];
}

/** The newest run for several guests that is known to have saved this one. Only a result with a backup has a `fate`. */
function findSavingRun(vmid: number, { byGuest }: BackupHistory): Task | undefined {
  return byGuest.get(vmid)?.find(({ task, fate }) => fate !== undefined && isMultiGuestBackup(task))?.task;
}

function listRunsBeforeExclusions(vmids: readonly number[], runs: readonly Task[], history: BackupHistory): readonly Task[] {
  const readRuns = runs.filter(({ upid }) => history.records.has(upid));
  return vmids.flatMap((vmid) => findRunBeforeExclusion(vmid, readRuns, history) ?? []);
}

/**
 * Finds the newest of the runs for all guests from before this one was excluded. If Monday's command has only `--all 1`, and
 * Tuesday's has `--all 1 --exclude 101`, it returns Monday's run.
 */
function findRunBeforeExclusion(vmid: number, readRuns: readonly Task[], { records }: BackupHistory): Task | undefined {
  let wasExcludedLater = false;
  for (const task of readRuns) {
    const command = records.get(task.upid)?.command;
    if (command?.options.get('all') !== '1') continue;
    if (isExcludedBy(command, vmid)) wasExcludedLater = true;
    else if (wasExcludedLater) return task;
  }
  return undefined;
}

/** Returns the batches that began at the same time of day as this run, as those of one daily job do. */
function batchesAtTimeOf(run: Task, runs: readonly Task[]): ReturnType<typeof groupByStart> {
  return groupByStart(runs.filter((task) => isSameTimeOfDay(task, run)));
}

/**
 * Returns the batch halfway between a run and the nearest newer batch that has been read, among those at its time of day. For
 * the run of 32 nights ago, with that of 16 nights ago read, nights 17 to 31 are unread, and it returns night 24.
 */
function nextBisectionBatch(run: Task, runs: readonly Task[], { records }: BackupHistory): readonly Task[] {
  const isNewer = (task: Task): boolean => newestTaskFirst(task, run) < 0 && !startedTogether(task, run);
  const newerBatches = batchesAtTimeOf(run, runs).filter(([task]) => isNewer(task));
  const nearestReadIndex = newerBatches.findLastIndex((batch) => batch.every(({ upid }) => records.has(upid)));
  const unreadBatches = newerBatches.slice(nearestReadIndex + 1);
  return unreadBatches[Math.floor(unreadBatches.length / 2)] ?? [];
}

/**
 * Picks the runs of about ten batches, ever further apart, down to the oldest. It takes at most three runs per batch on average.
 */
function sampleRuns(runs: readonly Task[]): readonly Task[] {
  const batches = groupByStart(runs);
  const indexes = unique([...SAMPLE_INDEXES, ...SAMPLE_FRACTIONS.map((share) => Math.round(share * (batches.length - 1)))]);
  const tasks = indexes.toSorted((a, b) => a - b).flatMap((index) => batches[index] ?? []);
  return tasks.slice(0, SPOT_CHECK_RUNS * indexes.length);
}
