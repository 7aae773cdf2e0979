/** Builds a table of the addresses that corosync uses, beside those that the nodes have. It makes no findings. */

import { list, table, text } from '../../answer/spec.ts';
import { attempt } from '../../api/attempt.ts';
import { eachNode } from '../../api/fan-out.ts';
import { capGaps, deniedAsHidden } from '../../api/make-gaps.ts';
import { NOT_ASKED, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { type Inventory, isOnline } from '../../pve/inventory/inventory.ts';
import { readClusterStatus, readCorosyncNodes } from '../../pve/inventory/read-cluster-status.ts';
import { readNodeNetwork } from '../../pve/nodes/read-node-network.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';

export const corosyncTable = table(
  {
    node: text(),
    corosync_links: list('from corosync.conf'),
    node_address: text("what the node's name resolved to when it last joined"),
    interfaces: list('configured addresses; only of nodes that were asked'),
  },
  'only without quorum, or for a node that is out of the cluster',
);

/** A few rows show whether the addresses agree. */
const MAX_ROWS = 6;

/**
 * Reads nothing more, and returns no rows, while the cluster has quorum and the node in focus is in it.
 *
 * Source: GET /cluster/status, /cluster/config/nodes (Sys.Audit on /), /nodes/{node}/network.
 */
export async function readCorosyncAddresses(call: Call, { nodes }: Inventory, focusNode?: string) {
  if (nodes.length > 1 && nodes.every(({ status }) => status === 'online')) return NOT_ASKED;
  // The checks of the quorum report it if the status can't be read.
  const { data: status } = await attempt({}, () => readClusterStatus(call));
  const isFocusOffline = nodes.some(({ node, status }) => node === focusNode && status !== 'online');
  const lacksQuorum = status?.quorate === false;
  if (status === undefined || !(lacksQuorum || isFocusOffline)) return NOT_ASKED;

  const { data: corosyncNodes = [], ...configGaps } = await attempt({}, () => readCorosyncNodes(call));
  const memberOf = (name: string) => status.members.find(({ node }) => node === name);
  // The node in focus and the entry node (`local`) come first.
  const rank = (name: string): number => (name === focusNode || memberOf(name)?.local === true ? 0 : 1);
  const shownNodes = corosyncNodes.toSorted((a, b) => rank(a.node) - rank(b.node)).slice(0, MAX_ROWS);
  const nodesToAsk = shownNodes.map(({ node }) => node).filter((node) => isOnline(nodes, node));
  const { byItem: networks, gaps } = await eachNode(call, nodesToAsk, readNodeNetwork);
  const rows = shownNodes.map(({ node, links }) => ({
    node,
    corosync_links: [...links].sort(([a], [b]) => a - b).map(([link, address]) => `link${link} ${address}`),
    node_address: memberOf(node)?.ip,
    interfaces: networks
      .get(node)
      ?.data.interfaces.flatMap(({ name, addresses }) => addresses.map((address) => `${name} ${address}`)),
  }));
  const why = `corosync's addresses are shown for ${MAX_ROWS} nodes`;
  const rowLimitGaps = capGaps(shownNodes.length < corosyncNodes.length, 'the other nodes', why);
  return withGaps(nonEmpty(rows), configGaps, rowLimitGaps, deniedAsHidden(gaps, "the nodes' addresses"), ...networks.values());
}
