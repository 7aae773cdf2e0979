/** Reads the clocks that a question about one node needs, so that it blames the same node as a full check. */

import { withTimeout } from '../../api/call.ts';
import { eachNode } from '../../api/fan-out.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import type { Call } from '../../pve/api/call.ts';
import { type Inventory, onlineNodes } from '../../pve/inventory/inventory.ts';
import { type NodeClock, readNodeClock } from '../../pve/nodes/read-node-status.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import type { Fact, PerNode } from '../engine/define-fact.ts';
import { toFactGaps } from '../engine/to-fact-gaps.ts';

/**
 * Returns the node's clock and, if that differs from the entry node's or this machine's, those of the other nodes. One that can't
 * be read leaves a gap only if the node lacks a majority without it.
 *
 * Limit: the entry node never differs from itself. With three or more nodes online, a question about it can therefore miss that
 * the others disagree with it.
 */
export async function readVotingClocks(
  call: Call,
  inventory: Inventory,
  node: string,
  clock: NodeClock,
): Promise<Fact<PerNode<NodeClock>>> {
  const tolerance = thresholdOf(call.session.health.thresholds, 'clock-warning');
  const differs = [clock.ahead, clock.aheadOfEntry].some((seconds = 0) => Math.abs(seconds) >= tolerance);
  const otherNodes = onlineNodes(inventory).filter((name) => name !== node);
  // Of two nodes, each needs the other for a majority.
  if (!differs && otherNodes.length !== 1) return { data: new Map([[node, clock]]), factGaps: [] };

  const { byItem: otherClocks, gaps } = await eachNode(withTimeout(call, LIMIT_MS.slowNode), otherNodes, readNodeClock);
  const clocks = new Map([[node, clock], ...otherClocks]);
  const agrees = ({ aheadOfEntry }: NodeClock): boolean =>
    aheadOfEntry !== undefined && Math.abs(aheadOfEntry - (clock.aheadOfEntry ?? 0)) < tolerance;
  const hasMajority = [...clocks.values()].filter(agrees).length > (otherNodes.length + 1) / 2;
  return { data: clocks, factGaps: hasMajority ? [] : toFactGaps(gaps) };
}
