/**
 * Judges a firewall whose inbound policy is ACCEPT, which lets in whatever no rule drops. The rules show whether their owner
 * meant that:
 *
 *     inbound rules, in order                    result      because
 *     ACCEPT SSH; DROP                           closed      the last rule drops the rest, so the policy doesn't matter
 *     ACCEPT SSH                                 mistaken    SSH would get in anyway, so the owner thinks the rest is closed
 *     ACCEPT SSH from 198.51.100.7; DROP SSH     selective   one port is closed to everyone, so the rest is meant to be open
 *     DROP from 203.0.113.0/24                   open        at most some sources are kept out
 *
 * A *macro*, such as `SSH`, is a name for a set of protocols and ports.
 */

import type { FirewallRule } from '../../pve/firewall/read-rules.ts';
import { type IpRange, isPrivateRange, relationToAny } from '../../pve/inventory/ip-ranges.ts';
import { macroPatterns } from './macros.ts';
import { rangesOf } from './match.ts';
import type { FirewallNames } from './names.ts';
import { coversService, isFromEveryone } from './open-ports.ts';
import { protoName } from './ports.ts';

/**
 * See the table above. `selective` also covers a closed interface. `unknown`: a rule has settings that this server doesn't know,
 * and may drop all the rest.
 */
export type PolicyUse = 'closed' | 'mistaken' | 'selective' | 'open' | 'unknown';

/** All the names of one interface: its own, such as `eno1`, and any alternative ones. */
type InterfaceNames = readonly string[];

/**
 * @param rules the inbound rules in their order, with those of groups
 * @param names looks up the aliases and IP sets that the rules refer to
 * @param exposedInterfaces the interfaces that can be reached from outside; empty if they are not known
 */
export function useOfAcceptPolicy(
  rules: readonly FirewallRule[],
  names: FirewallNames,
  exposedInterfaces: readonly InterfaceNames[],
): PolicyUse {
  if (rules.some((rule) => hasUnknownSettings(rule) && dropsAnyPort(rule))) return 'unknown';

  const dropsForEveryone = rules.filter((rule) => isDrop(rule) && isFromEveryone(rule, names));
  if (closesEveryInterface(dropsForEveryone, exposedInterfaces)) return 'closed';

  const hasPointlessAccept = rules.some(
    (rule, index) => rule.action === 'ACCEPT' && !isAcceptNeeded(rule, rules.slice(index + 1), names),
  );
  if (hasPointlessAccept) return 'mistaken';
  return dropsForEveryone.length > 0 ? 'selective' : 'open';
}

/** Whether these rules drop all TCP and UDP traffic on each of the interfaces. */
function closesEveryInterface(drops: readonly FirewallRule[], interfaces: readonly InterfaceNames[]): boolean {
  const areInterfacesUnknown = interfaces.length === 0;
  // A rule without `iface` applies to every interface, and so also to unknown ones.
  if (areInterfacesUnknown) return coverAllTcpAndUdp(drops.filter(({ iface }) => iface === undefined));
  return interfaces.every((interfaceNames) =>
    coverAllTcpAndUdp(drops.filter(({ iface }) => iface === undefined || interfaceNames.includes(iface))),
  );
}

/** Whether a later rule would drop the traffic that `accept` lets in. If none would, the policy lets it in anyway. */
function isAcceptNeeded(accept: FirewallRule, laterRules: readonly FirewallRule[], names: FirewallNames): boolean {
  const laterDrops = laterRules.filter(isDrop);
  // `ACCEPT from 198.51.100.7` allows all of one source's traffic, which can exempt that source from any block list.
  if (isForAllTraffic(accept) && accept.source !== undefined) return laterDrops.length > 0;
  return laterDrops.some(
    (drop) => mayDropService(drop, accept, names) && (isFromEveryone(drop, names) || isExceptionTo(drop, accept, names)),
  );
}

/** REJECT counts as a drop too. */
function isDrop({ action }: FirewallRule): boolean {
  return action !== 'ACCEPT';
}

function hasUnknownSettings({ unknown }: FirewallRule): boolean {
  return unknown !== undefined;
}

/** Whether a rule drops or rejects traffic whatever its port and destination. */
export function dropsAnyPort(rule: FirewallRule): boolean {
  return isDrop(rule) && isForAllPorts(rule);
}

function coverAllTcpAndUdp(rules: readonly FirewallRule[]): boolean {
  const unrestricted = rules.filter(isForAllPorts);
  return ['tcp', 'udp'].every((wanted) => unrestricted.some(({ proto }) => proto === undefined || protoName(proto) === wanted));
}

/** Whether `accept` is there to let some of the sources through that `drop` keeps out. */
function isExceptionTo(drop: FirewallRule, accept: FirewallRule, names: FirewallNames): boolean {
  const dropped = sourceRanges(drop, names);
  if (accept.source === undefined) {
    // `ACCEPT DNS; DROP from 10.0.0.0/8` limits an inner network to one port, which makes sense. Above a drop of public
    // addresses, the same ACCEPT is no exception: nobody opens a port for the members of a block list.
    const dropsOnlyPrivateAddresses = dropped !== undefined && dropped.length > 0 && dropped.every(isPrivateRange);
    return dropsOnlyPrivateAddresses;
  }
  const accepted = sourceRanges(accept, names);
  // The sources can't be compared, so the ACCEPT gets the benefit of the doubt.
  if (dropped === undefined || accepted === undefined) return true;
  const overlapsDropped = (range: IpRange): boolean => relationToAny(range, dropped) !== 'outside';
  return accepted.some(overlapsDropped);
}

/** Undefined if the rule names no source, or one that can't be read completely. */
function sourceRanges({ source }: FirewallRule, names: FirewallNames): readonly IpRange[] | undefined {
  return source === undefined ? undefined : rangesOf(source, names);
}

/** Whether the rule names no port, macro or destination. It may still name a protocol, as `DROP tcp` does. */
function isForAllPorts({ macro, dport, sport, dest }: FirewallRule): boolean {
  return [macro, dport, sport, dest].every((limit) => limit === undefined);
}

function isForAllTraffic(rule: FirewallRule): boolean {
  return isForAllPorts(rule) && rule.proto === undefined;
}

/** Whether `drop` may hit the service that `accept` lets in. Of a macro or a list of ports, only the first is compared. */
function mayDropService(drop: FirewallRule, accept: FirewallRule, names: FirewallNames): boolean {
  const ipVersion = 4;
  const { proto, dport = '' } = (accept.macro === undefined ? accept : macroPatterns(accept.macro, ipVersion)?.[0]) ?? {};
  const firstPort = Number.parseInt(dport, 10);
  // Without a protocol and a port number there is nothing to compare, so the ACCEPT gets the benefit of the doubt.
  if (proto === undefined || Number.isNaN(firstPort)) return true;
  return coversService(drop, { proto: protoName(proto), port: firstPort }, names);
}
