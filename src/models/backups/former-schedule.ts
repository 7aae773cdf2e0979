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
 * Times and ages are in seconds, and lists have the newest first. `allowedAge(job)` is a job's interval with some slack: 36 hours
 * for a nightly job. `UNKNOWN_SCHEDULE` is eight days.
 */

import { jobSelects } from '../../pve/backups/job-coverage.ts';
import type { BackupJob } from '../../pve/backups/read-jobs.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { allowedAge, fitsSchedule, UNKNOWN_SCHEDULE } from '../../util/time/schedule.ts';
import { rhythmOf } from '../backup-server/rhythm.ts';
import type { BackupCopy } from './copy.ts';
import type { GuestRun } from './history/history.ts';
import { findDisabledJobs } from './near-miss.ts';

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

/**
 * Returns the maximum age in seconds of the guest's newest backup. Each storage's backups give a deadline, and the latest
 * counts.
 *
 * @param usableCopies newest first
 * @param jobs including the disabled ones
 */
export function formerMaxAge(guest: Guest, usableCopies: readonly BackupCopy[], jobs: readonly BackupJob[]): number {
  const newest = usableCopies[0]?.time;
  if (newest === undefined) return UNKNOWN_SCHEDULE;
  const deadlines = [...groupBy(usableCopies, ({ storage }) => storage)].map(([storage, copies]) => {
    const times = copies.flatMap(({ time }) => time ?? []);
    const storageJobs = jobs.filter((job) => job.storage === undefined || job.storage === storage);
    return (times[0] ?? 0) + maxAgeOnStorage(guest, times, storageJobs);
  });
  return Math.max(...deadlines) - newest;
}

/** Goes by a disabled job that fits the backups, or else by their pauses, or else by the jobs that may have made them. */
function maxAgeOnStorage(guest: Guest, times: readonly number[], storageJobs: readonly BackupJob[]): number {
  const byDisabledJob = maxAgeByDisabledJobs(times, findDisabledJobs(storageJobs, [guest]));
  return byDisabledJob ?? clampMaxAge(maxAgeByPauses(times) ?? maxAgeByLikelyJobs(guest, times, storageJobs));
}

/**
 * Returns the guest's last successful backup task if it wrote outside the storages, as `vzdump --dumpdir` does, and the next one
 * isn't overdue.
 */
export function recentDump(runs: readonly GuestRun[], now: number): GuestRun | undefined {
  const successes = runs.filter(({ ok }) => ok);
  const [last] = successes;
  if (last?.isOutside !== true) return undefined;
  return now - last.time <= clampMaxAge(maxAgeByPauses(successes.map(({ time }) => time))) ? last : undefined;
}

/**
 * Keeps a maximum age between 36 hours and eight days. An unknown one becomes eight days, because a script may run only weekly.
 */
function clampMaxAge(age = UNKNOWN_SCHEDULE): number {
  return Math.min(UNKNOWN_SCHEDULE, Math.max(MIN_AGE_WITHOUT_JOB, age));
}

/** Whether there are enough backups, over a long enough time, to show a schedule. */
export function showsSchedule(times: readonly number[]): boolean {
  return maxAgeByPauses(times) !== undefined;
}

/**
 * Returns the limit of the strictest job whose schedule fits most of the pauses, so that a few missed nights don't extend it.
 * Returns undefined if something other than these jobs seems to make the backups.
 */
function maxAgeByDisabledJobs(times: readonly number[], disabledJobs: readonly BackupJob[]): number | undefined {
  const pauses = listPauses(dropThinnedBackups(times));
  const fitsMostPauses = (job: BackupJob): boolean =>
    pauses.filter((pause) => fitsSchedule(pause, job)).length > pauses.length / 2;
  const fittingJobs = disabledJobs.filter(fitsMostPauses);
  if (fittingJobs.length === 0) return undefined;
  const maxAge = Math.max(MIN_AGE_WITHOUT_JOB, Math.min(...fittingJobs.map(allowedAge)));
  // A script that rests at weekends fits a nightly job on most days, but mustn't raise an alarm every Sunday.
  const endsWorkingWeek = WORKING_WEEK_PAUSES.every((days, at) => Math.round((pauses[at] ?? 0) / DAY) === days);
  const allowsWeekend = maxAge > WEEKEND_PAUSE_DAYS * DAY;
  return endsWorkingWeek && !allowsWeekend ? undefined : maxAge;
}

function listPauses(times: readonly number[]): readonly number[] {
  return times.slice(1).map((time, at) => (times[at] ?? time) - time);
}

/** Undefined if the backups are too few to show a schedule. */
function maxAgeByPauses(times: readonly number[]): number | undefined {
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

/**
 * Returns the maximum age by the strictest job that may have made these backups. Its schedule must allow the pause between
 * the last two. Jobs that still name the guest are preferred; others count only if that pause looks scheduled.
 */
function maxAgeByLikelyJobs(
  guest: Guest,
  [newest = 0, previous]: readonly number[],
  storageJobs: readonly BackupJob[],
): number | undefined {
  const pause = previous === undefined ? undefined : newest - previous;
  const fittingJobs = storageJobs.filter((job) => (pause ?? 0) <= allowedAge(job));
  const namingJobs = fittingJobs.filter((job) => namesGuest(job, guest));
  const looksScheduled = (pause ?? 0) >= MIN_SCHEDULED_PAUSE;
  const formerJobs = namingJobs.length === 0 && looksScheduled ? fittingJobs : namingJobs;
  return formerJobs.length === 0 ? undefined : Math.min(...formerJobs.map(allowedAge));
}

/** Whether a job's selection has the guest, even if the job is disabled. */
export function namesGuest(job: BackupJob, guest: Guest): boolean {
  if (job.selection.kind === 'all') return jobSelects(job, guest) === true;
  // A job that lists the guest or its pool names it, even if that job is limited to another node.
  const jobOnAnyNode = { ...job, node: undefined };
  return jobSelects(jobOnAnyNode, guest) === true;
}
