/**
 * Reads what is needed to tell whether two clusters back up into the same *group*, which should hold one guest's snapshots.
 *
 * If north and south each have a VM 100, and back it up to the same namespace as the same user, both write to the group `vm/100`.
 * For north, the result then says that this group is shared with south. shared-groups.ts decides that; this file asks each
 * cluster for its storages, guests and jobs.
 *
 * `listing` is what the backup servers hold for this cluster. Its *joined* storages are those that were matched to a *place* (a
 * server, datastore and namespace). A *target* is any cluster's storage on a backup server.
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
import { countConfiguredClusters, otherClustersOf, readClaimsOrGap } from './read-claims.ts';
import { findSharedGroups, type Writer } from './shared-groups.ts';

/** The part of a call's remaining time that one step of asking can use. The cluster's own backups are still to be read. */
const TIME_SHARE = 1 / 4;

const NOTHING_KNOWN: GroupSharing = { sharedWith: new Map(), undecided: new Set(), areAllRead: false };

/** The jobs and identity aren't read of a cluster that has no storage in the same places. This stands in for them. */
const NO_DETAILS = { jobs: undefined, identity: {}, members: [] } as const;

/**
 * Finds the groups that this cluster shares with others. Returns undefined for a question about one cluster, which asks no other.
 * A cluster that can't be read leaves no gap here, because it reports that itself.
 *
 * Source: as `readClaimsAround`. For clusters with a namespace in common, also `readBackupJobs` and `readClusterIdentity`.
 */
export async function readGroupSharing(call: Call, listing: ServerListing): Promise<GroupSharing | undefined> {
  if (call.allClusters === undefined) return undefined;
  const waitMs = (): number => Math.min(LIMIT_MS.otherCluster, call.remaining() * TIME_SHARE);
  const { data: definitions } = await readStorageDefinitions(call);
  const joinedAddresses = new Set(
    definitions.filter((each) => listing.joined.some(({ storage }) => storage === each.storage)).map(addressOf),
  );
  const joinedPlaces = new Set(listing.joined.map(({ listed }) => placeKey(listed)));
  const isInJoinedPlace = ({ place }: Target): boolean => joinedPlaces.has(placeKey(place));

  /** A storage with the same address as a joined one is on the same server, so it is no longer in doubt. */
  function confirmTarget(target: Target): Target {
    return joinedAddresses.has(addressOf(target.definition)) ? { ...target, isCertain: true } : target;
  }

  /** Reads how a cluster writes to this cluster's places. Returns undefined if it can't be read. */
  async function readWriter(cluster: Call): Promise<Writer | undefined> {
    const { data: claims } = await readClaimsOrGap(cluster, listing.identities, waitMs());
    if (claims === undefined) return undefined;
    const targets = claims.targets.filter(isInJoinedPlace).map(confirmTarget);
    if (targets.length === 0) return { ...claims, targets, ...NO_DETAILS };
    const { data: details } = await attempt({}, () => withTimeout(cluster, waitMs()).wait(readJobsAndIdentity(cluster)));
    return details && { ...claims, targets, ...details };
  }

  const others = (await Promise.all(otherClustersOf(call).map(readWriter))).filter((writer) => writer !== undefined);
  const areAllRead = others.length + 1 >= countConfiguredClusters([call.session]);
  // Keep the clusters that have a storage in one of these places, or may have one that their token can't see.
  const neighbours = others.filter(({ targets, seesAllStorages }) => targets.length > 0 || !seesAllStorages);
  if (neighbours.length === 0) return { ...NOTHING_KNOWN, areAllRead };
  const own = await readWriter(call);
  if (own === undefined) return NOTHING_KNOWN;
  const groups = unique(listing.joined.flatMap(({ listed }) => [...listed.groups.values()]));
  return { ...findSharedGroups(groups, own, neighbours), areAllRead };
}

/** This is read once per call, because in a question about all clusters, each of them can ask it of every other. */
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
