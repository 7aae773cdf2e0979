/**
 * Reads the *base* of a health check, on which all its other data depends: the *inventory* (the lists of nodes, guests and
 * storages), and what the token can't see of it.
 *
 * `readHealthBase` reads it first. `readCurrentBase` later corrects it with the live statuses that the health check has
 * read, since the cluster's own lists can be out of date.
 */

import { attempt } from '../../api/attempt.ts';
import { withLiveGuests } from '../../models/guests/live-guests.ts';
import type { Call } from '../../pve/api/call.ts';
import { guestCoverage, storageCoverage } from '../../pve/inventory/inventory-gaps.ts';
import { discountStaleMembers } from '../../pve/inventory/out-of-cluster.ts';
import { readInventory } from '../../pve/inventory/read-inventory.ts';
import { factDefinitionOf } from '../all-facts.ts';
import { readAgedInventory } from '../nodes/facts.ts';
import { noticeRestarts } from '../nodes/free-lost-requests.ts';
import { type FactDefinition, type HealthBase, type ReadContext, withSources } from './define-fact.ts';
import { scanGuests } from './read-guests.ts';

/**
 * Reads the inventory and checks whether anything is hidden from the token. Throws if the inventory is unavailable, because no
 * checks can run without it.
 */
export async function readHealthBase(call: Call): Promise<HealthBase> {
  const [, visibility] = await Promise.all([
    // Only fetches the response into the cache, alongside the other two reads.
    readInventory(call),
    readVisibility(call),
    // Records on the call which nodes are wrongly listed as online. The quorum checks report what this can't read.
    discountStaleMembers(call),
  ]);
  // `readInventory` applies the corrections recorded so far, so only now does it return the right states.
  const inventory = await readInventory(call);
  // An earlier request that was never answered can hold back new reads. It no longer does once the node's API daemon has
  // restarted, so look for such restarts first.
  await noticeRestarts(call, inventory);
  return { inventory, ...visibility };
}

/** Finds out which guests and storages are hidden from the token, and whether it can read cluster-wide data. */
async function readVisibility(call: Call): Promise<Omit<HealthBase, 'inventory'>> {
  const [guests, storages, hasSysAudit] = await Promise.all([
    guestCoverage(call),
    storageCoverage(call),
    attempt({}, () => call.rights.has('Sys.Audit', '/')),
  ]);
  // If the privileges can't be read, the requests themselves will show whether access is denied.
  return { guests, storages, seesCluster: hasSysAudit.data ?? true };
}

/** Corrects the inventory, which the cluster caches, with the live statuses of nodes and guests. */
export async function readCurrentBase({ base, wanted, once }: ReadContext): Promise<HealthBase> {
  const inventory = await once(readAgedInventory);
  if (!wanted.some(isPerGuest)) return { ...base, inventory };
  const { details } = await once(scanGuests);
  const statuses = [...details].flatMap(([vmid, { live }]) => (live === undefined ? [] : [[vmid, live] as const]));
  // A node's own status shows best whether its data is stale, and `inventory` reflects that already. If the nodes' statuses
  // weren't read, infer it from those of their guests.
  const hasNodeStatuses = wanted.includes(factDefinitionOf('nodeStatus'));
  const nodes = hasNodeStatuses ? inventory.nodes : withLiveGuests(inventory, new Map(statuses)).nodes;
  const guests = inventory.guests.map((guest) => details.get(guest.vmid)?.guest ?? guest);
  return { ...base, inventory: { ...inventory, nodes, guests } };
}

/** Whether a fact, or one that it depends on, needs requests for each guest. */
export function isPerGuest(fact: FactDefinition<unknown>): boolean {
  return withSources(fact).some(({ requestsPerGuest }) => requestsPerGuest !== undefined);
}
