import { mergeGaps } from '../../api/reading.ts';
import type { CephAbsent } from '../../pve/ceph/read-ceph.ts';
import { type Inventory, offlineGaps } from '../../pve/inventory/read-inventory.ts';

/** Builds the answer for when none of the queried nodes has Ceph. It also lists the nodes that weren't queried. */
export function absentAnswer({ reason, asked }: CephAbsent, inventory: Inventory) {
  const rest = inventory.nodes.map((n) => n.node).filter((node) => !asked.includes(node));
  const named = rest.length > 6 ? `${rest.length} nodes` : rest.join(', ');
  const where = asked.length === 0 ? '' : ` on ${asked.join(', ')}`;
  const unasked = asked.length === 0 || rest.length === 0 ? '' : ` Not asked: ${named}.`;
  const quoted = reason === undefined ? '' : ` (${reason})`;
  return {
    headline: `Ceph is not in use${where}${quoted}.${unasked}`,
    sections: {},
    gaps: mergeGaps(offlineGaps(inventory)),
  };
}
