/**
 * Traces a connection through the firewalls, once for each pair of interfaces that it could use. This file picks the pairs and
 * builds the packet for each. `tracePath` then gives the verdict, such as `allowed` or `blocked`.
 *
 * Guest 200 connects to guest 100. The sender has net0 on vmbr0 and net1 on vmbr1, and the target net0 on vmbr0 and net1 on
 * vmbr2:
 *
 *     to     from         because
 *     net0   net0         both are on vmbr0
 *     net1   net0, net1   the sender has no interface on vmbr2, so it may use either
 *
 * That makes three traces. `firewalls` holds all the settings that were read for the path, and `family` is the IP version, 4 or 6.
 */

import { boolOf } from '../../api/lenient.ts';
import { type Gaps, mergeGaps, NO_GAPS } from '../../api/reading.ts';
import { levelEnabled, usesNftables } from '../../pve/firewall/read-rules.ts';
import type { GuestNic } from '../../pve/guests/guest-nics.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { type Family, type IpRange, parseIpRange, withoutPrefixLength } from '../../pve/inventory/ip-ranges.ts';
import { unique } from '../../util/collections/unique.ts';
import { type Packet, sourceInSet } from './match.ts';
import type { FirewallNames, RawSetEntry } from './names.ts';
import { nodeRules } from './node-rules.ts';
import { type GuestSide, type PathFacts, type PathResult, tracePath } from './path.ts';
import type { GuestFirewall, NodeFirewall, NodePathReading, PathReading, VnetFirewall } from './read-path-facts.ts';
import { type GuestEnd, routersOn } from './routing.ts';

/** The connection to trace, apart from its target. */
export interface TracedConnection {
  /** A guest in this cluster, or an address range. */
  readonly source: { readonly guest: Guest } | { readonly range: IpRange };
  /** Limits the trace to this interface of the target. */
  readonly nic: string | undefined;
  readonly proto: string;
  readonly port: number | undefined;
}

export interface PathQuestion extends TracedConnection {
  readonly target: Guest;
}

/** The result for one interface of the target. */
export interface TracedNic {
  readonly nic: string;
  readonly bridge: string | undefined;
  /** The interface's IPv4 or IPv6 addresses, whichever the packet uses. */
  readonly addresses: readonly string[];
  /** The sending interface, if the source is a guest. */
  readonly from: string | undefined;
  readonly result: PathResult;
}

export interface TracedPath {
  readonly traces: readonly TracedNic[];
  readonly family: Family;
  readonly sourceAddresses: readonly string[];
  /** All of the target's interfaces, for use in error messages. */
  readonly targetNics: readonly { readonly key: string }[] | undefined;
  /** Interfaces that were skipped because they are unplugged. */
  readonly unplugged: readonly string[];
  /** Why a guest's live addresses weren't queried. Only relevant if the verdict depends on them. */
  readonly addressGaps: Gaps;
}

/** Maximum number of interfaces to check on each side. */
const MAX_NICS = 8;

/** Stands in for the interfaces of an address range, or of a guest whose configuration can't be read, so that one trace is made. */
const ONE_UNKNOWN_NIC = [undefined] as const;

/** What differs between the traces of one connection. An interface is undefined if it isn't known. */
interface NicPair {
  readonly family: Family;
  readonly sendingNic: GuestNic | undefined;
  readonly targetAddresses: readonly string[];
  /** Absent if the target is a node. */
  readonly targetGuest?: GuestEnd;
}

/** Traces the packet through each possible pair of interfaces, up to `MAX_NICS` on each side. */
export function traceAll(question: PathQuestion, firewalls: PathReading): TracedPath {
  const target = firewalls.to.firewall;
  const sender = firewalls.from?.firewall;
  const family = 'range' in question.source ? question.source.range.family : familyOf(target, sender);
  const targetNics = targetNicsToTrace(target, question.nic).slice(0, MAX_NICS);
  const targetNode = firewalls.routing.routers.find(({ node }) => node === target.guest.node);
  const ignoresBlacklist = usesNftables(targetNode?.own?.options ?? {});
  const traces = targetNics.flatMap((nic) => {
    const addresses = addressesOf(target, nic, family);
    const targetGuest = toGuestEnd(target, nic, family);
    const sendingNics = sender === undefined ? ONE_UNKNOWN_NIC : sendingNicsFor(nic, sender).slice(0, MAX_NICS);
    return sendingNics.map((sendingNic): TracedNic => {
      const facts = factsBeforeTarget(question, firewalls, { family, sendingNic, targetAddresses: addresses, targetGuest });
      const result = tracePath({ ...facts, to: toGuestSide(firewalls.to, nic), ignoresBlacklist });
      return { nic: nic?.key ?? '?', bridge: nic?.bridge, addresses, from: sendingNic?.key, result };
    });
  });
  return {
    traces,
    family,
    sourceAddresses: sourceAddressesOf(sender, family),
    targetNics: target.network.nicsKnown ? target.network.nics : undefined,
    unplugged: question.nic === undefined ? unpluggedOf(target) : [],
    addressGaps: mergeGaps(target.addressGaps, sender?.addressGaps ?? NO_GAPS),
  };
}

/** Traces the packet to each of the node's interfaces that has an address, as if it arrived on that interface. */
export function traceToNode(connection: TracedConnection, firewalls: NodePathReading): TracedPath {
  // `nodeLevel` and `datacenter` hold the options and rules of those two firewalls, if they could be read.
  const { node, interfaces, nodeLevel, datacenter } = firewalls.to;
  const sender = firewalls.from?.firewall;
  const family = 'range' in connection.source ? connection.source.range.family : 4;
  const sendingNics = sender === undefined ? ONE_UNKNOWN_NIC : usableNics(sender).slice(0, MAX_NICS);
  const traces = nodeNicsToTrace(firewalls.to, connection.nic, family).flatMap(({ nic, addresses }) =>
    sendingNics.map((sendingNic): TracedNic => {
      const facts = factsBeforeTarget(connection, firewalls, { family, sendingNic, targetAddresses: addresses });
      const isOn = nodeLevel && levelEnabled('node', nodeLevel.options);
      const rules = nodeRules(firewalls.to, firewalls.names, facts.packet);
      const to = { node, nic, isOn, rules, options: datacenter?.options };
      const result = tracePath({ ...facts, to, ignoresBlacklist: usesNftables(nodeLevel?.options ?? {}) });
      return { nic: nic ?? '?', bridge: undefined, addresses, from: sendingNic?.key, result };
    }),
  );
  return {
    traces,
    family,
    sourceAddresses: sourceAddressesOf(sender, family),
    targetNics: interfaces.map(({ name }) => ({ key: name })),
    unplugged: [],
    addressGaps: sender?.addressGaps ?? NO_GAPS,
  };
}

/** An interface on which a packet can reach a node. `nic` is undefined if none is known. */
interface NodeNic {
  readonly nic: string | undefined;
  readonly addresses: readonly string[];
}

function nodeNicsToTrace(
  { interfaces, nodeLevel, datacenter }: NodeFirewall,
  onlyNic: string | undefined,
  family: Family,
): readonly NodeNic[] {
  const nodeNics = interfaces.map(({ name, addresses, method }) => ({
    nic: name,
    addresses: addresses.map(withoutPrefixLength).filter((address) => parseIpRange(address)?.family === family),
    usesDhcp: family === 4 && method === 'dhcp',
  }));
  if (onlyNic === undefined) {
    // No interface was asked for, so take all that have an address. If none has, make one trace without an interface.
    const addressed = nodeNics.filter(({ addresses, usesDhcp }) => addresses.length > 0 || usesDhcp);
    return addressed.length > 0 ? addressed : [{ nic: undefined, addresses: [] }];
  }
  const listed = nodeNics.filter(({ nic }) => nic === onlyNic);
  // The interface that was asked for may be a VPN's. The API doesn't list those, but a rule may name one.
  const isNamedByRule = [nodeLevel, datacenter].some((level) => level?.rules.some(({ iface }) => iface === onlyNic));
  return listed.length === 0 && isNamedByRule ? [{ nic: onlyNic, addresses: [] }] : listed;
}

function sourceAddressesOf(sender: GuestFirewall | undefined, family: Family): readonly string[] {
  return sender === undefined ? [] : unique(usableNics(sender).flatMap((nic) => addressesOf(sender, nic, family)));
}

/** IPv4, unless both ends are known to have only IPv6. */
function familyOf(target: GuestFirewall, sender: GuestFirewall | undefined): Family {
  const hasOnlyIpv6 = (firewall: GuestFirewall): boolean => {
    const ranges = firewall.network.addresses.flatMap((entry) => parseIpRange(withoutPrefixLength(entry.address)) ?? []);
    return ranges.length > 0 && ranges.every((range) => range.family === 6);
  };
  return hasOnlyIpv6(target) && (sender === undefined || hasOnlyIpv6(sender)) ? 6 : 4;
}

function targetNicsToTrace(target: GuestFirewall, onlyNic: string | undefined): readonly (GuestNic | undefined)[] {
  const { nicsKnown, nics } = target.network;
  return nicsKnown && onlyNic !== undefined ? nics.filter(({ key }) => key === onlyNic) : usableNics(target);
}

/** Returns the interfaces that are plugged in. If none is, it returns them all, so that the trace shows why nothing passes. */
function usableNics({ network }: GuestFirewall): readonly (GuestNic | undefined)[] {
  if (!network.nicsKnown) return ONE_UNKNOWN_NIC;
  const plugged = network.nics.filter((nic) => !nic.linkDown);
  return plugged.length > 0 ? plugged : network.nics;
}

/** Lists the interfaces that were skipped because they are unplugged. If every interface is unplugged, nothing is skipped. */
function unpluggedOf({ network }: GuestFirewall): readonly string[] {
  const down = network.nics.filter((nic) => nic.linkDown).map((nic) => nic.key);
  return down.length < network.nics.length ? down : [];
}

/** Returns the sender's interfaces on the same bridge and VLAN as `nic`, falling back to all of its interfaces. */
function sendingNicsFor(nic: GuestNic | undefined, sender: GuestFirewall): readonly (GuestNic | undefined)[] {
  const senderNics = usableNics(sender);
  const sameNetwork = senderNics.filter(
    (candidate) => candidate !== undefined && nic !== undefined && candidate.bridge === nic.bridge && candidate.vlan === nic.vlan,
  );
  return sameNetwork.length > 0 ? sameNetwork : senderNics;
}

function addressesOf(firewall: GuestFirewall, nic: GuestNic | undefined, family: Family): readonly string[] {
  return cidrsOf(firewall, nic, family).map(withoutPrefixLength);
}

/** The addresses in use on an interface, or else the configured ones, with their prefix length if it is known. */
function cidrsOf(firewall: GuestFirewall, nic: GuestNic | undefined, family: Family): readonly string[] {
  const addresses = firewall.network.addresses.filter(
    (entry) =>
      (nic === undefined || entry.nic === nic.key) && parseIpRange(withoutPrefixLength(entry.address))?.family === family,
  );
  const live = addresses.filter(({ source }) => source !== 'config');
  return (live.length > 0 ? live : addresses).map((entry) => entry.address);
}

function toGuestEnd(firewall: GuestFirewall, nic: GuestNic | undefined, family: Family): GuestEnd {
  return { node: firewall.guest.node, nic, cidrs: cidrsOf(firewall, nic, family) };
}

/**
 * Builds the packet, and collects what it passes before its target: the sender's firewall, VNets (SDN's virtual networks) and the
 * nodes that may route it.
 */
function factsBeforeTarget(
  connection: TracedConnection,
  firewalls: Omit<PathReading, 'to'>,
  pair: NicPair,
): Omit<PathFacts, 'to'> {
  const { from: sender, datacenterOn, groups, names } = firewalls;
  const { family, sendingNic, targetGuest } = pair;
  const sendingGuest = sender && toGuestEnd(sender.firewall, sendingNic, family);
  const packet = buildPacket(connection, pair, sendingGuest);
  const crossedVnets = new Set([sendingGuest, targetGuest].flatMap((end) => (end === undefined ? [] : vnetsOf(firewalls, end))));
  return {
    packet,
    datacenterOn,
    groups,
    names,
    from: sender && toSenderSide(sender, sendingNic, packet),
    vnets: [...crossedVnets].map((vnet) => ({ ...vnet, names })),
    routers: routersOn({ packet, from: sendingGuest, to: targetGuest }, firewalls.routing),
  };
}

function buildPacket(
  { source, proto, port }: TracedConnection,
  { family, targetAddresses }: NicPair,
  sendingGuest: GuestEnd | undefined,
): Packet {
  const toRanges = (addresses: readonly string[]): readonly IpRange[] =>
    addresses.flatMap((address) => parseIpRange(address) ?? []);
  return {
    family,
    source: 'range' in source ? [source.range] : toRanges(sendingGuest?.cidrs.map(withoutPrefixLength) ?? []),
    dest: toRanges(targetAddresses),
    proto: proto === 'icmp' && family === 6 ? 'icmpv6' : proto,
    port,
  };
}

function vnetsOf({ vnets }: Pick<PathReading, 'vnets'>, end: GuestEnd): readonly VnetFirewall[] {
  return vnets.filter(({ vnet, node }) => vnet === end.nic?.bridge && node === end.node);
}

/** A guest's firewall, with the look-up for the aliases and IP sets that its rules can name. */
type FirewallWithNames = PathReading['to'];

/** Describes a guest's firewall as it applies to one interface. */
function toGuestSide({ firewall, names }: FirewallWithNames, nic: GuestNic | undefined): GuestSide {
  return {
    label: `guest ${firewall.guest.vmid}`,
    nic: nic?.key ?? '(interface unknown)',
    nicFirewall: nic?.firewall,
    linkDown: nic?.linkDown ?? false,
    options: firewall.options,
    rules: firewall.rules,
    names,
    ipfilter: undefined,
  };
}

/** Like `toGuestSide`, but with the IP filter, which checks only what a guest sends. */
function toSenderSide(sender: FirewallWithNames, nic: GuestNic | undefined, packet: Packet): GuestSide {
  return { ...toGuestSide(sender, nic), ipfilter: nic && passesIpFilter(sender.firewall, nic, packet, sender.names) };
}

/**
 * Whether a guest's IP filter lets it send from its address. An IP set such as `ipfilter-net0` applies even if the `ipfilter`
 * option is off. The option alone acts as an empty set, and a container's configured addresses are always added.
 * Undefined if the interface has no filter.
 */
function passesIpFilter(firewall: GuestFirewall, nic: GuestNic, packet: Packet, names: FirewallNames): GuestSide['ipfilter'] {
  const name = `ipfilter-${nic.key}`;
  const set = names.set('guest', name);
  if (set === 'hidden') return 'unknown';
  // Without such a set, the option decides whether there is a filter at all.
  if (set === 'missing') {
    if (firewall.options === undefined) return 'unknown';
    if (boolOf(firewall.options['ipfilter']) !== true) return undefined;
  }
  const setEntries = set === 'missing' ? [] : set;
  const allowed = [...setEntries, ...(firewall.guest.type === 'lxc' ? configuredAddresses(nic) : [])];
  // An empty filter drops everything, whichever address the guest has.
  if (allowed.length === 0) return 'no';
  // Look the sender's address up in `allowed`, which stands in for the configured set.
  const verdict = sourceInSet(packet, 'guest', name, { ...names, set: () => allowed });
  return verdict === 'missing' ? undefined : verdict;
}

/** Returns the interface's static addresses as entries of an IP set. `ip=dhcp` gives none. */
function configuredAddresses({ ip, ip6 }: GuestNic): readonly RawSetEntry[] {
  const addresses = [ip, ip6].map((address) => withoutPrefixLength(address ?? ''));
  return addresses.filter((cidr) => parseIpRange(cidr) !== undefined).map((cidr) => ({ cidr, nomatch: false }));
}
