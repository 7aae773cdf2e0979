/**
 * Judges a firewall whose inbound policy is ACCEPT: its rules show whether all other traffic is really let in, and on
 * purpose.
 */

import type { FirewallRule } from '../../pve/firewall/read-rules.ts';
import { isPrivateRange, relationToAny } from '../../pve/inventory/ip-ranges.ts';
import { macroPatterns } from './macros.ts';
import { rangesOf } from './match.ts';
import type { FirewallNames } from './names.ts';
import { coversService, isFromEveryone } from './open-ports.ts';
import { protoName } from './ports.ts';

/**
 * - `closed`: a rule drops all the rest, so the policy doesn't matter
 * - `mistaken`: a rule allows something that nothing would drop, as if the rest were closed
 * - `selective`: some ports or interfaces are closed to everyone, which shows that the rest is meant to be open
 * - `open`: at most some sources are kept out
 * - `unknown`: a rule with unknown settings may drop all the rest
 */
export type PolicyUse = 'closed' | 'mistaken' | 'selective' | 'open' | 'unknown';

/**
 * @param rules the inbound rules in their order, with those of groups
 * @param entrances the interfaces that can be reached from outside, each with all its names; empty if they are not known
 */
export function useOfAcceptPolicy(
  rules: readonly FirewallRule[],
  names: FirewallNames,
  entrances: readonly (readonly string[])[],
): PolicyUse {
  if (rules.some((rule) => rule.unknown !== undefined && dropsAnyPort(rule))) return 'unknown';
  const dropsForEveryone = rules.filter((rule) => rule.action !== 'ACCEPT' && isFromEveryone(rule, names));
  const isClosed = (entrance: readonly string[]): boolean =>
    coversEveryPort(dropsForEveryone.filter(({ iface }) => iface === undefined || entrance.includes(iface)));
  const unknownEntrance: readonly string[] = [];
  if (entrances.length === 0 ? isClosed(unknownEntrance) : entrances.every(isClosed)) return 'closed';
  // An ACCEPT rule is pointless if no later rule would drop its traffic.
  const isPointless = (rule: FirewallRule, index: number): boolean => {
    const laterDrops = rules.slice(index + 1).filter(({ action }) => action !== 'ACCEPT');
    // A rule for all of a source's traffic can exempt it from a block list.
    if (isForAllTraffic(rule) && rule.source !== undefined) return laterDrops.length === 0;
    return !laterDrops.some(
      (drop) => overlaps(rule, drop, names) && (dropsForEveryone.includes(drop) || isExceptionTo(drop, rule, names)),
    );
  };
  if (rules.some((rule, index) => rule.action === 'ACCEPT' && isPointless(rule, index))) return 'mistaken';
  return dropsForEveryone.length > 0 ? 'selective' : 'open';
}

/** Whether a rule drops or rejects traffic whatever its port and destination. */
export function dropsAnyPort(rule: FirewallRule): boolean {
  return rule.action !== 'ACCEPT' && isForAllTraffic({ ...rule, proto: undefined });
}

function coversEveryPort(rules: readonly FirewallRule[]): boolean {
  const unrestricted = rules.filter((rule) => isForAllTraffic({ ...rule, proto: undefined }));
  return ['tcp', 'udp'].every((wanted) => unrestricted.some(({ proto }) => proto === undefined || protoName(proto) === wanted));
}

/** Whether `accept` is there to let some of the sources through that `drop` keeps out. */
function isExceptionTo(drop: FirewallRule, accept: FirewallRule, names: FirewallNames): boolean {
  const [dropped, accepted] = [drop, accept].map(({ source }) => (source === undefined ? undefined : rangesOf(source, names)));
  // An ACCEPT for everyone is an exception only to a drop of private addresses: an inner network may be limited to a few
  // ports, but nobody opens a port for the members of a block list.
  if (accept.source === undefined) return dropped !== undefined && dropped.length > 0 && dropped.every(isPrivateRange);
  if (dropped === undefined || accepted === undefined) return true;
  return accepted.some((range) => relationToAny(range, dropped) !== 'outside');
}

function isForAllTraffic({ macro, proto, dport, sport, dest }: FirewallRule): boolean {
  return [macro, proto, dport, sport, dest].every((limit) => limit === undefined);
}

/**
 * Whether two rules are for the same service, going by the first port that `accept` names. Without one, they are taken to
 * overlap.
 */
function overlaps(accept: FirewallRule, drop: FirewallRule, names: FirewallNames): boolean {
  const service = accept.macro === undefined ? accept : macroPatterns(accept.macro, 4)?.[0];
  const { proto, dport } = service ?? {};
  const port = Number.parseInt(dport ?? '', 10);
  return proto === undefined || Number.isNaN(port) || coversService(drop, { proto: protoName(proto), port }, names);
}
