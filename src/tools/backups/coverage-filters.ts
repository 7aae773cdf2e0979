/** The filters of check_backup_coverage that choose guests. */

import type { Guest } from '../../pve/inventory/inventory.ts';
import { isInPool } from '../../pve/inventory/pools.ts';
import { hasTag } from '../../pve/inventory/tags.ts';

export interface Filters {
  readonly node?: string;
  readonly pool?: string;
  readonly tag?: string;
  readonly vmid?: number;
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
