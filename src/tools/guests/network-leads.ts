/**
 * Leads to the common causes of a guest's network problems: the wrong bridge, NAT, or the same address elsewhere. Each can be
 * deliberate, so they are facts and suggested calls, not findings.
 */

import { isIP } from 'node:net';
import { leavesNode } from '../../models/nodes/network-faults.ts';
import { runningInterfaces } from '../../models/nodes/running-network.ts';
import type { GuestNic } from '../../pve/guests/guest-nics.ts';
import { type GuestNetwork, ipOf, lacksAddress } from '../../pve/guests/read-guest-network.ts';
import { isWithin } from '../../pve/inventory/ip-ranges.ts';
import type { NodeNetwork } from '../../pve/nodes/read-node-network.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { asClause, joinWords, onlyWith, suggestCall, toolOf, type Words } from '../../util/words/phrase.ts';
import type { NetworkFindings } from './network-findings.ts';

/** Returns the node's own addresses on a card's bridge. For a tagged card, they are those in its VLAN, as on `vmbr0.30`. */
export function nodeAddressesFor(
  { bridge, vlan }: GuestNic,
  nodeNetwork: NodeNetwork | undefined,
): readonly string[] | undefined {
  const wanted = vlan === undefined ? bridge : `${bridge}.${vlan}`;
  return nonEmpty(runningInterfaces(nodeNetwork).find(({ name }) => name === wanted)?.addresses ?? []);
}

/** Returns the findings' steps, and then the leads. A finding that cuts the guest off is the cause, so it needs none. */
export function suggestNetworkSteps(
  node: string,
  network: GuestNetwork | undefined,
  findings: NetworkFindings,
  nodeNetwork: NodeNetwork | undefined,
): readonly Words[] {
  if (network === undefined || findings.outage.length > 0) return findings.next;
  const leads = [...nodeNetworkStep(node, network, nodeNetwork), ...sameAddressStep(network)];
  const isNew = (lead: Words): boolean => !findings.next.some((step) => toolOf(step) === toolOf(lead));
  return [...findings.next, ...leads.filter(isNew)];
}

/** Leads to the node's network, whose answer says where a pulled cable shows. The lead shares the last line, to keep answers short. */
export function addCableLead(steps: readonly Words[], node: string): readonly Words[] {
  if (steps.some((step) => toolOf(step) === 'list_node_network')) return steps;
  const lead = suggestCall('list_node_network', { node }, "says how to find a pulled cable, which the API doesn't show");
  const last = steps.at(-1);
  if (last === undefined) return [lead];
  const separator = onlyWith(['list_node_network', toolOf(last) ?? []].flat(), '; ');
  return [...steps.slice(0, -1), joinWords([asClause(last), separator, lead], '')];
}

/** Suggests the node's network, if it could explain a problem: its `post-up` lines show NAT, and its other bridges their subnets. */
function nodeNetworkStep(node: string, network: GuestNetwork, nodeNetwork: NodeNetwork | undefined): readonly Words[] {
  const isUnusual = (nic: GuestNic): boolean => isRoutedByNode(nic, nodeNetwork) || isInOtherSubnet(nic, network, nodeNetwork);
  if (!lacksAddress(network) && !network.nics.some(isUnusual)) return [];
  return [suggestCall('list_node_network', { node }, "shows the node's bridges, their subnets and any NAT rules")];
}

/** Suggests a search for the guest's first address. A clone or a test restore keeps the address of its original. */
function sameAddressStep({ addresses }: GuestNetwork): readonly Words[] {
  const first = addresses.find(({ nic }) => nic !== undefined);
  if (first === undefined) return [];
  return [suggestCall('search_inventory', { query: ipOf(first.address), deep: true }, 'shows who else has this address')];
}

/** Whether the card's bridge ends at the node, which has an address there and so can be its router. */
function isRoutedByNode(nic: GuestNic, nodeNetwork: NodeNetwork | undefined): boolean {
  const hasNodeAddress = nodeAddressesFor(nic, nodeNetwork) !== undefined;
  return hasNodeAddress && nic.bridge !== undefined && !leavesNode(nic.bridge, runningInterfaces(nodeNetwork));
}

/** Whether the card and the node both have IPv4 addresses on the bridge, or both IPv6, in different subnets. */
function isInOtherSubnet(nic: GuestNic, { addresses }: GuestNetwork, nodeNetwork: NodeNetwork | undefined): boolean {
  const nodeAddresses = nodeAddressesFor(nic, nodeNetwork) ?? [];
  const cardAddresses = addresses.filter((entry) => entry.nic === nic.key).map(({ address }) => address);
  return [4, 6].some((family) => {
    const isOfFamily = (address: string): boolean => isIP(ipOf(address)) === family;
    const subnets = nodeAddresses.filter(isOfFamily);
    const ownAddresses = cardAddresses.filter(isOfFamily);
    if (subnets.length === 0 || ownAddresses.length === 0) return false;
    return !ownAddresses.some((address) => isWithin(address, subnets));
  });
}
