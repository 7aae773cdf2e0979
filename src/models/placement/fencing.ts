/**
 * What losing a node does to corosync's quorum, and which nodes are then fenced. A node whose local HA service (the LRM) has
 * armed its watchdog resets itself without quorum.
 */

import { findLrm, isArmed } from '../../pve/ha/read-ha.ts';
import { isFencedWithoutQuorum } from '../../pve/inventory/guest-state.ts';
import { keepsQuorum } from '../../pve/inventory/read-cluster-status.ts';
import { type Host, type Model, otherHosts } from './model.ts';

/** `not needed`: there is no other node to keep running. */
export type QuorumOutcome = 'kept' | 'lost' | 'unknown' | 'not needed';

export function quorumWithout(model: Model, node: string): QuorumOutcome {
  if (model.hosts.size === 1) return 'not needed';
  const { status, quorum } = model.facts.membership ?? {};
  if (status?.quorate === false) return 'lost';
  // The votes of a node that is down are already missing.
  if (model.hosts.get(node)?.status !== 'online') return status?.quorate === true ? 'kept' : 'unknown';
  const isKept = quorum === undefined ? undefined : keepsQuorum(quorum, node);
  if (isKept === undefined) return 'unknown';
  return isKept ? 'kept' : 'lost';
}

/**
 * The other nodes that would reset themselves because the cluster loses quorum without this one.
 *
 * @param receiving the nodes that HA guests move to first, which arms their watchdogs
 */
export function nodesFencedWithout(model: Model, node: string, receiving: readonly string[] = []): readonly string[] {
  if (quorumWithout(model, node) !== 'lost') return [];
  const newlyArmedNodes = isArmed(model.ha?.status) ? receiving : [];
  return otherHosts(model, node).flatMap((host) =>
    hasArmedWatchdog(model, host) || newlyArmedNodes.includes(host.node) ? [host.node] : [],
  );
}

/**
 * Whether a node's watchdog is armed. Its LRM's state decides, because the LRM keeps the watchdog for about ten minutes
 * after its last HA guest has stopped. Only if that state is unknown do the guests decide. HA's master doesn't count: it
 * releases its watchdog when it loses quorum.
 */
function hasArmedWatchdog({ ha }: Model, { node, guests }: Host): boolean {
  const lrm = findLrm(ha?.status.managers ?? [], node);
  if (ha === undefined || lrm === undefined) return isArmed(ha?.status) && isFencedWithoutQuorum(node, guests);
  // If a dead LRM had left its watchdog running, the node would have been reset already.
  if (ha.deadManagers.has(node)) return false;
  if (/^(?:active|lost_agent_lock)\b|watchdog active/.test(lrm.status)) return true;
  // Before 9.2 the status doesn't name the watchdog. In maintenance, the LRM keeps it until the last guest has left.
  return lrm.status === 'maintenance mode' && [...ha.active.values()].includes(node);
}
