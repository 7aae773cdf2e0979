/** The filters of check_backup_coverage that choose guests. */

import type { Call } from '../../pve/api/call.ts';
import type { Guest, Inventory } from '../../pve/inventory/inventory.ts';
import { guestCoverage } from '../../pve/inventory/inventory-gaps.ts';
import { isInPool, requirePool } from '../../pve/inventory/pools.ts';
import { requireNode } from '../../pve/inventory/resolve.ts';
import { hasTag, requireTag } from '../../pve/inventory/tags.ts';

export interface Filters {
  readonly node?: string;
  readonly pool?: string;
  readonly tag?: string;
  readonly vmid?: number;
}

/** Throws if a filter names an unknown node, pool or tag. */
export async function requireFilters(call: Call, { node, pool, tag }: Filters, inventory: Inventory): Promise<void> {
  if (node !== undefined) requireNode(inventory, node);
  if (pool !== undefined) await requirePool(call, pool, inventory);
  if (tag !== undefined) requireTag(inventory, tag, await guestCoverage(call));
}

export function matchesFilters(guest: Guest, { node, pool, tag, vmid }: Filters): boolean {
  return (
    (node === undefined || guest.node === node) &&
    (pool === undefined || isInPool(guest, pool)) &&
    (tag === undefined || hasTag(guest, tag)) &&
    (vmid === undefined || guest.vmid === vmid)
  );
}

/** Returns the words that follow a count of guests, such as ` of pool shop on pve1`. Empty without such a filter. */
export function describeScope({ node, pool, tag }: Filters): string {
  return [pool && ` of pool ${pool}`, tag && ` tagged ${tag}`, node && ` on ${node}`].join('');
}
