/**
 * Works out which nodes route a packet, because only those apply their forward rules to it. The API shows no routing table, so
 * this compares the guests' gateways with the nodes' addresses. Node n1 has 10.8.2.1/24 on bridge vmbr2, and a packet from the
 * internet is for one of its guests on that bridge:
 *
 *     the guest has                    does n1 route the packet?
 *     ip=10.8.2.5/24, gw=10.8.2.1      yes     n1 is its gateway
 *     ip=10.8.2.5/24, gw=10.8.2.9      no      another router is
 *     ip=dhcp                          maybe   its gateway isn't known
 *
 * A `Router` is any node that might route, with its network. With SDN (software-defined networking), a guest's bridge can be a
 * *VNet*. Each VNet belongs to a *zone*, whose type decides whether the nodes route it.
 */

import { commaList } from '../../api/lenient.ts';
import type { GuestNic } from '../../pve/guests/guest-nics.ts';
import { type IpRange, isWithin, parseIpRange, relationToAny } from '../../pve/inventory/ip-ranges.ts';
import type { NodeInterface } from '../../pve/nodes/read-node-network.ts';
import type { Sdn, SdnObject } from '../../pve/sdn/read-sdn.ts';
import { leavesNode } from '../nodes/network-faults.ts';
import type { RouterSide } from './forward-rules.ts';
import type { Packet } from './match.ts';
import type { Router, Routing } from './read-routing.ts';

/** The interface of a guest at one end of a path. */
export interface GuestEnd {
  readonly node: string;
  /** Undefined if the guest's configuration can't be read. */
  readonly nic: GuestNic | undefined;
  /** Its addresses, with their prefix length if it is known. */
  readonly cidrs: readonly string[];
}

interface Path {
  readonly packet: Packet;
  readonly from: GuestEnd | undefined;
  readonly to: GuestEnd | undefined;
}

interface GuestSeenFromNode {
  readonly nic: GuestNic;
  readonly cidrs: readonly string[];
  /** Whether the guest runs on the node that is being judged. */
  readonly isGuestsNode: boolean;
}

/** Whether a node routes the packet. */
type Routes = RouterSide['routes'];

interface NodeAddress {
  readonly iface: string;
  readonly cidr: string;
  /** `client`: that network has another router. `router`: the node is set up to route it. */
  readonly role: 'client' | 'router' | 'unknown';
}

/** Lines that an interface gets in a routed or masqueraded set-up. */
const ROUTING_OPTION = /ip[_-]forward|\.forwarding|\/forwarding|masquerade|\bsnat\b|\bip (?:-[46] )?route add/i;
/** In these zones, the nodes hold the subnets' gateway addresses. */
const ROUTED_ZONES: readonly (string | undefined)[] = ['simple', 'evpn'];

/** Returns the guests' own nodes and any other that may route the packet, each with the answer in `routes`. */
export function routersOn(path: Path, { routers, sdn }: Routing): readonly RouterSide[] {
  const { packet, from, to } = path;
  return routers.flatMap((router): RouterSide[] => {
    const answers = [
      from && judgeGateway(router, from, packet.dest, packet, sdn),
      to && judgeGateway(router, to, packet.source, packet, sdn),
    ];
    // Within one network, nothing is routed. Otherwise it is enough that the node is the gateway of one end.
    const routes = isOneNetwork(path) ? 'no' : combineAnswers(answers);
    const hostsGuest = router.node === from?.node || router.node === to?.node;
    return routes === 'no' && !hostsGuest ? [] : [{ ...router, routes }];
  });
}

function combineAnswers(answers: readonly (Routes | undefined)[]): Routes {
  if (answers.includes('yes')) return 'yes';
  return answers.includes('maybe') ? 'maybe' : 'no';
}

/** Whether both ends are in the same subnet or, if that isn't known, on the same bridge and VLAN. */
function isOneNetwork({ packet, from, to }: Path): boolean {
  const subnets = (end: GuestEnd | undefined): readonly string[] => end?.cidrs.filter((cidr) => cidr.includes('/')) ?? [];
  if (subnets(to).length > 0 && packet.source.length > 0) return liesIn(packet.source, subnets(to));
  if (subnets(from).length > 0 && packet.dest.length > 0) return liesIn(packet.dest, subnets(from));
  return from?.nic !== undefined && to?.nic !== undefined && from.nic.bridge === to.nic.bridge && from.nic.vlan === to.nic.vlan;
}

function liesIn(addresses: readonly IpRange[], subnets: readonly string[]): boolean {
  const ranges = subnets.flatMap((subnet) => parseIpRange(subnet) ?? []);
  return addresses.some((address) => relationToAny(address, ranges) === 'inside');
}

/**
 * Whether the node is the gateway between a guest and its peer.
 *
 * @param peer the addresses of the other end
 */
function judgeGateway(
  { node, network }: Router,
  end: GuestEnd,
  peer: readonly IpRange[],
  { family }: Packet,
  sdn: Sdn | undefined,
): Routes {
  const isGuestsNode = node === end.node;
  const { nic } = end;
  // The node's bridges or the guest's bridge aren't known, so only the guest's own node is suspected.
  if (network === undefined || network.hidesBridges === true || nic?.bridge === undefined) return isGuestsNode ? 'maybe' : 'no';

  const { interfaces } = network;
  const isNodeBridge = interfaces.some(({ name }) => name === nic.bridge);
  const zone = zoneOf(nic.bridge, sdn);
  const isUnknownBridge = !isNodeBridge && zone === undefined;
  if (isGuestsNode && isUnknownBridge) return 'maybe';
  const isExitNodeOfZone = commaList(zone?.settings.get('exitnodes')).includes(node);
  if (!isGuestsNode && isExitNodeOfZone) return 'maybe';

  // The guest is on this node, in a zone that the nodes route. The gateways of its VNet then count as the node's addresses.
  const isRoutedZone = isGuestsNode && ROUTED_ZONES.includes(zone?.type);
  const zoneGateways = isRoutedZone ? gatewaysOf(nic.bridge, sdn) : [];
  // No gateway was found for the VNet, but its subnets may not have been read.
  if (isRoutedZone && zoneGateways.length === 0) return 'maybe';

  // A guest on another node reaches only the interfaces that lead out of this one.
  const reachableByGuest = interfaces.filter(({ name }) => isGuestsNode || leavesNode(name, interfaces));
  const nodeAddresses = [...reachableByGuest.flatMap(addressesOfInterface), ...zoneGateways];
  const verdict = judgeByAddresses(nodeAddresses, { nic, cidrs: end.cidrs, isGuestsNode }, peer, family);
  if (verdict !== undefined) return verdict;

  // The addresses show nothing. If the guest's network doesn't leave its node, that node may be the way out.
  const staysOnNode = isNodeBridge ? !leavesNode(nic.bridge, interfaces) : isRoutedZone;
  return isGuestsNode && staysOnNode ? 'maybe' : 'no';
}

/** Compares a node's addresses with a guest's gateway and network. Undefined if they show nothing. */
function judgeByAddresses(
  nodeAddresses: readonly NodeAddress[],
  { nic, cidrs, isGuestsNode }: GuestSeenFromNode,
  peer: readonly IpRange[],
  family: Packet['family'],
): Routes | undefined {
  const guestBridge = nic.vlan === undefined ? nic.bridge : `${nic.bridge}.${nic.vlan}`;
  const onGuestNetwork = nodeAddresses
    .filter(({ cidr }) => parseIpRange(cidr)?.family === family)
    .filter(({ iface, cidr }) => (isGuestsNode && iface === guestBridge) || cidrs.some((address) => isWithin(address, [cidr])));
  // The guest's address isn't known, but the node's shows that the peer is on the same network.
  if (cidrs.length === 0 && onGuestNetwork.some(({ cidr }) => liesIn(peer, [cidr]))) return 'no';

  const gateway = family === 4 ? nic.gateway : nic.gateway6;
  // The guest names its gateway, so the node routes if it has that address. A link-local gateway can't be compared, because
  // a node's link-local addresses aren't listed.
  const hasComparableGateway = gateway !== undefined && !isWithin(gateway, ['fe80::/10']);
  if (hasComparableGateway) return nodeAddresses.some(({ cidr }) => isWithin(cidr, [gateway])) ? 'yes' : 'no';

  // The gateway isn't known, so go by how the node's interfaces on the guest's network are set up.
  if (onGuestNetwork.length === 0) return undefined;
  if (isGuestsNode && onGuestNetwork.some(({ role }) => role === 'router')) return 'yes';
  return onGuestNetwork.every(({ role }) => role === 'client') ? 'no' : 'maybe';
}

function addressesOfInterface(iface: NodeInterface): readonly NodeAddress[] {
  return iface.addresses.map((cidr) => ({ iface: iface.name, cidr, role: roleOf(iface) }));
}

/** An interface with routing commands and no gateway is a router's. One with a gateway and no such commands is a client's. */
function roleOf({ gateways, options }: NodeInterface): NodeAddress['role'] {
  const hasRoutingOptions = options.some((line) => ROUTING_OPTION.test(line));
  if (gateways.length === 0) return hasRoutingOptions ? 'router' : 'unknown';
  return hasRoutingOptions ? 'unknown' : 'client';
}

function zoneOf(vnet: string, sdn: Sdn | undefined): SdnObject | undefined {
  const zone = sdn?.vnets?.find(({ id }) => id === vnet)?.settings.get('zone');
  return sdn?.zones?.find(({ id }) => id === zone);
}

function gatewaysOf(vnet: string, sdn: Sdn | undefined): readonly NodeAddress[] {
  return (sdn?.subnets ?? []).flatMap((subnet): NodeAddress[] => {
    const gateway = subnet.settings.get('gateway');
    // A subnet's id, such as `z-10.8.3.0-24`, ends in its prefix length.
    const cidr = `${gateway}/${subnet.id.split('-').at(-1)}`;
    return subnet.vnet === vnet && gateway !== undefined ? [{ iface: vnet, cidr, role: 'router' }] : [];
  });
}
