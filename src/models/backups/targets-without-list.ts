/**
 * Uses the logs of backup tasks to judge a job whose storage gives no list of a guest's backups. A *target* is a job with its
 * storage, a *run* is the guest's result in one backup task, and a *copy* is one backup.
 *
 *     the storage                                                  the logs decide
 *     refuses the token, or is off as it often is                  the target's `state`, in place of the list
 *     is *out of reach*: unreachable, or a plain directory         only whether the backups there have stopped (`hasStopped`)
 */

import type { Guest } from '../../pve/inventory/inventory.ts';
import { allowedAge } from '../../util/time/schedule.ts';
import type { BackupCopy } from './copy.ts';
import type { BackupHistory, GuestResult } from './history/history.ts';
import { ownBackupsBeginAt } from './history/lineage.ts';
import { type LogState, logStateOf } from './history/log-evidence.ts';
import { copyOfResult } from './history/run-copies.ts';
import { isOutOfReach, isTargetJudgedByLogs, type JobTarget } from './job-targets.ts';
import type { BackupEvidence, CoverageOptions } from './verdict.ts';

interface GuestWithResults extends Pick<BackupEvidence, 'guest' | 'usableCopies'> {
  /** When the guest was created, if known. */
  readonly created: number | undefined;
  readonly results: readonly GuestResult[];
}

/** Adds what the logs show to a target whose backups can't be listed. Other targets are returned unchanged. */
export function withLogEvidence(
  target: JobTarget,
  subject: GuestWithResults,
  history: BackupHistory,
  options: CoverageOptions,
): JobTarget {
  if (isTargetJudgedByLogs(target)) return { ...target, state: consultLogs(target, subject, history, options).state };
  if (!isOutOfReach(target)) return target;
  const { state, isNewestTooOld } = consultLogs(target, subject, history, options);
  const areLogsConclusive = state === 'logged';
  return { ...target, hasStopped: areLogsConclusive && isNewestTooOld };
}

function consultLogs(
  target: JobTarget,
  { guest, created, usableCopies, results: allResults }: GuestWithResults,
  history: BackupHistory,
  { now, maxAge }: CoverageOptions,
): { readonly state: LogState; readonly isNewestTooOld: boolean } {
  const { job, storage, isAwaited } = target;
  const results = allResults.filter((result) => result.storage === storage);
  const knownBackups = [...usableCopies, ...listBackupsOutOfReach(results, [target])];
  const newestBackupAt = knownBackups.find((copy) => copy.storage === storage)?.time;
  const freshSince = now - (maxAge ?? allowedAge(job));
  return {
    state: logStateOf(history, { guest, job, results, created, newestBackupAt, freshSince, now, isAwaited }),
    isNewestTooOld: newestBackupAt !== undefined && newestBackupAt < freshSince,
  };
}

/** Returns the backups that runs have logged on targets that are out of reach, unless they may be gone (`fate`). */
export function listBackupsOutOfReach(results: readonly GuestResult[], targets: readonly JobTarget[]): readonly BackupCopy[] {
  return results.flatMap((result) => {
    const target = targets.find((candidate) => isOutOfReach(candidate) && candidate.storage === result.storage);
    return target !== undefined && result.fate === 'kept' ? copyOfResult(result, target.storage) : [];
  });
}

/**
 * Returns the newest of these logged backups, unless the tasks show that it is of an earlier guest with this VMID. That has to be
 * checked here, because these backups are in no list, so the guest's creation may not have been looked up.
 */
export function findLastOwnBackup(history: BackupHistory, guest: Guest, backups: readonly BackupCopy[]): BackupCopy | undefined {
  const [newest] = backups;
  if (newest?.time === undefined) return newest;
  const times = backups.flatMap(({ time }) => time ?? []);
  return newest.time >= ownBackupsBeginAt(history, guest, times) ? newest : undefined;
}
