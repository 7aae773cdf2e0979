import type { Call } from '../../pve/api/call.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { guestCoverage } from '../../pve/inventory/inventory-gaps.ts';
import { requirePool } from '../../pve/inventory/pools.ts';
import { requireNode } from '../../pve/inventory/resolve.ts';
import { requireTag } from '../../pve/inventory/tags.ts';

type NamingFilters = Readonly<Partial<Record<'node' | 'pool' | 'tag', string>>>;

/**
 * Throws if a filter names an unknown node, pool or tag. Returning an empty list would suggest that it exists but has no guests.
 */
export async function requireFilters(call: Call, { node, pool, tag }: NamingFilters, inventory: Inventory): Promise<void> {
  if (node !== undefined) requireNode(inventory, node);
  if (pool !== undefined) await requirePool(call, pool, inventory);
  if (tag !== undefined) requireTag(inventory, tag, await guestCoverage(call));
}
