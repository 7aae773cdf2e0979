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
 * That makes three traces. `firewalls` holds all the settings that were read for the path, and `family` is the IP version, 4 or
 * 6. In a pair, an interface (`nic`) is undefined if it isn't known, or if the source is an address range, which has none.
 */

import { boolOf } from '../../api/lenient.ts';
import { type Gaps, mergeGaps, NO_GAPS } from '../../api/reading.ts';
import { levelEnabled } from '../../pve/firewall/read-rules.ts';
import type { GuestNic } from '../../pve/guests/guest-nics.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { type Family, type IpRange, parseIpRange, withoutPrefixLength } from '../../pve/inventory/ip-ranges.ts';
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

/** Traces the packet through each possible pair of interfaces, up to `MAX_NICS` on each side. */
export function traceAll(question: PathQuestion, firewalls: PathReading): TracedPath {
  const target = firewalls.to.firewall;
  const sender = firewalls.from?.firewall;
  const family = 'range' in question.source ? question.source.range.family : familyOf(target, sender);
  const nics = guestNicsToTrace(target, question.nic).slice(0, MAX_NICS);
  const traces = nics.flatMap((nic) => {
    // An address range has no interfaces, so it is traced once, with `undefined`.
    const sendingNics = sender === undefined ? [undefined] : sendingNicsFor(nic, sender).slice(0, MAX_NICS);
    return sendingNics.map((sendingNic): TracedNic => {
      const facts = factsForGuestTarget(question, firewalls, family, nic, sendingNic);
      return {
        nic: nic?.key ?? '?',
        bridge: nic?.bridge,
        addresses: addressesOf(target, nic, family),
        from: sendingNic?.key,
        result: tracePath(facts),
      };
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
  const { node, interfaces, nodeLevel, datacenter } = firewalls.to;
  const sender = firewalls.from?.firewall;
  const family = 'range' in connection.source ? connection.source.range.family : 4;
  const sendingNics = sender === undefined ? [undefined] : guestNicsToTrace(sender, undefined).slice(0, MAX_NICS);
  const traces = nodeNicsToTrace(firewalls.to, connection.nic, family).flatMap(({ nic, addresses }) =>
    sendingNics.map((sendingNic): TracedNic => {
      const facts = factsBeforeTarget(connection, firewalls, family, sendingNic, addresses, undefined);
      const isOn = nodeLevel && levelEnabled('node', nodeLevel.options);
      const to = { node, nic, isOn, rules: nodeRules(firewalls.to, firewalls.names, facts.packet), options: datacenter?.options };
      return { nic: nic ?? '?', bridge: undefined, addresses, from: sendingNic?.key, result: tracePath({ ...facts, to }) };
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
    // No interface was asked for, so take all that have an address.
    const addressed = nodeNics.filter(({ addresses, usesDhcp }) => addresses.length > 0 || usesDhcp);
    return addressed.length > 0 ? addressed : [{ nic: undefined, addresses: [] }];
  }
  const listed = nodeNics.filter(({ nic }) => nic === onlyNic);
  // The interface that was asked for may be a VPN's. The API doesn't list those, but a rule may name one.
  const isNamedByRule = [nodeLevel, datacenter].some((level) => level?.rules.some(({ iface }) => iface === onlyNic));
  return listed.length === 0 && isNamedByRule ? [{ nic: onlyNic, addresses: [] }] : listed;
}

function sourceAddressesOf(sender: GuestFirewall | undefined, family: Family): readonly string[] {
  return sender === undefined
    ? []
    : [...new Set(guestNicsToTrace(sender, undefined).flatMap((nic) => addressesOf(sender, nic, family)))];
}

/** IPv4, unless both ends are known to have only IPv6. */
function familyOf(target: GuestFirewall, sender: GuestFirewall | undefined): Family {
  const hasOnlyIpv6 = (firewall: GuestFirewall): boolean => {
    const ranges = firewall.network.addresses.flatMap((entry) => parseIpRange(withoutPrefixLength(entry.address)) ?? []);
    return ranges.length > 0 && ranges.every((range) => range.family === 6);
  };
  return hasOnlyIpv6(target) && (sender === undefined || hasOnlyIpv6(sender)) ? 6 : 4;
}

/** Returns the interfaces to check, or a single undefined entry if the configuration can't be read. */
function guestNicsToTrace(firewall: GuestFirewall, onlyNic: string | undefined): readonly (GuestNic | undefined)[] {
  const { network } = firewall;
  if (!network.nicsKnown) return [undefined];
  if (onlyNic !== undefined) return network.nics.filter((nic) => nic.key === onlyNic);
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
  const senderNics = guestNicsToTrace(sender, undefined);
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

function factsForGuestTarget(
  question: PathQuestion,
  firewalls: PathReading,
  family: Family,
  nic: GuestNic | undefined,
  sendingNic: GuestNic | undefined,
): PathFacts {
  const target = toGuestEnd(firewalls.to.firewall, nic, family);
  const facts = factsBeforeTarget(question, firewalls, family, sendingNic, target.cidrs.map(withoutPrefixLength), target);
  return { ...facts, to: toGuestSide(firewalls.to, nic, facts.packet, 'target') };
}

/**
 * Builds the packet, and collects what it passes before its target: the sender's firewall, VNets (SDN's virtual networks) and the
 * nodes that may route it.
 *
 * @param destination the target's addresses
 * @param target undefined for a node
 */
function factsBeforeTarget(
  { source, proto, port }: TracedConnection,
  firewalls: Omit<PathReading, 'to'>,
  family: Family,
  sendingNic: GuestNic | undefined,
  destination: readonly string[],
  target: GuestEnd | undefined,
): Omit<PathFacts, 'to'> {
  const ranges = (addresses: readonly string[]): readonly IpRange[] =>
    addresses.flatMap((address) => parseIpRange(address) ?? []);
  const { from, datacenterOn, groups, names } = firewalls;
  const origin = from && toGuestEnd(from.firewall, sendingNic, family);
  const packet: Packet = {
    family,
    source: 'range' in source ? [source.range] : ranges(origin?.cidrs.map(withoutPrefixLength) ?? []),
    dest: ranges(destination),
    proto: proto === 'icmp' && family === 6 ? 'icmpv6' : proto,
    port,
  };
  const crossedVnets = new Set([origin, target].flatMap((end) => (end === undefined ? [] : vnetsOf(firewalls, end))));
  const vnets = [...crossedVnets].map((vnet) => ({ ...vnet, names }));
  const routers = routersOn({ packet, from: origin, to: target }, firewalls.routing);
  return { packet, datacenterOn, groups, names, from: from && toGuestSide(from, sendingNic, packet, 'sender'), vnets, routers };
}

function vnetsOf({ vnets }: Pick<PathReading, 'vnets'>, end: GuestEnd): readonly VnetFirewall[] {
  return vnets.filter(({ vnet, node }) => vnet === end.nic?.bridge && node === end.node);
}

function toGuestSide(
  side: { readonly firewall: GuestFirewall; readonly names: FirewallNames },
  nic: GuestNic | undefined,
  packet: Packet,
  role: 'sender' | 'target',
): GuestSide {
  const { firewall, names } = side;
  return {
    label: `guest ${firewall.guest.vmid}`,
    nic: nic?.key ?? '(interface unknown)',
    nicFirewall: nic?.firewall,
    linkDown: nic?.linkDown ?? false,
    options: firewall.options,
    rules: firewall.rules,
    names,
    ipfilter: role === 'sender' && nic !== undefined ? passesIpFilter(firewall, nic, packet, names) : undefined,
  };
}

/**
 * Whether a guest's IP filter lets it send from its address. An IP set such as `ipfilter-net0` applies even if the `ipfilter`
 * option is off. The option alone acts as an empty set, and a container's configured addresses are always added.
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
  const listed = set === 'missing' ? [] : set;
  const allowed = [...listed, ...(firewall.guest.type === 'lxc' ? configuredAddresses(nic) : [])];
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
