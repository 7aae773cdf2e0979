/**
 * Finds the jobs whose last run on a node took much longer than usual. That is a fact to read, and no fault.
 *
 * The *usual* run is the median of the job's earlier successes on that node. The task list gives their lengths, and the schedule
 * says whose they are. After a change of the schedule or the clocks that can be wrong, so the usual run's log must confirm it.
 */

import { greatest, sum } from 'd3-array';
import { formatDuration, shortList } from '../../answer/units.ts';
import { findDueJobs } from '../../models/backups/history/due-jobs.ts';
import {
  type BackupHistory,
  type BackupRun,
  hasLoggedCommand,
  lacksWholeLog,
  runsOn,
} from '../../models/backups/history/history.ts';
import { lastRunsOf } from '../../models/backups/history/job-results.ts';
import { type Search, tasksOf } from '../../models/backups/history/log-search.ts';
import type { GuestPart } from '../../pve/backups/backup-log.ts';
import { jobMaySelect } from '../../pve/backups/job-coverage.ts';
import { type BackupJob, backupJobTitle } from '../../pve/backups/read-jobs.ts';
import { labelledInSentence } from '../../pve/inventory/guest-names.ts';
import { hasSucceeded, type Task } from '../../pve/tasks/read-tasks.ts';
import { derivedBy } from '../../util/collections/derive.ts';
import { MINUTE } from '../../util/time/durations.ts';

const MIN_EARLIER_RUNS = 3;
const MAX_EARLIER_RUNS = 14;
/** A slow run takes at least twice as long as the usual one, and at least this much longer. */
const MIN_EXTRA_S = 10 * MINUTE;

export function lengthOf({ start = 0, end = start }: Task): number {
  return end - start;
}

/** Wants the log of the usual run, if the job's last run on the node was slow. */
export function searchUsualRun({ id }: BackupJob, node: string): Search {
  return (history) => {
    const slowRuns = history.jobs.flatMap((job) => (job.id === id ? findSlowRuns(history, job) : []));
    return tasksOf(slowRuns.map(([, usual]) => usual)).filter((task) => task.node === node);
  };
}

/** Returns each of the job's slow last runs with its usual run. It is cached, because every node's search asks for it. */
const findSlowRuns = derivedBy((history: BackupHistory, job: BackupJob) => {
  const longRuns = lastRunsOf(history, job).filter(({ task }) => hasSucceeded(task) && lengthOf(task) >= MIN_EXTRA_S);
  return longRuns.flatMap((last) => {
    const usual = findUsualRun(history, job, last);
    if (usual === undefined) return [];
    const usualLength = lengthOf(usual.task);
    return lengthOf(last.task) - usualLength >= Math.max(usualLength, MIN_EXTRA_S) ? [[last, usual] as const] : [];
  });
});

/** Counts only the runs that began when no other job of that node was due. */
function findUsualRun(history: BackupHistory, job: BackupJob, last: BackupRun): BackupRun | undefined {
  const { node } = last.task;
  const runs = runsOn(history, node);
  const guests = history.guests.filter((guest) => guest.node === node);
  const jobs = history.jobs.filter((other) => other.enabled && guests.some((guest) => jobMaySelect(other, guest)));
  const dueJobs = findDueJobs(tasksOf(runs), jobs);
  const isOwn = ({ task }: BackupRun): boolean => dueJobs.get(task)?.every((due) => due === job) === true;
  const earlier = runs.slice(runs.indexOf(last) + 1).filter((run) => isOwn(run) && hasSucceeded(run.task));
  const byLength = earlier.slice(0, MAX_EARLIER_RUNS).sort((a, b) => lengthOf(a.task) - lengthOf(b.task));
  return byLength.length < MIN_EARLIER_RUNS ? undefined : byLength[Math.floor(byLength.length / 2)];
}

/** For example, `The last run of job nightly on pve2 took 1.4 h, usually 21 min; most of the extra time went to 105 (shop)`. */
export function describeSlowRuns(history: BackupHistory, job: BackupJob) {
  const confirmed = findSlowRuns(history, job).filter(([, usual]) => hasLoggedCommand(usual) && usual.jobs.includes(job));
  return confirmed.map(([last, usual]) => {
    const { task } = last;
    const lengths = `${formatDuration(lengthOf(task))}, usually ${formatDuration(lengthOf(usual.task))}`;
    const place = locateExtraTime(history, last, usual);
    const where = place === undefined ? '' : `; most of the extra time went to ${place}`;
    return { task, text: `The last run of job ${backupJobTitle(job)} on ${task.node} took ${lengths}${where}` };
  });
}

/** Says what took over half of the extra time, if any one thing did. */
function locateExtraTime({ guests }: BackupHistory, last: BackupRun, usual: BackupRun): string | undefined {
  if (last.log === undefined || usual.log === undefined || [last, usual].some(lacksWholeLog)) return undefined;
  if ([...last.log.guests, ...usual.log.guests].some(({ took }) => took === undefined)) return undefined;
  const half = (lengthOf(last.task) - lengthOf(usual.task)) / 2;
  const inGuests = (parts: readonly GuestPart[]): number => sum(parts, ({ took }) => took);
  if (inGuests(last.log.guests) - inGuests(usual.log.guests) < half) return 'waiting for another backup, or to a hook script';

  const usualParts = new Map(usual.log.guests.map((part) => [part.vmid, part]));
  const extraOf = ({ vmid, took = 0 }: GuestPart): number => took - (usualParts.get(vmid)?.took ?? 0);
  const added = last.log.guests.filter(({ vmid }) => !usualParts.has(vmid));
  const readInFull = last.log.guests.filter(({ vmid, isReadInFull }) => isReadInFull && !usualParts.get(vmid)?.isReadInFull);
  const names = (parts: readonly GuestPart[]): string =>
    shortList(
      parts.map(({ vmid }) => labelledInSentence(vmid, guests)),
      3,
    );
  if (sum(added, extraOf) > half) return `${names(added)}, new in this job on that node`;
  if (sum(readInFull, extraOf) > half) return `reading ${names(readInFull)} in full, for lack of a dirty bitmap`;
  const slowest = greatest(last.log.guests, extraOf);
  return slowest && last.log.guests.length > 1 && extraOf(slowest) > half ? names([slowest]) : undefined;
}
