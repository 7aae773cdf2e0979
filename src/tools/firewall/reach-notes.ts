/**
 * Says what a list of rules doesn't show. "On", a policy of DROP and one rule for ping read as "only ping gets in", although SSH
 * gets in too, and no guest may be filtered at all.
 */

import { type FirewallLevel, type FirewallOptions, policies, usesNftables } from '../../pve/firewall/read-rules.ts';

const WHOM_RULES_PROTECT: Partial<Record<FirewallLevel['scope'], string>> = {
  cluster:
    "The datacenter's in and out rules and policies protect the nodes, not the guests. Each guest has its own firewall, which is off by default.",
  node: "The datacenter's rules and policies apply to this node too, after its own.",
};

const BUILT_IN_RULES =
  "Built-in rules, which aren't listed, open the nodes' SSH, web interface and consoles to local_network and the IP set management.";

/**
 * For the rules of the datacenter or a node, while they are in force.
 *
 * @param options those of the level itself
 * @param datacenter its options, whose `policy_in` applies to every node
 */
export function reachNotes({ scope }: FirewallLevel, options: FirewallOptions, datacenter: FirewallOptions): readonly string[] {
  const whom = WHOM_RULES_PROTECT[scope];
  if (whom === undefined) return [];
  // Naming a few ports and sources would suggest that the rest are closed.
  if (policies('cluster', datacenter).in === 'ACCEPT')
    return [whom, "The datacenter's policy_in is ACCEPT, so a node lets in whatever no rule blocks."];
  return [whom, scope === 'node' ? `${BUILT_IN_RULES} ${describeOrder(options)}` : BUILT_IN_RULES];
}

/** Whether the owner's rule that drops port 22 closes SSH depends on the node's kind of firewall. */
function describeOrder(nodeOptions: FirewallOptions): string {
  return usesNftables(nodeOptions)
    ? "With nftables, they come before all others. They also open corosync's ports to everyone, and reject SMB."
    : 'They come last, so a listed rule can override them.';
}
