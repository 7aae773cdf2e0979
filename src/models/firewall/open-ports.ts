/**
 * Finds the firewall rules that open ports for remote access or databases to the whole internet. Take these inbound rules:
 *
 *     0   ACCEPT SSH from 198.51.100.7
 *     1   ACCEPT tcp port 22,443
 *     2   ACCEPT tcp port 80
 *
 * They have one *opening*: rule 1 opens `port 22`, and so undoes the limit that rule 0 sets. Ports 80 and 443 aren't among the
 * `ADMIN_PORTS`.
 *
 * A rule is tested by matching made-up packets from `INTERNET_SAMPLES` against it. `names` looks up the aliases and IP sets that
 * rules refer to. A rule's `unknown` is set if it has settings that this server doesn't know.
 */

import { type FirewallRule, insertedBy, isForDirection, type SecurityGroup } from '../../pve/firewall/read-rules.ts';
import { type Family, parseIpRange } from '../../pve/inventory/ip-ranges.ts';
import { derive } from '../../util/collections/derive.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import { matchAddress, matchRule, matchTraffic, type Packet, sourceInSet } from './match.ts';
import { type FirewallNames, MANAGEMENT, namesOf, UNREAD_NAMES } from './names.ts';
import type { PublicUplink } from './reach.ts';

export const SSH_PORT = 22;
export const WEB_PORT = 8006;
/** The ports of remote logins, consoles, file sharing and databases. */
const ADMIN_PORTS = [
  ...[SSH_PORT, 23, 445, 623, 3128, 3306, 3389, 5432, 5900, 6379, WEB_PORT, 27017].map((port) => ({ proto: 'tcp', port })),
  ...[623, 3389].map((port) => ({ proto: 'udp', port })),
];
type Service = (typeof ADMIN_PORTS)[number];

/**
 * Addresses from all over the internet. A source that includes them all counts as everyone, even if it leaves out a few
 * others.
 */
const INTERNET_SAMPLES: readonly { readonly family: Family; readonly addresses: readonly string[] }[] = [
  { family: 4, addresses: ['11.0.0.1', '61.0.0.1', '121.0.0.1', '151.0.0.1', '211.0.0.1'] },
  { family: 6, addresses: ['2001:200::1', '2600::1', '2a00::1', '2c00::1'] },
];

/** A rule that opens ports for remote access or databases to everyone. */
export interface Opening {
  readonly rule: FirewallRule;
  readonly ports: readonly number[];
  /** For example, `port 8006` or `everything`. */
  readonly what: string;
  /** Whether an earlier rule keeps some sources out, which shows that all the others are meant. */
  readonly hasExceptions: boolean;
  /** Whether another rule allows the same port for some sources only, and this one makes that pointless. */
  readonly undoesLimit: boolean;
}

/** Returns an opening for each admin port that a rule names and opens, and a single one for a rule that names no ports. */
export function openingsIn(rules: readonly FirewallRule[], names: FirewallNames): readonly Opening[] {
  const inbound = rules.filter((rule) => rule.enabled && isForDirection(rule, 'in'));
  return inbound.flatMap((rule, index) => (rule.action === 'ACCEPT' ? openingsOfRule(rule, index, inbound, names) : []));
}

/** @param index the rule's place in `inbound` */
function openingsOfRule(
  rule: FirewallRule,
  index: number,
  inbound: readonly FirewallRule[],
  names: FirewallNames,
): readonly Opening[] {
  const openServices = ADMIN_PORTS.filter((service) => matchesEveryone(rule, service, names));
  // `ACCEPT tcp port 22,3306` gives the groups `port 22` and `port 3306`, but `ACCEPT tcp` only `all tcp ports`.
  const servicesByDescription = groupBy(openServices, ({ port }) => (namesPorts(rule) ? `port ${port}` : allPortsText(rule)));
  const earlierRules = inbound.slice(0, index);
  const otherRules = inbound.filter((other) => other !== rule);
  return [...servicesByDescription].flatMap(([what, services]): readonly Opening[] => {
    const isForServices = (other: FirewallRule): boolean => services.some((service) => coversService(other, service, names));
    const earlierDrops = earlierRules.filter((other) => other.action !== 'ACCEPT' && isForServices(other));
    // If `DROP SSH` stands above `ACCEPT SSH`, nothing is opened, because the first matching rule wins.
    if (mayBlockEveryone(earlierDrops, services, names)) return [];
    const ports = unique(services.map(({ port }) => port));
    const undoesLimit = otherRules.some((other) => acceptsPortsFromNamedSource(other) && isForServices(other));
    return [{ rule, ports, what, hasExceptions: earlierDrops.length > 0, undoesLimit }];
  });
}

function namesPorts({ dport, macro }: FirewallRule): boolean {
  return dport !== undefined || macro !== undefined;
}

function acceptsPortsFromNamedSource(rule: FirewallRule): boolean {
  return rule.action === 'ACCEPT' && rule.source !== undefined && namesPorts(rule);
}

/** Whether these rules close all the services to everyone, or have unknown settings that might. */
function mayBlockEveryone(drops: readonly FirewallRule[], services: readonly Service[], names: FirewallNames): boolean {
  // A drop that is limited to one interface or destination leaves the others open.
  const isBlocked = (service: Service): boolean =>
    drops.some((drop) => drop.iface === undefined && drop.dest === undefined && matchesEveryone(drop, service, names));
  return services.every(isBlocked) || drops.some(({ unknown }) => unknown !== undefined);
}

/**
 * Returns the inbound rules that are in force. A rule that inserts a security group is replaced by that group's rules, or by none
 * if the group wasn't read.
 */
export function inboundRules(rules: readonly FirewallRule[], groups: readonly SecurityGroup[] = []): readonly FirewallRule[] {
  const isInForce = ({ enabled, errors }: FirewallRule): boolean => enabled && errors === undefined;
  // The `action` of a rule of the type `group` is the group's name. `insertedBy` passes its interface on to the group's rules.
  const expandGroup = (rule: FirewallRule): readonly FirewallRule[] =>
    insertedBy(rule, groups.find(({ name }) => name === rule.action)?.rules ?? []);
  return rules
    .filter(isInForce)
    .flatMap((rule) => (rule.type === 'group' ? expandGroup(rule) : [rule]))
    .filter((rule) => isInForce(rule) && isForDirection(rule, 'in'));
}

/**
 * Returns the first rule that matches everyone's connections to a TCP port of a node's public address. Settings that this server
 * doesn't know are ignored.
 */
export function ruleForStrangers(
  rules: readonly FirewallRule[],
  names: FirewallNames,
  { iface, address }: PublicUplink,
  port: number,
): FirewallRule | undefined {
  const nodeAddress = parseIpRange(address);
  if (nodeAddress === undefined) return undefined;
  const packets = internetPackets({ proto: 'tcp', port })
    .filter(({ family }) => family === nodeAddress.family)
    .map((packet) => ({ ...packet, dest: [nodeAddress] }));
  const rulesOnUplink = rules.filter((rule) => rule.iface === undefined || [iface.name, ...iface.altNames].includes(rule.iface));
  return rulesOnUplink.find((rule) => {
    const withoutUnknownSettings = { ...rule, unknown: undefined };
    return packets.some((packet) => matchesInbound(withoutUnknownSettings, packet, names));
  });
}

function matchesInbound(rule: FirewallRule, packet: Packet, names: FirewallNames): boolean {
  const anyInterface = undefined;
  return matchRule(rule, packet, names, 'in', anyInterface).result === 'match';
}

/** Whether a rule's source is the whole IPv4 internet, whatever traffic it is for. */
export function isFromEveryone({ source }: FirewallRule, names: FirewallNames): boolean {
  // Only the packets' source is compared, so any port will do.
  const packets = internetPackets({ proto: 'tcp', port: SSH_PORT }).filter(({ family }) => family === 4);
  return packets.every((packet) => matchAddress('source', source, packet, names).result === 'match');
}

/** Whether a rule is for this service, whatever its source. */
export function coversService(rule: FirewallRule, service: Service, names: FirewallNames): boolean {
  const forAnySource = { ...rule, source: undefined, unknown: undefined };
  return matchesEveryone(forAnySource, service, names);
}

export function coversAdminPort(rule: FirewallRule): boolean {
  // No address is compared, so no alias or IP set needs to be known.
  const noNames = namesOf(UNREAD_NAMES, undefined);
  return ADMIN_PORTS.some((service) => coversService(rule, service, noNames));
}

/** Whether the IP set `management` covers the whole internet. Nodes always accept SSH and the web interface from that set. */
export function isManagedByEveryone(names: FirewallNames): boolean {
  return internetPackets({ proto: 'tcp', port: SSH_PORT }).some(
    (packet) => sourceInSet(packet, 'dc', MANAGEMENT, names) === 'yes',
  );
}

/** Returns two packets for the service, one for IPv4 and one for IPv6. Each has all its family's samples as its source. */
function internetPackets(service: Service): readonly Packet[] {
  return INTERNET_SAMPLES.map(({ family, addresses }) => ({
    ...service,
    family,
    source: addresses.flatMap((address) => parseIpRange(address) ?? []),
    dest: [],
  }));
}

/** Whether a rule applies to connections to this service from the whole IPv4 or IPv6 internet, whatever their destination. */
function matchesEveryone(rule: FirewallRule, service: Service, names: FirewallNames): boolean {
  const forAnyDestination = { ...rule, dest: undefined };
  // Filter by port first, which is much cheaper than by address. `derive` caches each service's packets.
  const packets = derive(service, internetPackets).filter((packet) => matchTraffic(rule, packet).result !== 'no-match');
  return packets.some((packet) => matchesInbound(forAnyDestination, packet, names));
}

function allPortsText({ proto }: FirewallRule): string {
  return proto === undefined ? 'everything' : `all ${proto} ports`;
}
