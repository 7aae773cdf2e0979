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

/** An end is undefined if it isn't a guest. */
interface Path {
  readonly packet: Packet;
  readonly from: GuestEnd | undefined;
  readonly to: GuestEnd | undefined;
}

/** The end with which a guest talks. */
interface Peer {
  readonly family: Packet['family'];
  readonly addresses: readonly IpRange[];
}

/** A guest's interface whose bridge is known. */
interface AttachedGuest {
  readonly nic: GuestNic;
  readonly bridge: string;
  readonly cidrs: readonly string[];
}

/** Whether a node routes the packet: `yes`, `no` or `maybe`. */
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
  const { from, to } = path;
  return routers.flatMap((router): RouterSide[] => {
    const routes = judgeRouter(router, path, sdn);
    const hostsGuest = router.node === from?.node || router.node === to?.node;
    return routes === 'no' && !hostsGuest ? [] : [{ ...router, routes }];
  });
}

/** A node routes the packet if the ends are in different networks, and it is the gateway of either. */
function judgeRouter(router: Router, path: Path, sdn: Sdn | undefined): Routes {
  if (isOneNetwork(path)) return 'no';
  const { packet, from, to } = path;
  const { family } = packet;
  const forSender = from === undefined ? 'no' : judgeGateway(router, from, { family, addresses: packet.dest }, sdn);
  const forTarget = to === undefined ? 'no' : judgeGateway(router, to, { family, addresses: packet.source }, sdn);
  if (forSender === 'yes' || forTarget === 'yes') return 'yes';
  return forSender === 'maybe' || forTarget === 'maybe' ? 'maybe' : 'no';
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

/** Whether the node is the gateway between a guest and its peer. */
function judgeGateway({ node, network }: Router, end: GuestEnd, peer: Peer, sdn: Sdn | undefined): Routes {
  const isGuestsNode = node === end.node;
  const { nic, cidrs } = end;
  // The node's bridges or the guest's bridge aren't known, so only the guest's own node is suspected.
  if (network === undefined || network.hidesBridges === true || nic?.bridge === undefined) return isGuestsNode ? 'maybe' : 'no';
  const guest = { nic, bridge: nic.bridge, cidrs };
  return isGuestsNode
    ? judgeOwnNode(network.interfaces, guest, peer, sdn)
    : judgeOtherNode(node, network.interfaces, guest, peer, sdn);
}

function judgeOwnNode(interfaces: readonly NodeInterface[], guest: AttachedGuest, peer: Peer, sdn: Sdn | undefined): Routes {
  const { bridge, nic } = guest;
  const isNodeBridge = interfaces.some(({ name }) => name === bridge);
  const zone = zoneOf(bridge, sdn);
  // The guest's bridge is neither one of the node's nor a known VNet, so there is nothing to go by.
  if (!isNodeBridge && zone === undefined) return 'maybe';

  // In a zone that the nodes route, the gateways of the VNet count as the node's addresses.
  const isRoutedZone = ROUTED_ZONES.includes(zone?.type);
  const vnetGateways = isRoutedZone ? gatewaysOf(bridge, sdn) : [];
  // No gateway was found for the VNet, but its subnets may not have been read.
  if (isRoutedZone && vnetGateways.length === 0) return 'maybe';

  const nodeAddresses = [...interfaces.flatMap(addressesOfInterface), ...vnetGateways];
  const guestsInterface = nic.vlan === undefined ? bridge : `${bridge}.${nic.vlan}`;
  const onGuestNetwork = ofFamily(nodeAddresses, peer).filter(
    (address) => address.iface === guestsInterface || sharesSubnet(address, guest),
  );
  const certainAnswer = judgeByAddresses(nodeAddresses, onGuestNetwork, guest, peer);
  if (certainAnswer !== undefined) return certainAnswer;

  // The guest's gateway isn't known, so go by how the node's interfaces on its network are set up.
  if (onGuestNetwork.some(({ role }) => role === 'router')) return 'yes';
  if (onGuestNetwork.length > 0) return onGuestNetwork.every(isClient) ? 'no' : 'maybe';
  // The node has no address there. But if that network doesn't leave the node, the node may still be the way out.
  const staysOnNode = isNodeBridge ? !leavesNode(bridge, interfaces) : isRoutedZone;
  return staysOnNode ? 'maybe' : 'no';
}

function judgeOtherNode(
  node: string,
  interfaces: readonly NodeInterface[],
  guest: AttachedGuest,
  peer: Peer,
  sdn: Sdn | undefined,
): Routes {
  const exitNodesOfZone = commaList(zoneOf(guest.bridge, sdn)?.settings.get('exitnodes'));
  if (exitNodesOfZone.includes(node)) return 'maybe';

  // The guest reaches only the interfaces that lead out of this node.
  const nodeAddresses = interfaces.filter(({ name }) => leavesNode(name, interfaces)).flatMap(addressesOfInterface);
  const onGuestNetwork = ofFamily(nodeAddresses, peer).filter((address) => sharesSubnet(address, guest));
  const certainAnswer = judgeByAddresses(nodeAddresses, onGuestNetwork, guest, peer);
  if (certainAnswer !== undefined) return certainAnswer;

  // The guest's gateway isn't known. The node is suspected if it is on the guest's network, and not just as a client.
  return onGuestNetwork.every(isClient) ? 'no' : 'maybe';
}

/** Returns the answer if the addresses alone settle it. */
function judgeByAddresses(
  nodeAddresses: readonly NodeAddress[],
  onGuestNetwork: readonly NodeAddress[],
  { nic, cidrs }: AttachedGuest,
  peer: Peer,
): 'yes' | 'no' | undefined {
  // The guest's address isn't known, but the node's shows that the peer is on the same network.
  if (cidrs.length === 0 && onGuestNetwork.some(({ cidr }) => liesIn(peer.addresses, [cidr]))) return 'no';

  const gateway = peer.family === 4 ? nic.gateway : nic.gateway6;
  // A link-local gateway can't be compared, because a node's link-local addresses aren't listed.
  if (gateway === undefined || isWithin(gateway, ['fe80::/10'])) return undefined;
  const nodeHasGatewayAddress = nodeAddresses.some(({ cidr }) => isWithin(cidr, [gateway]));
  return nodeHasGatewayAddress ? 'yes' : 'no';
}

function ofFamily(addresses: readonly NodeAddress[], { family }: Peer): readonly NodeAddress[] {
  return addresses.filter(({ cidr }) => parseIpRange(cidr)?.family === family);
}

function sharesSubnet({ cidr }: NodeAddress, guest: AttachedGuest): boolean {
  return guest.cidrs.some((address) => isWithin(address, [cidr]));
}

function isClient({ role }: NodeAddress): boolean {
  return role === 'client';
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
