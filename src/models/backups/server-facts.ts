/** Completes what the cluster lists of backups that lie on a backup server. */

import type { ReadProblem } from '../../api/reading.ts';
import { parseVerification } from '../../pbs/snapshots/verification.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { doubtfulAmong } from '../backup-server/damage.ts';
import type { BackupCopy } from './copy.ts';
import { type ServerListing, siteAt } from './servers/listing.ts';

/** What a server will never show this token is hidden, as it would be without the server. Any other failure is silence. */
const PERMANENT_PROBLEMS: ReadonlySet<ReadProblem['kind']> = new Set(['forbidden', 'not-found', 'unsupported-by-this-release']);

/** @param copies those of one guest */
export function withServerFacts(
  copies: readonly BackupCopy[],
  listing: ServerListing | undefined,
  definitions: readonly StorageDefinition[],
): readonly BackupCopy[] {
  const doubtful = new Set([...groupBy(copies, ({ storage }) => storage).values()].flatMap(findDoubtfulCopies));
  return copies.map((copy) => {
    if (doubtful.has(copy)) return { ...copy, isDoubtful: true };
    if (copy.source !== 'dry-run' && copy.source !== 'log') return copy;
    const site = listing?.unjoined.get(copy.storage);
    if (site !== undefined && listing?.gaps.problems.some((problem) => leavesSiteUnread(problem, site)))
      return { ...copy, server: 'silent' };
    const isOnServer =
      site !== undefined || definitions.some((definition) => definition.storage === copy.storage && definition.plugin === 'pbs');
    return isOnServer ? { ...copy, server: 'not-asked' } : copy;
  });
}

/** A server that doesn't answer can't show its certificate, so any storage that no server has listed may be on it. */
function leavesSiteUnread({ kind, where: { server, datastore } }: ReadProblem, site: string): boolean {
  if (server === undefined || PERMANENT_PROBLEMS.has(kind)) return false;
  return datastore === undefined || site === siteAt({ server, datastore: datastore.replace(/\/.*/, '') });
}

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
