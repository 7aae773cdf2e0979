import { mergeGaps } from '../../api/reading.ts';
import type { CephAbsent } from '../../pve/ceph/read-ceph.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { offlineGaps } from '../../pve/inventory/inventory-gaps.ts';

const MAX_NAMED_NODES = 6;

/** Builds the answer for when none of the queried nodes has Ceph. It also lists the nodes that weren't queried. */
export function absentAnswer({ reason, asked }: CephAbsent, inventory: Inventory) {
  const otherNodes = inventory.nodes.map((row) => row.node).filter((node) => !asked.includes(node));
  const otherNodesText = otherNodes.length > MAX_NAMED_NODES ? `${otherNodes.length} nodes` : otherNodes.join(', ');
  const where = asked.length === 0 ? '' : ` on ${asked.join(', ')}`;
  const notAskedSentence = asked.length === 0 || otherNodes.length === 0 ? '' : ` Not asked: ${otherNodesText}.`;
  const reasonText = reason === undefined ? '' : ` (${reason})`;
  return {
    headline: `Ceph is not in use${where}${reasonText}.${notAskedSentence}`,
    sections: {},
    gaps: mergeGaps(offlineGaps(inventory)),
  };
}
