/**
 * Reads a cluster's marks: the name, certificate authority, addresses and guests that tell it from another cluster. They
 * show whether an accepted finding or a saved report is this one's. A mark that can't be read proves nothing, either way.
 */

import { attempt } from '../../api/attempt.ts';
import type { GuestIdentity } from '../../config/settings.ts';
import type { ClusterFeatures } from '../../findings/accepted-cluster.ts';
import { isOtherGuest } from '../../findings/accepting.ts';
import { creationTimeOf } from '../../models/backups/read-creation-times.ts';
import type { Call } from '../../pve/api/call.ts';
import { readGuestConfig } from '../../pve/guests/read-guest-config.ts';
import { type Inventory, isOnline } from '../../pve/inventory/inventory.ts';
import { readInventory } from '../../pve/inventory/read-inventory.ts';
import { readClusterIdentity } from '../../pve/maintenance/read-cluster-identity.ts';

const MAX_CONFIGS_READ = 3;

/**
 * Source: GET /cluster/status, one node's /certificates/info, and the configurations of a few of the expected guests.
 *
 * @param expectedGuests the guests named by accepted findings that were saved for an unknown address
 */
export async function readClusterMarks(
  call: Call,
  inventory: Inventory,
  expectedGuests: ReadonlyMap<number, GuestIdentity> = new Map(),
): Promise<ClusterFeatures> {
  const [{ identity, members, node, certificateNames }, guests] = await Promise.all([
    readClusterIdentity(call, inventory),
    readGuestIdentities(call, inventory, expectedGuests),
  ]);
  // If this node is `pve1.example.com`, the others are taken to be in `.example.com` too.
  const domains = certificateNames.filter((name) => name.startsWith(`${node}.`)).map((name) => name.slice(name.indexOf('.')));
  const hostNames = inventory.nodes.flatMap((other) => ['', ...domains].map((domain) => other.node + domain));
  const addresses = [...certificateNames, ...hostNames, ...members.flatMap(({ ip }) => ip ?? [])];
  return { identity, addresses: new Set(addresses.map((address) => address.toLowerCase())), guests };
}

/** Returns the beginning of the fingerprint of the cluster's certificate authority. */
export async function readAuthority(call: Call): Promise<string | undefined> {
  const { identity } = await readClusterIdentity(call, await readInventory(call));
  return identity.ca;
}

/**
 * Returns each guest's type and name. The creation time costs a request, so it is read only for a few that match an expected
 * guest.
 */
async function readGuestIdentities(
  call: Call,
  { guests, nodes }: Inventory,
  expectedGuests: ReadonlyMap<number, GuestIdentity>,
): Promise<ClusterFeatures['guests']> {
  const guestsToDate = guests
    .filter(
      (guest) => expectedGuests.get(guest.vmid)?.created !== undefined && !isOtherGuest(expectedGuests.get(guest.vmid), guest),
    )
    .filter(({ node }) => isOnline(nodes, node))
    .slice(0, MAX_CONFIGS_READ);
  const configs = await Promise.all(guestsToDate.map((guest) => attempt({}, () => readGuestConfig(call, guest))));
  const creationTimes = new Map(guestsToDate.map(({ vmid }, index) => [vmid, creationTimeOf(configs[index]?.data)]));
  return new Map(guests.map(({ vmid, type, name }) => [vmid, { type, name, created: creationTimes.get(vmid) }]));
}
