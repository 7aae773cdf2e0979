/** Finds the replicas on a ZFS storage in their guests' configurations, for a token that can't list the storage's disks. */

import { attempt } from '../../api/attempt.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { guestsReplicatedTo, isCopiedByReplication } from '../../models/placement/volume-use.ts';
import type { Call } from '../../pve/api/call.ts';
import { readCurrentConfigs } from '../../pve/guests/config-scan.ts';
import type { GuestDisk } from '../../pve/guests/guest-disks.ts';
import { readReplicationJobs } from '../../pve/ha/read-replication.ts';
import { type Inventory, isOnline } from '../../pve/inventory/inventory.ts';
import type { StorageVolumes } from './read-volumes.ts';

/** With more replicated guests than this, the balance says that the rest of the space may hold replicas. */
const MAX_CONFIGS = 200;

export interface ReplicaDisks {
  readonly disks: readonly GuestDisk[];
  /** False if there may be others, because the jobs or some guests' configurations weren't read. */
  readonly isWhole: boolean;
}

/** Returns the replicas that the listing lacks. Takes one request for the jobs, and one for each guest that is replicated to the node. */
export async function readReplicaDisks(
  call: Call,
  inventory: Inventory,
  { storage, volumes, isComplete }: StorageVolumes,
  node: string,
): Promise<Reading<ReplicaDisks>> {
  if (isComplete || storage.plugin !== 'zfspool' || inventory.nodes.length === 1) return withGaps({ disks: [], isWhole: true });
  const jobs = await attempt({}, () => readReplicationJobs(call, inventory));
  const guests = guestsReplicatedTo(node, jobs.data ?? [], inventory.guests);
  const readableGuests = guests.filter((guest) => call.guestSettings && isOnline(inventory.nodes, guest.node));
  const configs = await readCurrentConfigs(call, readableGuests.slice(0, MAX_CONFIGS));
  const listed = new Set(volumes.map(({ volid }) => volid));
  const disks = configs.data
    .flatMap(({ config }) => config.disks)
    .filter((disk) => disk.storage === storage.storage && isCopiedByReplication(disk) && !listed.has(disk.volume));
  return withGaps({ disks, isWhole: jobs.data !== undefined && configs.data.length === guests.length }, jobs, configs);
}
