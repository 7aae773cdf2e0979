/**
 * Notices that a guest's last backup is gone: last night's task saved VM 100 to `nas`, but `nas` no longer lists that backup.
 *
 * A *run* is the guest's result in one backup task, and a *copy* is one of its backups. Both are listed newest first.
 */

import { MINUTE } from '../../util/time/durations.ts';
import type { BackupCopy } from './copy.ts';
import type { GuestResult } from './history/history.ts';
import { resultBehind } from './history/run-copies.ts';

/**
 * Returns the guest's last successful run if the backup that it made is gone.
 *
 * @param wouldBeListed whether a complete list of the run's storage was read after the run had ended
 */
export function findVanishedBackup(
  results: readonly GuestResult[],
  copies: readonly BackupCopy[],
  wouldBeListed: (result: GuestResult) => boolean,
): GuestResult | undefined {
  const result = results.find(({ ok }) => ok);
  if (result === undefined) return undefined;
  // The logs say that it was deleted, or lies in a directory that its storage no longer uses. A list that has it overrules them.
  const isGoneByLogs = result.fate === 'deleted' || result.fate === 'astray';
  if (isGoneByLogs) {
    const isListedAnyway = resultBehind(copies[0], results) === result;
    return isListedAnyway ? undefined : result;
  }
  // Otherwise it is gone if a complete list has neither this backup nor a newer one.
  const isThereOrReplaced = copies.some(
    (copy) => copy.time === undefined || copy.time >= result.time - MINUTE || resultBehind(copy, results) === result,
  );
  if (isThereOrReplaced || result.isOutsideStorages === true) return undefined;
  return wouldBeListed(result) ? result : undefined;
}
