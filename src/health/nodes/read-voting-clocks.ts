/** Reads the clocks that a question about one node needs, so that it blames the same node as a full check. */

import { withTimeout } from '../../api/call.ts';
import { eachNode } from '../../api/fan-out.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import type { Call } from '../../pve/api/call.ts';
import { type Inventory, onlineNodes } from '../../pve/inventory/inventory.ts';
import { type NodeClock, readNodeClock } from '../../pve/nodes/read-node-status.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import type { PerNode } from '../engine/define-fact.ts';

/**
 * Returns the node's clock and, if that differs from the entry node's or this machine's, those of the other nodes. One that can't
 * be read has no vote. It leaves no gap, since the question isn't about it, and a finding says if it rests on no majority.
 */
export async function readVotingClocks(
  call: Call,
  inventory: Inventory,
  node: string,
  clock: NodeClock,
): Promise<PerNode<NodeClock>> {
  const tolerance = thresholdOf(call.session.health.thresholds, 'clock-warning');
  const differs = [clock.ahead, clock.aheadOfEntry].some((seconds = 0) => Math.abs(seconds) >= tolerance);
  if (!differs) return new Map([[node, clock]]);
  const otherNodes = onlineNodes(inventory).filter((name) => name !== node);
  const { byItem: otherClocks } = await eachNode(withTimeout(call, LIMIT_MS.slowNode), otherNodes, readNodeClock);
  return new Map([[node, clock], ...otherClocks]);
}
