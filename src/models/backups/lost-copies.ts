/** Second copies that have stopped. The guest's other job keeps it covered, so only the history of its backups shows the loss. */

import type { BackupJob } from '../../pve/backups/read-jobs.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { DAY } from '../../util/time/durations.ts';
import { allowedAge } from '../../util/time/schedule.ts';
import { MIN_AGE_WITHOUT_JOB, namesGuest, showsSchedule } from './former-schedule.ts';
import type { BackupEvidence } from './verdict.ts';

/** How long a lost copy is reported once the guest has missed a backup. After that, the loss is taken to be intended. */
const REPORTED_FOR_SECONDS = 30 * DAY;

/** A job that used to back a guest up. It is disabled, or it no longer selects the guest. */
export interface LostCopy {
  readonly job: BackupJob;
  readonly storage: string;
  /** Age in seconds of the newest usable backup there. */
  readonly age: number;
}

type History = Pick<BackupEvidence, 'guest' | 'usableCopies' | 'targets'>;

/**
 * Finds the storages that got regular backups of the guest until lately, but that none of its jobs writes to now.
 *
 * @param jobs including the disabled ones
 */
export function findLostCopies(history: History, jobs: readonly BackupJob[], now: number): readonly LostCopy[] {
  const { guest, usableCopies, targets = [] } = history;
  const copiesWithoutJob = usableCopies.filter(({ storage }) => targets.every((target) => target.storage !== storage));
  return [...groupBy(copiesWithoutJob, ({ storage }) => storage)].flatMap(([storage, copies]) => {
    const times = copies.flatMap(({ time }) => time ?? []);
    const [last, previous] = times;
    if (last === undefined || previous === undefined || !wasSecondCopy(history, last)) return [];
    const storageJobs = jobs.filter((job) => job.storage === storage);
    const formerJobs = listFormerJobs(guest, storageJobs, times);
    const job = formerJobs.find((formerJob) => hasStoppedLately(formerJob, last - previous, now - last));
    return job === undefined ? [] : [{ job, storage, age: now - last }];
  });
}

/** Returns those of a storage's jobs that may have made the guest's backups there; none if the guest is excluded on purpose. */
function listFormerJobs(
  guest: History['guest'],
  storageJobs: readonly BackupJob[],
  backupTimes: readonly number[],
): readonly BackupJob[] {
  if (storageJobs.some(({ selection }) => selection.kind === 'all' && selection.exclude.includes(guest.vmid))) return [];
  const namingJobs = storageJobs.filter((job) => namesGuest(job, guest));
  if (namingJobs.length > 0) return namingJobs;
  // The guest may have been taken out of a job. That is assumed only for regular backups, since others were made by hand.
  return showsSchedule(backupTimes) ? storageJobs.filter(({ enabled }) => enabled) : [];
}

/**
 * Whether a backup from this time was made besides those of today's jobs: all of these had saved the guest before, and one
 * had done so repeatedly. Otherwise they have simply replaced the former job.
 */
function wasSecondCopy({ usableCopies, targets = [] }: History, time: number): boolean {
  const earlierBackupsPerJob = targets.map(
    ({ storage }) =>
      usableCopies.filter((copy) => copy.storage === storage && copy.time !== undefined && copy.time < time).length,
  );
  return earlierBackupsPerJob.every((count) => count > 0) && earlierBackupsPerJob.some((count) => count > 1);
}

/** @param lastPause the time between the last two backups, in seconds */
function hasStoppedLately(job: BackupJob, lastPause: number, age: number): boolean {
  const allowed = Math.max(MIN_AGE_WITHOUT_JOB, allowedAge(job));
  const followedSchedule = lastPause <= allowed;
  return followedSchedule && age > allowed && age <= allowed + REPORTED_FOR_SECONDS;
}
