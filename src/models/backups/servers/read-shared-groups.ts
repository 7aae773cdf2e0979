/**
 * Reads what is needed to tell whether two clusters back up into the same *group*, which should hold one guest's snapshots.
 *
 * If north and south each have a VM 100, and back it up to the same namespace as the same user, both write to the group `vm/100`.
 * For north, the result then says that this group is shared with south. shared-groups.ts decides that; this file asks each
 * cluster for its storages, guests and jobs.
 *
 * A *place* is a namespace of a datastore on one backup server.
 */

import { attempt } from '../../../api/attempt.ts';
import { withTimeout } from '../../../api/call.ts';
import { oncePerCall } from '../../../api/call-cache.ts';
import type { Call } from '../../../pve/api/call.ts';
import { readVisibleJobs } from '../../../pve/backups/read-jobs.ts';
import { readInventory } from '../../../pve/inventory/read-inventory.ts';
import { readClusterIdentity } from '../../../pve/maintenance/read-cluster-identity.ts';
import { readStorageDefinitions, type StorageDefinition } from '../../../pve/storage/read-storage.ts';
import { unique } from '../../../util/collections/unique.ts';
import { LIMIT_MS } from '../../../util/time/limits.ts';
import type { GroupSharing, ServerListing } from './listing.ts';
import { placeKey } from './mirrors.ts';
import type { Target } from './ownership.ts';
import { countConfiguredClusters, otherClustersOf, readClusterClaims } from './read-claims.ts';
import { findSharedGroups, type Writer } from './shared-groups.ts';

/** The part of a call's remaining time that one step of asking can use. The cluster's own backups are still to be read. */
const TIME_SHARE = 1 / 4;

/** Where this cluster backs up to, and how long another cluster gets to say whether it does too. */
interface Inquiry {
  readonly configuredServers: ServerListing['identities'];
  readonly ownPlaceKeys: ReadonlySet<string>;
  /** The `host:port` by which this cluster's storages reach those places. */
  readonly ownAddresses: ReadonlySet<string>;
  waitMs(): number;
}

/**
 * Finds the groups that this cluster shares with others. Returns undefined for a question about one cluster, which asks no other.
 * A cluster that can't be read isn't reported as missing here, because it reports that itself.
 *
 * Source: as `readClusterClaims`. For clusters with a namespace in common, also `readVisibleJobs` and `readClusterIdentity`.
 *
 * @param listing what the backup servers hold for this cluster
 */
export async function readGroupSharing(call: Call, listing: ServerListing): Promise<GroupSharing | undefined> {
  if (call.allClusters === undefined) return undefined;
  // This cluster's storages that were matched to a namespace which a configured backup server has `listed`.
  const ownStorages = listing.joined;
  const { data: definitions } = await readStorageDefinitions(call);
  const ownDefinitions = definitions.filter((each) => ownStorages.some(({ storage }) => storage === each.storage));
  const inquiry: Inquiry = {
    configuredServers: listing.identities,
    ownPlaceKeys: new Set(ownStorages.map(({ listed }) => placeKey(listed))),
    ownAddresses: new Set(ownDefinitions.map(addressOf)),
    waitMs: () => Math.min(LIMIT_MS.otherCluster, call.remaining() * TIME_SHARE),
  };

  const answers = await Promise.all(otherClustersOf(call).map((cluster) => readWriter(cluster, inquiry)));
  const otherClusters = answers.filter((answer) => answer !== undefined);
  const otherClusterCount = countConfiguredClusters([call.session]) - 1;
  const areAllRead = otherClusters.length >= otherClusterCount;

  // Keep the clusters that have a storage in one of these places, or may have one that their token can't see.
  const neighbours = otherClusters.filter(({ targets, seesAllStorages }) => targets.length > 0 || !seesAllStorages);
  if (neighbours.length === 0) return { sharedWith: new Map(), undecided: new Set(), areAllRead };

  // A group is shared only if this cluster writes to it too, so it is asked the same.
  const ownCluster = await readWriter(call, inquiry);
  if (ownCluster === undefined) return { sharedWith: new Map(), undecided: new Set(), areAllRead: false };
  const groups = unique(ownStorages.flatMap(({ listed }) => [...listed.groups.values()]));
  return { ...findSharedGroups(groups, ownCluster, neighbours), areAllRead };
}

/**
 * Describes a cluster as a possible writer to the inquiry's places: its guests, its backup jobs, and its storages in those places
 * (`targets`). Returns undefined if it can't be read in time.
 */
async function readWriter(call: Call, inquiry: Inquiry): Promise<Writer | undefined> {
  const { configuredServers, ownPlaceKeys, ownAddresses, waitMs } = inquiry;
  const { data: storagesAndGuests } = await readClusterClaims(call, configuredServers, waitMs());
  if (storagesAndGuests === undefined) return undefined;
  const targets = storagesAndGuests.targets
    .filter(({ place }) => ownPlaceKeys.has(placeKey(place)))
    .map((target) => confirmServerByAddress(target, ownAddresses));
  const basics = { ...storagesAndGuests, targets };
  // It shows no storage in these places, so its jobs and identity aren't worth the requests, and are left unknown.
  if (targets.length === 0) return { ...basics, jobs: undefined, identity: {}, members: [] };

  const { data: details } = await attempt({}, () => withTimeout(call, waitMs()).wait(readJobsAndIdentity(call)));
  if (details === undefined) return undefined;
  return { ...basics, ...details };
}

/** It can be uncertain which server a storage is on. The same address as one of this cluster's storages settles that. */
function confirmServerByAddress(target: Target, ownAddresses: ReadonlySet<string>): Target {
  return ownAddresses.has(addressOf(target.definition)) ? { ...target, isServerCertain: true } : target;
}

/**
 * Reads a cluster's backup jobs, and what tells it from another cluster: its certificate authority (in `identity`) and its nodes
 * (`members`). This is read once per call, because in a question about all clusters, each of them can ask it of every other.
 */
const readJobsAndIdentity = oncePerCall(async (call: Call) => {
  const inventory = await readInventory(call);
  const [{ data: jobs }, { identity, members }] = await Promise.all([
    readVisibleJobs(call, inventory),
    readClusterIdentity(call, inventory),
  ]);
  return { jobs, identity, members };
});

function addressOf({ backupServer }: StorageDefinition): string {
  return `${backupServer?.host}:${backupServer?.port}`;
}
