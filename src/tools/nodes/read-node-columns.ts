/**
 * Reads the columns of `list_nodes` that the inventory lacks, and only those that were asked for. A text that couldn't be read is
 * `unknown`, and a number stays empty.
 */

import { attempt } from '../../api/attempt.ts';
import { readByNode } from '../../api/fan-out.ts';
import { hiddenAs } from '../../api/make-gaps.ts';
import { gather, NOT_ASKED, withGaps } from '../../api/reading.ts';
import { hasDefaultRoute } from '../../models/nodes/network-faults.ts';
import type { Call } from '../../pve/api/call.ts';
import { type Inventory, onlineNodes } from '../../pve/inventory/inventory.ts';
import { readClusterStatus } from '../../pve/inventory/read-cluster-status.ts';
import { type NodeNetwork, readNodeNetwork } from '../../pve/nodes/read-node-network.ts';
import { readDns, readNodeClock, readNodeStatus, readSubscription } from '../../pve/nodes/read-node-status.ts';
import { unique } from '../../util/collections/unique.ts';
import { subscriptionRecord } from './node-records.ts';

const UNKNOWN = 'unknown';

/** @param names the columns that were asked for */
export async function readNodeColumns(call: Call, inventory: Inventory, names: readonly string[]) {
  const wants = (...columns: readonly string[]): boolean => columns.some((column) => names.includes(column));
  const readEach = <T>(isWanted: boolean, what: string, read: (call: Call, node: string) => Promise<T>) =>
    hiddenAs(what, readByNode(call, isWanted ? onlineNodes(inventory) : [], read));
  const wantsCpu = wants('sockets', 'physical_cores', 'cpu_model');
  const wantsSoftware = wants('version', 'kernel');
  const statusName = [wantsCpu && 'processors', wantsSoftware && 'versions and kernels'].filter(Boolean).join(', ');
  const { data, ...gaps } = await gather({
    statuses: readEach(wantsCpu || wantsSoftware, statusName, readNodeStatus),
    subscriptions: readEach(wants('subscription', 'subscription_ends'), 'subscriptions', readSubscription),
    networks: readEach(wants('gateway'), 'gateways', readNodeNetwork),
    dns: readEach(wants('dns'), 'name servers', readDns),
    clocks: readEach(wants('timezone'), 'time zones', readNodeClock),
    cluster: wants('address')
      ? hiddenAs(
          "the nodes' addresses",
          attempt({}, () => readClusterStatus(call)),
        )
      : NOT_ASKED,
  });

  function cellsOf(node: string) {
    const status = data.statuses.get(node);
    const subscription = data.subscriptions.get(node);
    const servers = data.dns.get(node)?.servers;
    return {
      version: status?.manager,
      kernel: status?.kernel,
      sockets: status?.sockets,
      physical_cores: status?.cores,
      cpu_model: status?.cpuModel ?? UNKNOWN,
      subscription: subscription === undefined ? UNKNOWN : subscriptionRecord(subscription).status,
      subscription_ends: subscription === undefined ? UNKNOWN : subscription.due,
      address: data.cluster?.members.find((member) => member.node === node)?.ip ?? UNKNOWN,
      gateway: gatewayText(data.networks.get(node)?.data),
      dns: servers === undefined ? UNKNOWN : servers.join(', ') || 'none',
      timezone: data.clocks.get(node)?.timezone ?? UNKNOWN,
    };
  }
  // Hidden bridges matter only where they may have the gateway.
  const networksWithoutGateway = [...data.networks.values()].filter((network) => gatewayText(network.data) === UNKNOWN);
  return withGaps(cellsOf, gaps, ...networksWithoutGateway);
}

function gatewayText(network: NodeNetwork | undefined): string {
  if (network === undefined) return UNKNOWN;
  const inUse = network.interfaces.filter(({ active, autostart }) => active || autostart);
  // The list includes the changes that await a reload, so undo those.
  const changed = (line: RegExp): readonly string[] => network.pending?.diff.match(line) ?? [];
  const added = changed(/(?<=^\+[ \t]*gateway[ \t]+)\S+/gm);
  const removed = changed(/(?<=^-[ \t]*gateway[ \t]+)\S+/gm);
  const gateways = unique([
    ...removed,
    ...inUse.flatMap((iface) => iface.gateways).filter((gateway) => !added.includes(gateway)),
  ]);
  if (gateways.length > 0) return gateways.join(', ');
  const getsRoute = inUse.some(
    (iface) => hasDefaultRoute({ ...iface, gateways: [] }) || /^(?:auto|dhcp)$/.test(iface.method6 ?? ''),
  );
  if (getsRoute) return `${UNKNOWN} (set by DHCP, a router or a command)`;
  return network.hidesBridges ? UNKNOWN : 'none';
}
