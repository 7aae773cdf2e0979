/** Words what qualifies the verdict on a restore. First lines, rows and notes share these clauses. */

import { formatAge, inSentence } from '../../answer/units.ts';
import { shortenError } from '../../logs/error-line.ts';
import { type BackupCopy, isDiskless } from './copy.ts';
import { describeDoubts } from './coverage-issues.ts';
import type { RestoreVerdict } from './restore.ts';

const MAX_NAMED_STORAGES = 3;
const MAX_QUOTED_CHARS = 180;

/**
 * Lists what speaks against the backup to restore, or leaves the verdict open, besides the volumes that it lacks.
 *
 * @param now seconds since the epoch
 */
export function listRestoreCatches(verdict: RestoreVerdict, now: number): readonly string[] {
  const { toRestore, isLogUnread, unreadRestores } = verdict;
  const catches = [
    ...describeDoubts(toRestore),
    failedRestoreText(verdict, now),
    isLogUnread && unreadLogText(toRestore),
    unreadRestores.length > 0 && "a restore has failed, and its log, which would name the backup, wasn't read",
    unsearchedText(verdict),
  ];
  return catches.filter((clause) => typeof clause === 'string');
}

function unreadLogText(backup: BackupCopy | undefined): string {
  if (backup?.source === 'log') return "some later tasks couldn't be read, and may have replaced or deleted its backup";
  if (isDiskless(backup)) return "the logs of its older backups weren't read, so one of them may hold a disk";
  return "the log of its backup wasn't read, so it isn't known which volumes that holds";
}

/** For example, `a restore of its backup to VMID 900 failed 30 min ago: out of space`. */
function failedRestoreText({ failedRestore }: RestoreVerdict, now: number): string | undefined {
  if (failedRestore === undefined) return undefined;
  const { task, why } = failedRestore;
  const statement = `a restore of its backup to VMID ${task.id} failed ${formatAge(task.end ?? now, now * 1000)}`;
  return why === undefined ? statement : `${statement}: ${shortenError(why, MAX_QUOTED_CHARS)}`;
}

/** For example, `storage usb (disabled) wasn't listed`. */
export function unsearchedText({ unsearched }: Pick<RestoreVerdict, 'unsearched'>): string | undefined {
  if (unsearched.length === 0) return undefined;
  const names = inSentence(unsearched, 'and', MAX_NAMED_STORAGES);
  return unsearched.length === 1 ? `storage ${names} wasn't listed` : `storages ${names} weren't listed`;
}
