/**
 * Lists the backups on a set of storages (*places*), each from the best source.
 *
 * Say that the cluster has the storages `nas` and `pbs`. If the backup server behind `pbs` is configured with a token of its own,
 * it is asked directly, and its backups are returned in `listing`. Only `nas` is then listed through the cluster, and is returned
 * in `readings`. Without such a token, both are.
 */

import { attempt, attemptReading } from '../../api/attempt.ts';
import { fanOut } from '../../api/fan-out.ts';
import { textOf } from '../../api/lenient.ts';
import { type Reading, type ReadProblem, withGaps } from '../../api/reading.ts';
import { parseVerification } from '../../pbs/snapshots/verification.ts';
import type { Call } from '../../pve/api/call.ts';
import { type BackupList, readStorageBackups } from '../../pve/storage/read-backups.ts';
import { readStorageDefinitions } from '../../pve/storage/read-storage.ts';
import type { StorageLocation } from './backup-locations.ts';
import type { BackupCopy, GuestId } from './copy.ts';
import { markUnfinishedSnapshots } from './mark-unfinished.ts';
import type { ServerListing } from './servers/listing.ts';
import { readServerListing } from './servers/read-listing.ts';
import { readGroupSharing } from './servers/read-shared-groups.ts';

export type ListedCopies = Reading<readonly BackupCopy[]> & Pick<BackupList, 'isRefused'>;

export interface SearchedStorages {
  /** What the configured backup servers hold. The storages that they list are in neither of the lists below. */
  readonly listing: ServerListing | undefined;
  /** The storages that the cluster was asked about; `reading` is undefined if it came to no request. */
  readonly readings: readonly { readonly place: StorageLocation; readonly reading: ListedCopies | undefined }[];
  /** The storages that the cluster can't reach. */
  readonly unreachable: readonly ReadProblem[];
}

/**
 * Lists the backups of all guests, or of one.
 *
 * @param unreachable the problems of the storages that the cluster can't reach, which a backup server may list all the same
 */
export async function readLocations(
  call: Call,
  places: readonly StorageLocation[],
  unreachable: readonly ReadProblem[],
  guest?: GuestId,
): Promise<Reading<SearchedStorages>> {
  const pendingListing = readServerListing(call);
  // Without the privileges, nothing shows whether a list is complete. No storage is asked then, and none is blamed.
  const privileges = attempt({}, call.rights.listed);
  // Only a storage on a backup server has to wait for the servers' listing. The others are read at once.
  const readUnlessServerLists = async (place: StorageLocation): Promise<ListedCopies | undefined> => {
    if (place.plugin === 'pbs' && isListedByServer((await pendingListing).data, place.storage)) return undefined;
    return (await privileges).data && readLocation(call, place, guest);
  };
  const [{ data: listing, ...gaps }, clusterLists, privilegeGaps] = await Promise.all([
    pendingListing.then((reading) => addGroupSharing(call, reading)),
    fanOut(call, places, ({ node, storage }) => ({ node, storage }), readUnlessServerLists),
    privileges,
  ]);
  const readingByPlace = new Map(clusterLists.results.map(({ item, data }) => [item, data]));
  const searched: SearchedStorages = {
    listing,
    readings: places
      .filter(({ storage }) => !isListedByServer(listing, storage))
      .map((place) => ({ place, reading: readingByPlace.get(place) })),
    unreachable: unreachable.filter(({ where }) => !isListedByServer(listing, where.storage)),
  };
  return withGaps(searched, gaps, clusterLists.gaps, privilegeGaps);
}

/** Adds to the listing which guests' backups lie in a place to which another cluster backs up the same VMID. */
async function addGroupSharing(
  call: Call,
  reading: Reading<ServerListing | undefined>,
): Promise<Reading<ServerListing | undefined>> {
  const { data: listing } = reading;
  // No server was asked if the storages' settings couldn't be read, and comparing clusters needs them too.
  if (listing === undefined || listing.identities.length === 0) return reading;
  return withGaps({ ...listing, sharing: await readGroupSharing(call, listing) }, reading);
}

/** Lists one storage through the cluster, and marks the backups that are unfinished, or need another caveat. */
async function readLocation(call: Call, place: StorageLocation, guest?: GuestId): Promise<ListedCopies> {
  const listed = await readStorageBackups(call, { ...place, vmid: guest?.vmid, type: guest?.type });
  const reading = { ...listed, data: await markUnfinishedSnapshots(call, listed.data) };
  // Verifications come from a backup server, and stranded backups from a directory, so a storage needs at most one of these.
  const hasFailedVerification = reading.data.some(({ verification }) => verification === 'failed');
  if (hasFailedVerification) return markSyncedFailures(call, place, reading);
  if (place.isUnmounted !== true) return reading;
  // The shared storage isn't mounted on this node, so these backups are stranded on the node's root file system.
  return { ...reading, data: reading.data.map((backup) => ({ ...backup, strandedOn: place.node })) };
}

/**
 * Changes `failed` to `failed-elsewhere` where the verification ran on another datastore. A sync copies that result along
 * with the backup, and the cluster's list doesn't tell the two apart. If the storage's datastore is unknown, nothing
 * changes.
 */
async function markSyncedFailures(call: Call, { storage }: StorageLocation, reading: ListedCopies): Promise<ListedCopies> {
  const { data: definitions } = await attemptReading(() => readStorageDefinitions(call));
  const datastore = definitions?.find((definition) => definition.storage === storage)?.backupServer?.datastore;
  const stateOf = ({ verification, verifyTask }: BackupCopy): string | undefined =>
    parseVerification(verification, verifyTask, { datastore: textOf(datastore) })?.state ?? verification;
  return { ...reading, data: reading.data.map((copy) => ({ ...copy, verification: stateOf(copy) })) };
}

/** Whether a configured backup server has listed this storage itself, so that the cluster needn't. */
export function isListedByServer(listing: ServerListing | undefined, storage: string | undefined): boolean {
  const storagesOnServers = listing?.joined ?? [];
  return storagesOnServers.some((listed) => listed.storage === storage);
}
