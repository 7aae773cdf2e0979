/** Lists the volumes among which `unused=true` searches. */

import { mergeGaps, NO_GAPS, type Reading, withGaps } from '../../api/reading.ts';
import type { BackupCopy } from '../../models/backups/copy.ts';
import { isListedByServer } from '../../models/backups/read-locations.ts';
import { listedCopies, type ServerListing } from '../../models/backups/servers/listing.ts';
import { readGuestSnapshots } from '../../models/backups/servers/read-guest-snapshots.ts';
import { readServerListing } from '../../models/backups/servers/read-listing.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { holdsDisks } from '../../pve/inventory/storage-kinds.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';
import { backupVolume } from '../../pve/storage/read-storage-content.ts';
import type { ContentQuery } from './configured-disks.ts';
import { matchesQuery, readVolumesByStorage, type StorageVolumes, toStorageVolumes } from './read-volumes.ts';
import type { PlacedVolume } from './volume-table.ts';

export interface Candidates {
  readonly results: readonly StorageVolumes[];
  readonly volumes: readonly PlacedVolume[];
  /** The shared storages for disks or backups that couldn't be listed. Another host may be writing to them. */
  readonly unreadShares: readonly string[];
}

export async function readCandidates(
  call: Call,
  query: ContentQuery,
  inventory: Inventory,
  storages: readonly Storage[],
): Promise<Reading<Candidates>> {
  // An ESXi storage lists that host's VMs as files to import.
  const matching = storages.filter((storage) => storage.plugin !== 'esxi' && matchesQuery(storage, query));
  const isOnServer = ({ plugin }: Storage): boolean => plugin === 'pbs';
  const [onServers, elsewhere] = await Promise.all([
    readServerStorages(call, query, inventory, matching.filter(isOnServer)),
    readVolumesByStorage(
      call,
      query,
      inventory,
      matching.filter((storage) => !isOnServer(storage)),
    ),
  ]);
  const results = [...elsewhere.data.results, ...onServers.data];
  const shares = matching.filter((storage) => storage.shared && (holdsDisks(storage) || storage.content.includes('backup')));
  const unreadShares = shares.filter((share) => !results.some(({ storage, isRead }) => storage === share && isRead));
  const volumes = results.flatMap((result) => result.volumes);
  return withGaps({ results, volumes, unreadShares: unreadShares.map(({ storage }) => storage) }, elsewhere, onServers);
}

/**
 * Asks a connected backup server for the backups of the VMIDs that no guest has, since an auditor can't list them through the
 * cluster. The cluster lists the storages that no server does.
 */
async function readServerStorages(
  call: Call,
  query: ContentQuery,
  inventory: Inventory,
  storages: readonly Storage[],
): Promise<Reading<readonly StorageVolumes[]>> {
  if (storages.length === 0) return withGaps([]);
  const { data: listing, ...listingGaps } = await readServerListing(call);
  const joined = storages.filter(({ storage }) => isListedByServer(listing, storage));
  const [fromServers, fromCluster] = await Promise.all([
    listing === undefined ? withGaps([]) : readStrayBackups(call, listing, query, inventory),
    readVolumesByStorage(
      call,
      query,
      inventory,
      storages.filter((storage) => !joined.includes(storage)),
    ),
  ]);
  const serverGaps = mergeGaps(listingGaps, listing?.gaps ?? NO_GAPS);
  const backupsOn = ({ storage }: Storage) => fromServers.data.filter(({ backup }) => backup?.storage === storage);
  const hasServerFailed = serverGaps.problems.length > 0;
  const results = [
    ...joined.map((storage) => toStorageVolumes(storage, backupsOn(storage), fromServers)),
    // The cluster's list replaces that of a server which has failed only if it is complete.
    ...fromCluster.data.results.map((result) => (hasServerFailed ? { ...result, isRead: result.isComplete } : result)),
  ];
  return withGaps(results, serverGaps, fromServers, fromCluster);
}

async function readStrayBackups(
  call: Call,
  listing: ServerListing,
  query: ContentQuery,
  { guests }: Inventory,
): Promise<Reading<readonly PlacedVolume[]>> {
  const taken = new Set<number | undefined>(guests.map(({ vmid }) => vmid));
  const isStray = ({ vmid }: BackupCopy): boolean => !taken.has(vmid) && (query.vmid === undefined || vmid === query.vmid);
  const ownGroups = listedCopies(listing).filter((copy) => isStray(copy) && copy.otherOwner === undefined);
  const formerGuests = ownGroups.flatMap(({ vmid, type }) => (vmid === undefined || type === undefined ? [] : { vmid, type }));
  const { data, ...gaps } = await readGuestSnapshots(call, listing, formerGuests);
  const volumes = listedCopies(data).flatMap(({ volid, ...copy }) => {
    if (volid === undefined || !isStray(copy)) return [];
    const backup = backupVolume({ ...copy, volid, format: copy.type === 'lxc' ? 'pbs-ct' : 'pbs-vm', source: 'content' });
    return { ...backup, otherOwner: copy.otherOwner };
  });
  return withGaps(volumes, gaps);
}
