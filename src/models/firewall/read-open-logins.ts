import { attempt, attemptReading } from '../../api/attempt.ts';
import { eachNode, readByNode } from '../../api/fan-out.ts';
import { gather, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { levelEnabled, readLevelRules, readSecurityGroups } from '../../pve/firewall/read-rules.ts';
import { type Inventory, onlineNodes } from '../../pve/inventory/inventory.ts';
import { readNodeNetwork } from '../../pve/nodes/read-node-network.ts';
import { readDatacenterNames } from './names.ts';
import { openLogins } from './open-logins.ts';
import { publicUplinks } from './reach.ts';

/**
 * Reads the public addresses on which anyone can reach a node's web interface. Takes one request per node. The firewall is
 * read only if a node has a public address.
 */
export async function readOpenLogins(call: Call, inventory: Inventory): Promise<Reading<readonly string[]>> {
  const nodeNetworks = await eachNode(call, onlineNodes(inventory), readNodeNetwork);
  const networks = new Map(nodeNetworks.results.map(({ item, data }) => [item, data.data]));
  const gaps = [nodeNetworks.gaps, ...nodeNetworks.results.map(({ data }) => data)];
  const publicNodes = [...networks.keys()].filter((node) => publicUplinks(networks.get(node)).length > 0);
  if (publicNodes.length === 0) return withGaps([], ...gaps);

  const datacenter = await attempt({}, () => readLevelRules(call, { scope: 'cluster' }));
  const clusterFirewall = datacenter.data;
  if (clusterFirewall === undefined || !levelEnabled('cluster', clusterFirewall.options))
    return withGaps(openLogins({ networks, clusterFirewall }), ...gaps, datacenter);

  const { data, ...firewallGaps } = await gather({
    nodeFirewalls: readByNode(call, publicNodes, (_, node) => readLevelRules(call, { scope: 'node', node })),
    securityGroups: attemptReading(() => readSecurityGroups(call)),
    firewallNames: readDatacenterNames(call, clusterFirewall.rules),
  });
  return withGaps(openLogins({ networks, clusterFirewall, ...data }), ...gaps, firewallGaps);
}
