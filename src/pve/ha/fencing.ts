import { isFencedWithoutQuorum } from '../inventory/guest-state.ts';
import type { Inventory } from '../inventory/read-inventory.ts';
import { type HaStatus, isArmed, silentFor } from './read-ha.ts';

/** Returns the other nodes that HA would fence if the cluster lost quorum when `failed` went down. */
export function fencedWith(
  failed: string,
  { nodes, guests }: Pick<Inventory, 'nodes' | 'guests'>,
  ha: HaStatus | undefined,
  nowMs: number,
): readonly string[] {
  if (!isArmed(ha)) return [];
  // The watchdog resets a node a minute after its LRM dies, so a node that is still up with a dead LRM has no active watchdog.
  const off = ha?.managers.filter((m) => m.role === 'lrm' && silentFor(m, ha, nowMs) !== undefined).map((m) => m.node) ?? [];
  return nodes
    .filter(({ node, status }) => node !== failed && status === 'online' && !off.includes(node))
    .flatMap(({ node }) => (isFencedWithoutQuorum(node, guests) ? [node] : []));
}
