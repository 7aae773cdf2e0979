/** Completes what the cluster lists of backups that lie on a backup server. */

import { parseVerification } from '../../pbs/snapshots/verification.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { doubtfulAmong } from '../backup-server/damage.ts';
import type { BackupCopy } from './copy.ts';
import type { ServerListing } from './servers/listing.ts';

/**
 * Adds three fields to one guest's backups:
 * - `mayBeGone`, if only a log shows a backup, and its datastore seems to be empty
 * - `isDoubtful`, if a backup may share data with one that failed verification
 * - `server`, if only its backup server could show its verification. It says why that server didn't.
 *
 * @param listing what the configured backup servers have listed themselves
 */
export function withServerFacts(
  copies: readonly BackupCopy[],
  listing: ServerListing | undefined,
  definitions: readonly StorageDefinition[],
): readonly BackupCopy[] {
  const doubtful = new Set([...groupBy(copies, ({ storage }) => storage).values()].flatMap(findDoubtfulCopies));
  return copies.map((copy) => {
    if (doubtful.has(copy)) return { ...copy, isDoubtful: true };
    if (copy.source === 'log' && listing?.seemEmpty?.has(copy.storage))
      return { ...copy, mayBeGone: { sign: 'empty-datastore' }, server: 'not-asked' };
    // Neither a prune dry run nor a task's log shows a verification.
    const lacksVerification = copy.source === 'dry-run' || copy.source === 'log';
    const server = lacksVerification ? whyServerUnread(copy.storage, listing, definitions) : undefined;
    return server === undefined ? copy : { ...copy, server };
  });
}

/** Returns `silent` if a read of its server failed, or else `not-asked`; undefined if the storage isn't on a backup server. */
function whyServerUnread(
  storage: string,
  listing: ServerListing | undefined,
  definitions: readonly StorageDefinition[],
): BackupCopy['server'] {
  if (listing?.silent?.has(storage)) return 'silent';
  const isOnServer = definitions.some((definition) => definition.storage === storage && definition.plugin === 'pbs');
  return isOnServer ? 'not-asked' : undefined;
}

/** Takes a guest's copies on one storage, and returns those that a failed verification of another puts in doubt. */
function findDoubtfulCopies(copies: readonly BackupCopy[]): readonly BackupCopy[] {
  if (!copies.some(({ source, verification }) => source === 'content' && verification === 'failed')) return [];
  const snapshots = copies.map((copy) => ({
    copy,
    time: copy.time ?? 0,
    finished: copy.unfinished !== true,
    verification: parseVerification(copy.verification, copy.verifyTask),
  }));
  return [...doubtfulAmong(snapshots)].map(({ copy }) => copy);
}
