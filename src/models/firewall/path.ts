/**
 * Decides whether a packet gets through Proxmox VE's firewalls. For SSH from guest 200 to guest 100, whose firewalls are on but
 * have no rules:
 *
 *     level                      outcome   by
 *     guest 200 net0 outbound    accept    policy_out ACCEPT
 *     guest 100 net0 inbound     drop      policy_in DROP
 *
 * The `verdict` is `blocked`, by `guest 100 net0 inbound: policy_in DROP`.
 *
 * A *level* is one place that can filter the packet: a guest's interface, a VNet (a virtual network of SDN), or a node. A *side*
 * holds that place's settings. `walkChain` applies a level's rules, and `singleStepResult` stands for a level that one setting
 * decides. Before the rules, a *prefilter* can drop the packet: the datacenter's blacklist inbound, the guest's IP filter
 * outbound.
 *
 * The source can be a range of addresses. A level `hasExceptions` if a part of that range gets the opposite outcome.
 */

import { boolOf } from '../../api/lenient.ts';
import type { FirewallOptions, FirewallRule } from '../../pve/firewall/read-rules.ts';
import { asUndecided, blocks, type ChainRule, type LevelResult, policyOf, singleStepResult, walkChain } from './chain.ts';
import { forwardLevels, type RouterSide } from './forward-rules.ts';
import { type Packet, sourceInSet } from './match.ts';
import { BLACKLIST, type FirewallNames, type Groups } from './names.ts';
import type { VnetFirewall } from './read-path-facts.ts';

/** A guest's firewall as it applies to one interface. Parts that can't be read are `undefined`. */
export interface GuestSide {
  /** The display name, such as `guest 100`. */
  readonly label: string;
  /** The interface's configuration key, e.g. `net0`. */
  readonly nic: string;
  /** The interface's `firewall` flag. */
  readonly nicFirewall: boolean | undefined;
  readonly linkDown: boolean;
  readonly options: FirewallOptions | undefined;
  readonly rules: readonly FirewallRule[] | undefined;
  readonly names: FirewallNames;
  /** Whether the IP filter lets the guest send from its address; undefined without a filter. */
  readonly ipfilter: 'no' | 'yes' | 'unknown' | undefined;
}

/** The firewall of an interface's VNet. */
export interface VnetSide extends Pick<VnetFirewall, 'label' | 'options' | 'rules' | 'nftables'> {
  readonly names: FirewallNames;
}

/** A node's firewall as it applies to one interface. Parts that can't be read are `undefined`. */
interface NodeSide {
  readonly node: string;
  readonly nic: string | undefined;
  readonly isOn: boolean | undefined;
  /** In the order in which the node applies them. */
  readonly rules: readonly ChainRule[] | undefined;
  /** The datacenter's options, which hold the policy of all nodes. */
  readonly options: FirewallOptions | undefined;
}

export interface PathFacts {
  readonly packet: Packet;
  /** Whether the datacenter firewall is enabled; if not, nothing is filtered at any level. Undefined if unreadable. */
  readonly datacenterOn: boolean | undefined;
  readonly groups: Groups;
  readonly names: FirewallNames;
  /** Undefined if the source isn't a guest in this cluster. */
  readonly from: GuestSide | undefined;
  readonly vnets: readonly VnetSide[];
  readonly routers: readonly RouterSide[];
  readonly to: GuestSide | NodeSide;
  /** True if the target's node is known to use nftables, which gives the IP set `blacklist` no meaning of its own. */
  readonly ignoresBlacklist?: boolean;
}

/** Whether Proxmox VE's firewall lets the packet through. */
export type PathVerdict =
  'allowed' | 'blocked' | `${'allowed' | 'blocked'}, except from some sources` | 'not filtered' | 'unknown';

export interface PathResult {
  readonly verdict: PathVerdict;
  /** The level and rule that decided the verdict. */
  readonly by: string;
  readonly levels: readonly LevelResult[];
}

/** Follows a packet from its source to an interface: out of the source guest, through VNets and nodes, into the guest or node. */
export function tracePath(facts: PathFacts): PathResult {
  const unplugged = unpluggedLevel(facts);
  if (unplugged !== undefined) return { verdict: 'blocked', by: `${unplugged.level}: ${unplugged.by}`, levels: [unplugged] };
  if (facts.datacenterOn === false) {
    const by = 'the datacenter firewall is off, so nothing is filtered anywhere';
    return {
      verdict: 'not filtered',
      by,
      levels: [singleStepResult('datacenter', 'firewall option', 'unfiltered', 'the firewall is off')],
    };
  }
  const levels = [
    ...(facts.from === undefined ? [] : [applyGuestFirewall(facts.from, 'out', facts)]),
    ...facts.vnets.map((vnet) => vnetLevel(vnet, facts)),
    // These are the nodes that may route the packet, and so apply their forward rules.
    ...facts.routers.flatMap((router) => forwardLevels(router, facts)),
    isNode(facts.to) ? nodeLevel(facts.to, facts) : targetGuestLevel(facts.to, facts),
  ];
  const { verdict, by } = verdictOf(levels);
  // The datacenter's switch can't be read. If it is off, what the levels would block gets through after all.
  const mayBeSwitchedOff = facts.datacenterOn === undefined;
  const blocksAnySource = levels.some((level) => blocks(level) || level.hasExceptions);
  if (mayBeSwitchedOff && blocksAnySource && verdict !== 'unknown')
    return { verdict: 'unknown', by: `can't tell whether the datacenter firewall is on; if it is: ${by}`, levels };
  return { verdict, by, levels };
}

function isNode(side: GuestSide | NodeSide): side is NodeSide {
  return 'node' in side;
}

function blocksEverySource(level: LevelResult): boolean {
  return blocks(level) && !level.hasExceptions;
}

/** An unplugged interface passes no traffic, regardless of the firewall. */
function unpluggedLevel({ from, to }: PathFacts): LevelResult | undefined {
  if (from?.linkDown === true)
    return singleStepResult(`${from.label} ${from.nic} out`, 'link_down', 'drop', 'the interface is unplugged (link_down)');
  if (isNode(to) || !to.linkDown) return undefined;
  return singleStepResult(`${to.label} ${to.nic} in`, 'link_down', 'drop', 'the interface is unplugged (link_down)');
}

/** Combines the levels. A certain block wins, then an unknown outcome, then any exceptions. */
function verdictOf(levels: readonly LevelResult[]): Omit<PathResult, 'levels'> {
  const describe = (deciding: readonly LevelResult[]): string =>
    deciding.map((level) => `${level.level}: ${level.by}`).join('; ');
  const blocking = levels.find(blocksEverySource);
  if (blocking !== undefined) return { verdict: 'blocked', by: describe([blocking]) };
  const withExceptions = levels.filter((level) => level.hasExceptions);
  const unknown = levels.filter((level) => level.outcome === 'unknown');
  if (unknown.length > 0) return { verdict: 'unknown', by: describe([...unknown, ...withExceptions]) };
  if (withExceptions.some(blocks)) return { verdict: 'blocked, except from some sources', by: describe(withExceptions) };
  if (withExceptions.length > 0) return { verdict: 'allowed, except from some sources', by: describe(withExceptions) };
  // The packet gets through. It is `allowed` if some level accepted it, and `not filtered` if none looked at it.
  const accepting = levels.filter((level) => level.outcome === 'accept');
  return accepting.length === 0
    ? { verdict: 'not filtered', by: describe(levels) }
    : { verdict: 'allowed', by: describe(accepting) };
}

function targetGuestLevel(side: GuestSide, facts: PathFacts): LevelResult {
  const result = applyGuestFirewall(side, 'in', facts);
  // An interface with firewall=0 bypasses the blacklist too.
  return side.nicFirewall === false ? result : withBlacklistNote(result, facts);
}

function nodeLevel({ node, nic, isOn, rules, options }: NodeSide, facts: PathFacts): LevelResult {
  const level = `node ${node}${nic === undefined ? '' : ` ${nic}`} inbound`;
  if (isOn === undefined)
    return singleStepResult(level, 'firewall option', 'unknown', "the node's firewall options can't be read");
  if (!isOn) return singleStepResult(level, 'firewall option', 'unfiltered', "the node's firewall is off");
  const prefilter = applyBlacklist(level, facts);
  if (prefilter?.outcome === 'drop') return prefilter;
  if (rules === undefined || options === undefined)
    return singleStepResult(level, 'rules', 'unknown', "the node's or the datacenter's rules can't be read");
  const dependsOnInterface = rules.some(({ enabled, type, iface }) => enabled && type !== 'out' && iface !== undefined);
  if (nic === undefined && dependsOnInterface) {
    const why = "some rules apply to one interface only, and the node's interfaces are not known";
    return singleStepResult(level, 'rules', 'unknown', why);
  }
  const policy = policyOf(options, 'policy_in', 'DROP');
  const result = walkChain({ level, rules, policy, direction: 'in', nic, names: facts.names }, facts);
  return withBlacklistNote(combineWithPrefilter(prefilter, result), facts);
}

/** Mentions a blacklist that may hold some of the sources, or that is ignored, unless the level blocks them all anyway. */
function withBlacklistNote(result: LevelResult, facts: PathFacts): LevelResult {
  if (blocksEverySource(result)) return result;
  const isPartlyListed = isPartlyBlacklisted(facts);
  if (facts.ignoresBlacklist && (isPartlyListed || sourceInSet(facts.packet, 'dc', BLACKLIST, facts.names) === 'yes'))
    return { ...result, by: `${result.by}; with nftables, the blacklist IP set blocks nothing unless a rule names it` };
  if (!isPartlyListed) return result;
  return { ...result, by: `${result.by}, but packets from addresses in the datacenter's blacklist IP set are dropped` };
}

/** True if the blacklist is readable but the match is inconclusive, e.g. because it lists only some of the source's addresses. */
function isPartlyBlacklisted({ packet, names }: PathFacts): boolean {
  const isReadable = Array.isArray(names.set('dc', BLACKLIST));
  return isReadable && sourceInSet(packet, 'dc', BLACKLIST, names) === 'unknown';
}

/** Applies the settings of a guest's interface one by one and, unless one of them gives the result, the guest's rules. */
function applyGuestFirewall(side: GuestSide, direction: 'in' | 'out', facts: PathFacts): LevelResult {
  const level = `${side.label} ${side.nic} ${direction}bound`;
  if (side.nicFirewall === false)
    return singleStepResult(level, "interface's firewall flag", 'unfiltered', `${side.nic} has firewall=0`);
  const { options } = side;
  const blacklist = direction === 'in' ? applyBlacklist(level, facts) : undefined;
  // The blacklist comes first, because it applies to every interface with firewall=1, even if the guest's firewall is off.
  if (side.nicFirewall === true && blacklist?.outcome === 'drop') return blacklist;

  if (options === undefined)
    return singleStepResult(level, 'firewall option', 'unknown', "the guest's firewall options can't be read");
  if (boolOf(options['enable']) !== true) return disabledGuestLevel(level, side, blacklist);
  // The guest's firewall is on. Only now does it matter that the interface's flag isn't known.
  if (side.nicFirewall === undefined)
    return singleStepResult(level, "interface's firewall flag", 'unknown', "the guest's configuration can't be read");

  // The firewall is on for this interface. The `dhcp` option comes before the IP filter and the rules.
  // Limit: with nftables and `dhcp: 0`, DHCP is dropped even if a rule accepts it. Here, that rule decides.
  if (isAllowedDhcp(options, direction, facts.packet))
    return singleStepResult(level, 'dhcp option', 'accept', 'the dhcp option allows DHCP');
  const prefilter = direction === 'in' ? blacklist : applyIpFilter(level, side);
  if (prefilter?.outcome === 'drop') return prefilter;
  if (side.rules === undefined) return singleStepResult(level, 'rules', 'unknown', "the guest's rules can't be read");
  const policy = direction === 'in' ? policyOf(options, 'policy_in', 'DROP') : policyOf(options, 'policy_out', 'ACCEPT');
  const result = walkChain({ level, rules: side.rules, policy, direction, nic: side.nic, names: side.names }, facts);
  return combineWithPrefilter(prefilter, result);
}

/**
 * Returns the result for a guest whose firewall is off. It is unknown if the blacklist may still drop the packet.
 *
 * @param blacklist the result of `applyBlacklist`; undefined for an outbound packet
 */
function disabledGuestLevel(level: string, side: GuestSide, blacklist: LevelResult | undefined): LevelResult {
  const unfiltered = singleStepResult(level, 'firewall option', 'unfiltered', "the guest's firewall is off");
  if (blacklist === undefined) return unfiltered;
  const caveat = side.nicFirewall === undefined ? `${blacklist.by}, which applies if the interface has firewall=1` : blacklist.by;
  return {
    ...blacklist,
    outcome: 'unknown',
    by: `${unfiltered.by}; ${caveat}`,
    steps: [...blacklist.steps, ...unfiltered.steps].map(asUndecided),
  };
}

/** @param prefilter undefined if it lets the packet pass. Otherwise its outcome is `unknown`, as a certain drop ends the level. */
function combineWithPrefilter(prefilter: LevelResult | undefined, byRules: LevelResult): LevelResult {
  if (prefilter === undefined) return byRules;
  const steps = [...prefilter.steps, ...byRules.steps];
  // The rules block the packet anyway, so the doubt about the prefilter doesn't matter.
  if (blocksEverySource(byRules)) return { ...byRules, steps };
  // The prefilter may drop what the rules let through. The rules are named too, unless they plainly accept.
  const areRulesQualified = byRules.outcome === 'unknown' || byRules.hasExceptions;
  const by = areRulesQualified ? `${byRules.by}; ${prefilter.by}` : prefilter.by;
  return { ...prefilter, by, steps: steps.map(asUndecided) };
}

/**
 * Applies the datacenter's `blacklist` IP set, which comes before all rules. Undefined if it lets the packet pass, and also if
 * it may list only a part of the source, which `withBlacklistNote` mentions instead.
 */
function applyBlacklist(level: string, facts: PathFacts): LevelResult | undefined {
  if (facts.ignoresBlacklist || isPartlyBlacklisted(facts)) return undefined;
  const listed = sourceInSet(facts.packet, 'dc', BLACKLIST, facts.names);
  const what = 'datacenter blacklist IP set';
  if (listed === 'yes') return singleStepResult(level, what, 'drop', "the source is in the datacenter's blacklist IP set");
  return listed === 'unknown'
    ? singleStepResult(level, what, 'unknown', "can't tell whether the source is in the datacenter's blacklist IP set")
    : undefined;
}

/** Applies the IP filter, with which a guest can send only from its own addresses. Undefined if the packet passes. */
function applyIpFilter(level: string, side: GuestSide): LevelResult | undefined {
  const { ipfilter: allowsAddress } = side;
  if (allowsAddress === undefined || allowsAddress === 'yes') return undefined;
  if (allowsAddress === 'no')
    return singleStepResult(level, 'IP filter', 'drop', `the IP filter on ${side.nic} does not allow its address`);
  return singleStepResult(
    level,
    'IP filter',
    'unknown',
    `it is not known whether the IP filter on ${side.nic} allows its address`,
  );
}

/** Whether the packet is a DHCP request of the guest, or a reply to it, and the `dhcp` option isn't switched off. */
function isAllowedDhcp(options: FirewallOptions, direction: 'in' | 'out', packet: Packet): boolean {
  if (packet.proto !== 'udp' || boolOf(options['dhcp']) === false) return false;
  const [serverPort, clientPort] = packet.family === 4 ? [67, 68] : [547, 546];
  return packet.port === (direction === 'out' ? serverPort : clientPort);
}

function vnetLevel(side: VnetSide, facts: PathFacts): LevelResult {
  const { label: level, options } = side;
  if (options === undefined) return singleStepResult(level, 'firewall option', 'unknown', "the VNet's firewall can't be read");
  if (boolOf(options['enable']) !== true)
    return singleStepResult(level, 'firewall option', 'unfiltered', "the VNet's firewall is off");
  if (side.nftables === false)
    return singleStepResult(
      level,
      "node's nftables option",
      'unfiltered',
      'the node does not use nftables, so VNet rules have no effect',
    );
  if (side.nftables === undefined)
    return singleStepResult(level, "node's nftables option", 'unknown', 'it is not known whether the node uses nftables');
  if (side.rules === undefined) return singleStepResult(level, 'rules', 'unknown', "the VNet's rules can't be read");
  const policy = policyOf(options, 'policy_forward', 'ACCEPT');
  return walkChain({ level, rules: side.rules, policy, direction: 'forward', nic: undefined, names: side.names }, facts);
}
