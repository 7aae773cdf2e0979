/**
 * Finds the jobs that have stopped backing a guest up, while another job hides that by keeping it covered.
 *
 * Say that VM 100 is in a nightly job to `nas` and in a weekly job to `offsite`. If its newest backup on `offsite` is nine days
 * old, the weekly job is late, however fresh the backup on `nas` is.
 */

import type { BackupJob } from '../../pve/backups/read-jobs.ts';
import { uniqueBy } from '../../util/collections/unique.ts';
import { allowedAge } from '../../util/time/schedule.ts';
import type { BackupCopy } from './copy.ts';
import type { JobTarget } from './job-targets.ts';

/** A job whose storage lacks a recent backup of a guest. */
export interface LateJob {
  readonly job: BackupJob;
  readonly storage: string;
  /** Age in seconds of the newest usable backup there, if there is one. */
  readonly age: number | undefined;
  /** True if only the tasks' logs show the backups there. */
  readonly isByLogs: boolean;
}

/**
 * Returns at most one late job per storage.
 *
 * @param targets the guest's jobs, each with its storage
 * @param usableCopies the guest's backups, newest first
 * @param guestAge in seconds
 */
export function findLateJobs(
  targets: readonly JobTarget[],
  usableCopies: readonly BackupCopy[],
  now: number,
  guestAge: number,
): readonly LateJob[] {
  const late = targets.flatMap(({ job, storage, state }): LateJob[] => {
    const isByLogs = state === 'logged';
    const areBackupsKnown = state === 'read' || isByLogs;
    const time = usableCopies.find((copy) => copy.storage === storage)?.time;
    const age = time === undefined ? undefined : now - time;
    // If the storage has no backup at all, the guest has gone without one since its creation.
    const timeWithoutBackup = age ?? guestAge;
    return areBackupsKnown && timeWithoutBackup > allowedAge(job) ? [{ job, storage, age, isByLogs }] : [];
  });
  return uniqueBy(late, ({ storage }) => storage);
}
