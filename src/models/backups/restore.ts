/**
 * The one judge of "Can I restore it?". First lines, rows, counts and pages only word its verdict.
 *
 *     the best backup of a guest in a nightly job         canRestore   restorable
 *     is last night's, and holds all its data             yes          fresh
 *     is last month's                                     yes          old
 *     leaves out a data disk                              partly       fresh
 *     logged an error, or has just failed to restore      unknown      fresh
 *     is in doubt, or its log couldn't be read            unknown      unseen
 *     doesn't exist, or holds no disk                     no           none
 *     the same, but a disabled storage wasn't listed      unknown      none
 */

import type { Task } from '../../pve/tasks/read-tasks.ts';
import { bestCopy, copyToRestore } from './best-copy.ts';
import { type BackupCopy, isDiskless } from './copy.ts';
import { isBeyondDoubt } from './doubts.ts';
import { findRestoreAttempts, type RestoreAttempts } from './history/restore-attempts.ts';
import { findUnreadLogs } from './history/unread-logs.ts';
import type { LeftOut } from './left-out.ts';
import { type Contents, leftOutOfBackup } from './left-out-of-backup.ts';

/**
 * Whether a guest could be restored, from however old a backup.
 * - `yes`: the backup to restore is this guest's and holds its data, and nothing casts doubt on it
 * - `partly`: the same, but it lacks a volume
 * - `no`: every backup storage was listed, and none has a usable backup with a disk
 */
export const RESTORE_VERDICTS = ['yes', 'partly', 'no', 'unknown'] as const;
export type CanRestore = (typeof RESTORE_VERDICTS)[number];

/** How recent the best backup is. `none` means that none was found, and `unseen` that none can be confirmed. */
export type Restorable = 'fresh' | 'old' | 'none' | 'unseen';

export interface RestoreEvidence extends Contents {
  /** The last backup that a log shows in a place that can't be reached or listed. */
  readonly outOfReach: BackupCopy | undefined;
  /** A backup from this time or later is fresh. Infinite if no limit is known. */
  readonly freshSince: number;
  /** True if it may have a fresh backup that wasn't seen. */
  readonly mayHaveFresh: boolean;
  /** True if it may have backups on a storage that should have given a list. */
  readonly mayHaveUnseen: boolean;
  /** Names all the backup storages that gave no list, also those that aren't expected to. */
  listUnsearched(): readonly string[];
}

export interface RestoreVerdict extends RestoreAttempts {
  readonly canRestore: CanRestore;
  readonly restorable: Restorable;
  /** The one backup that answers name. */
  readonly toRestore: BackupCopy | undefined;
  /** True if that isn't known to be fresh. */
  readonly isOld: boolean;
  /** What that backup lacks. */
  readonly lacks: LeftOut;
  /** The best that was found. It is newer than `toRestore` if it is a synced copy to which no storage leads. */
  readonly best: BackupCopy | undefined;
  /** True if it isn't known what the backup holds or whether it is left, because a log or a list of tasks wasn't read. */
  readonly isLogUnread: boolean;
  /** The tasks whose logs could change the verdict. */
  readonly logsToRead: readonly Task[];
  /** The backup storages that gave no list. Only set if `restorable` is `none`. */
  readonly unsearched: readonly string[];
}

/** All that is known of the backup to restore. */
type Choice = Omit<RestoreVerdict, 'canRestore' | 'restorable' | 'unsearched'>;

export function judgeRestore(evidence: RestoreEvidence): RestoreVerdict {
  const choice = chooseBackup(evidence);
  const restorable = judgeRestorable(choice, evidence);
  const verdict = (canRestore: CanRestore, unsearched: readonly string[] = []) => ({
    canRestore,
    restorable,
    unsearched,
    ...choice,
  });
  if (restorable === 'unseen') return verdict('unknown');
  if (restorable !== 'none') return verdict(judgeBackup(choice));
  // No backup can hold the passed-through drive that a VM boots from.
  if (choice.toRestore !== undefined && choice.lacks.bootDevice !== undefined) return verdict('no');
  const unsearched = evidence.listUnsearched();
  return verdict(unsearched.length === 0 && areAllEmpty(evidence) ? 'no' : 'unknown', unsearched);
}

function chooseBackup(evidence: RestoreEvidence): Choice {
  const { candidates, outOfReach, freshSince } = evidence;
  const toRestore = copyToRestore(candidates, freshSince) ?? outOfReach;
  return {
    toRestore,
    isOld: (toRestore?.time ?? 0) < freshSince,
    lacks: leftOutOfBackup(toRestore, evidence),
    best: bestCopy(candidates, freshSince),
    ...findUnreadLogs(toRestore, candidates, evidence),
    ...findRestoreAttempts(toRestore, evidence),
  };
}

function judgeRestorable({ toRestore, best, lacks, isLogUnread }: Choice, evidence: RestoreEvidence): Restorable {
  const { freshSince, mayHaveFresh, mayHaveUnseen } = evidence;
  if (toRestore === undefined) return mayHaveFresh || mayHaveUnseen ? 'unseen' : 'none';
  // Without a log or a list of files, its disks may have been excluded only after the backup.
  const isKnownToBeEmpty = isDiskless(toRestore) || lacks.bootDevice !== undefined;
  if (lacks.loss === 'all') return isKnownToBeEmpty ? 'none' : 'unseen';
  if (best === undefined || !isBeyondDoubt(toRestore) || lacks.isUnread || isLogUnread) return 'unseen';
  if (isBeyondDoubt(best) && (best.time ?? 0) >= freshSince) return 'fresh';
  return mayHaveFresh ? 'unseen' : 'old';
}

/** Whether all of the guest's usable backups are known, and known to hold no disk. That includes having none. */
function areAllEmpty({ candidates, mayHaveFresh, mayHaveUnseen }: RestoreEvidence): boolean {
  return !mayHaveFresh && !mayHaveUnseen && candidates.every(isDiskless);
}

/** Judges a backup that exists and is the guest's own. */
function judgeBackup({ toRestore, lacks, failedRestore, unreadRestores }: Choice): CanRestore {
  const mayHaveFailedToRestore = failedRestore?.mayBeBackupsFault === true || unreadRestores.length > 0;
  if (toRestore?.hasLoggedError || mayHaveFailedToRestore) return 'unknown';
  return lacks.loss === 'nothing' ? 'yes' : 'partly';
}
