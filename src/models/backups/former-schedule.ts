/**
 * Decides how old the last backup of a guest that is in no enabled job can be, before it counts as too old.
 *
 * No job sets a limit for such a guest, so the schedule that it used to have shows what its owner expects. That is taken from a
 * disabled job, or from the *pauses*: the times between one backup and the next.
 *
 *     ages of its backups, in days   its jobs                 the newest backup is
 *     1.2, 2.2                       nightly, now disabled    recent
 *     3                              nightly, now disabled    too old
 *     3, 4, 5, 6, 7, 8, 9            none                     too old, because they were nightly
 *     7, 14, 21                      none                     recent, because they are weekly
 *
 * Pauses are taken only from a complete series: a storage's list of backups, or else a node's list of tasks. Logs are only
 * sampled, so the time between two logged backups means nothing.
 *
 * Times and ages are in seconds, and lists have the newest first.
 */

import { jobSelects } from '../../pve/backups/job-coverage.ts';
import type { BackupJob } from '../../pve/backups/read-jobs.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { isSameTimeOfDay, startedTogether } from '../../pve/tasks/streaks.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { allowedAge, DEFAULT_ALLOWED_AGE_S, fitsSchedule } from '../../util/time/schedule.ts';
import { listPauses, rhythmOf } from '../backup-server/rhythm.ts';
import type { BackupCopy } from './copy.ts';
import { groupByStart } from './history/due-jobs.ts';
import { type BackupHistory, type GuestResult, runsOn } from './history/history.ts';
import { resultBehind } from './history/run-copies.ts';
import { findDisabledJobs } from './near-miss.ts';

/** Eight days: a script that nothing is known about may run only weekly. */
export const MAX_GUESSED_AGE = DEFAULT_ALLOWED_AGE_S;

/** The lowest limit, even for hourly backups, so that disabling a job for a day's maintenance raises no alarm. */
export const MIN_AGE_WITHOUT_JOB = 36 * HOUR;

/**
 * The nodes' time zone isn't known here, so these are all tried, and the most lenient result counts. The zone matters
 * because a Friday's backup may be followed by a weekend's pause.
 */
const UTC_OFFSETS = [-12 * HOUR, 0, 12 * HOUR];

/** Two backups that are closer together than this were made by hand. */
const MIN_SCHEDULED_PAUSE = 0.75 * DAY;

/** A pause of up to this many times the usual one still counts as usual. */
const PAUSE_TOLERANCE = 1.5;

const WEEKEND_PAUSE_DAYS = 3;
/** The days between backups on weekdays, from a Friday back to the Friday before. */
const WORKING_WEEK_PAUSES = [1, 1, 1, 1, WEEKEND_PAUSE_DAYS];

interface GuestBackups {
  readonly guest: Guest;
  readonly usableCopies: readonly BackupCopy[];
  readonly results: readonly GuestResult[];
}

/**
 * Returns the maximum age in seconds of the guest's newest backup. Each storage's backups give a deadline, and the latest
 * counts.
 *
 * @param jobs including the disabled ones
 */
export function formerMaxAge(backups: GuestBackups, jobs: readonly BackupJob[], history: BackupHistory | undefined): number {
  const { guest, usableCopies, results } = backups;
  const newest = usableCopies[0]?.time;
  if (newest === undefined) return MAX_GUESSED_AGE;
  const deadlines = [...groupBy(usableCopies, ({ storage }) => storage)].map(([storage, copies]) => {
    const [last] = copies;
    const isByLogs = last.source === 'log';
    const times = isByLogs
      ? listTimesOfSeries(resultBehind(last, results)?.task, history)
      : copies.flatMap(({ time }) => time ?? []);
    // A job that names no storage may have written to this one. A task that is in no series was started by hand.
    const mayBeByJob = !isByLogs || times.length > 1;
    const storageJobs = jobs.filter((job) => mayBeByJob && (job.storage === undefined || job.storage === storage));
    return (last.time ?? 0) + maxAgeOnStorage(guest, times, storageJobs);
  });
  return Math.max(...deadlines) - newest;
}

/**
 * Returns when a backup task and the earlier ones like it began. Those are for the same single guest, or else for several guests
 * at the same time of day. If two tasks began together, nights with only one don't count: a weekly script may start with a
 * nightly job.
 */
function listTimesOfSeries(last: Task | undefined, history: BackupHistory | undefined): readonly number[] {
  if (last === undefined || history === undefined) return [];
  const isAlike = (task: Task): boolean => task.id === last.id && (task.id !== undefined || isSameTimeOfDay(task, last));
  const isLater = (task: Task): boolean => (task.start ?? 0) > (last.start ?? 0) && !startedTogether(task, last);
  const tasks = runsOn(history, last.node).map(({ task }) => task);
  const batches = groupByStart(tasks.filter((task) => isAlike(task) && !isLater(task)));
  return batches.filter(({ length }) => length >= (batches[0]?.length ?? 0)).map(([{ start = 0 }]) => start);
}

/** Tries three clues to the former schedule, the most telling first. */
function maxAgeOnStorage(guest: Guest, times: readonly number[], storageJobs: readonly BackupJob[]): number {
  // A disabled job explains the backups. Its schedule is known rather than guessed, so its limit can exceed eight days.
  const pauses = listPauses(dropThinnedBackups(times));
  const explainingJobs = findDisabledJobs(storageJobs, [guest]).filter((job) => fitsMostPauses(job, pauses));
  if (explainingJobs.length > 0) {
    const limit = Math.max(MIN_AGE_WITHOUT_JOB, strictestLimitOf(explainingJobs));
    // A script that rests at weekends fits a nightly job on most days too. It is left to the next clue, which allows for that.
    const wouldAlarmEverySunday = hasJustEndedWorkingWeek(pauses) && limit <= WEEKEND_PAUSE_DAYS * DAY;
    if (!wouldAlarmEverySunday) return limit;
  }

  // No disabled job explains them, but there are enough backups to show a rhythm of their own.
  const limitByRhythm = maxAgeByRhythm(times);
  if (limitByRhythm !== undefined) return clampGuess(limitByRhythm);

  // There are too few backups for that, so guess which job made them.
  const suspectedJobs = guessFormerJobs(guest, times, storageJobs);
  return suspectedJobs.length > 0 ? clampGuess(strictestLimitOf(suspectedJobs)) : MAX_GUESSED_AGE;
}

/** `allowedAge` is a job's interval with some slack: 36 hours for a nightly job. */
function strictestLimitOf(jobs: readonly BackupJob[]): number {
  return Math.min(...jobs.map(allowedAge));
}

/** Keeps a guessed limit between 36 hours and eight days. */
function clampGuess(limit: number): number {
  return Math.min(MAX_GUESSED_AGE, Math.max(MIN_AGE_WITHOUT_JOB, limit));
}

/** Most pauses are enough, so that a few missed nights don't rule the job out. */
function fitsMostPauses(job: BackupJob, pauses: readonly number[]): boolean {
  return pauses.filter((pause) => fitsSchedule(pause, job)).length > pauses.length / 2;
}

/** Whether the newest backups were made on five days in a row, after a weekend without any. */
function hasJustEndedWorkingWeek(pauses: readonly number[]): boolean {
  return WORKING_WEEK_PAUSES.every((days, at) => Math.round((pauses[at] ?? 0) / DAY) === days);
}

/** Returns the longest recent pause with some slack, or undefined if the backups are too few to show a rhythm. */
function maxAgeByRhythm(times: readonly number[]): number | undefined {
  const rhythms = UTC_OFFSETS.map((offset) => rhythmOf(dropThinnedBackups(times), offset));
  if (rhythms.some(({ interval }) => interval === undefined)) return undefined;
  return Math.max(...rhythms.map((rhythm) => rhythm.allowedAge));
}

/**
 * Drops the old backups that pruning has thinned out: of those from 5, 6, 7, 12, 19 and 26 days ago, it keeps the first three.
 * The cut comes after the oldest pause of the usual length, so a weekend between two working weeks stays in.
 */
function dropThinnedBackups(times: readonly number[]): readonly number[] {
  const pauses = listPauses(times);
  const usualPause = Math.max(DAY, ...pauses.slice(0, 2));
  const lastUsualIndex = pauses.findLastIndex((pause) => pause <= PAUSE_TOLERANCE * usualPause);
  // Pause n lies between backups n and n + 1, and both are kept.
  return times.slice(0, lastUsualIndex + 2);
}

/** Returns the jobs that may have made these few backups. */
function guessFormerJobs(guest: Guest, times: readonly number[], storageJobs: readonly BackupJob[]): readonly BackupJob[] {
  const [lastPause] = listPauses(times);
  // If the last two backups lie a week apart, a nightly job is ruled out.
  const possibleJobs = storageJobs.filter((job) => lastPause === undefined || lastPause <= allowedAge(job));
  const jobsNamingGuest = possibleJobs.filter((job) => namesGuest(job, guest));
  if (jobsNamingGuest.length > 0) return jobsNamingGuest;
  // The guest may have been taken out of any of the jobs, unless its backups look as if they were made by hand.
  const looksScheduled = lastPause !== undefined && lastPause >= MIN_SCHEDULED_PAUSE;
  return looksScheduled ? possibleJobs : [];
}

/** Whether a job's selection has the guest, even if the job is disabled. */
export function namesGuest(job: BackupJob, guest: Guest): boolean {
  if (job.selection.kind === 'all') return jobSelects(job, guest) === true;
  // A job that lists the guest or its pool names it, even if that job is limited to another node.
  const jobOnAnyNode = { ...job, node: undefined };
  return jobSelects(jobOnAnyNode, guest) === true;
}

/** Whether there are enough backups, over a long enough time, to show a schedule. */
export function showsSchedule(times: readonly number[]): boolean {
  return maxAgeByRhythm(times) !== undefined;
}

/**
 * Returns the guest's last successful backup task if it wrote outside the storages, as `vzdump --dumpdir` does, and the next one
 * isn't overdue. No list shows such backups, so the rhythm is taken from the tasks.
 */
export function recentDump(
  results: readonly GuestResult[],
  history: BackupHistory | undefined,
  now: number,
): GuestResult | undefined {
  const last = results.find(({ ok }) => ok);
  if (last?.isOutsideStorages !== true) return undefined;
  const limit = clampGuess(maxAgeByRhythm(listTimesOfSeries(last.task, history)) ?? MAX_GUESSED_AGE);
  return now - last.time <= limit ? last : undefined;
}
