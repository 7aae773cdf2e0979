/** Completes what the cluster lists of backups that lie on a backup server. */

import { type Gaps, type ReadProblem, ranOutOfTime } from '../../api/reading.ts';
import { parseVerification } from '../../pbs/snapshots/verification.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { doubtfulAmong } from '../backup-server/damage.ts';
import type { BackupCopy } from './copy.ts';
import { type ServerListing, siteAt, UNREAD_SITE } from './servers/listing.ts';

/** After these problems, a server is treated as if it weren't configured. Any other problem is temporary. */
const PERMANENT_PROBLEMS: ReadonlySet<ReadProblem['kind']> = new Set(['forbidden', 'not-found', 'unsupported-by-this-release']);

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

/** Returns `silent` after a temporary problem, or else `not-asked`; undefined if the storage isn't on a backup server. */
function whyServerUnread(
  storage: string,
  listing: ServerListing | undefined,
  definitions: readonly StorageDefinition[],
): BackupCopy['server'] {
  const site = listing?.sitesOfUnjoinedStorages.get(storage);
  if (listing !== undefined && site !== undefined) return mayBeUnreadForNow(site, listing.gaps) ? 'silent' : 'not-asked';
  const isOnServer = definitions.some((definition) => definition.storage === storage && definition.plugin === 'pbs');
  return isOnServer ? 'not-asked' : undefined;
}

function mayBeUnreadForNow(site: string, gaps: Gaps): boolean {
  return site === UNREAD_SITE || ranOutOfTime(gaps) || gaps.problems.some((problem) => leavesSiteUnread(problem, site));
}

/** Whether a temporary problem may be why this site wasn't listed. */
function leavesSiteUnread({ kind, where: { server, datastore } }: ReadProblem, site: string): boolean {
  if (server === undefined || PERMANENT_PROBLEMS.has(kind)) return false;
  // Storages are matched to a server by its certificate. If the whole server fails, that is unknown, so any site may be on it.
  if (datastore === undefined) return true;
  const withoutNamespace = datastore.replace(/\/.*/, '');
  return site === siteAt({ server, datastore: withoutNamespace });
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
