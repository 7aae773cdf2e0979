/** What a node does with the packets that it routes: its own forward rules, then the datacenter's, then `policy_forward`. */

import { type FirewallRule, isForDirection, type LevelRules, levelEnabled } from '../../pve/firewall/read-rules.ts';
import { asUndecided, type ChainRule, type LevelResult, policyOf, singleStepResult, walkChain } from './chain.ts';
import type { Packet } from './match.ts';
import type { FirewallNames, Groups } from './names.ts';
import { appliesForwardRules, type Router } from './read-routing.ts';

export interface RouterSide extends Omit<Router, 'network'> {
  /** Whether the packet goes through the node's routing, and not only over its bridges. */
  readonly routes: 'yes' | 'maybe' | 'no';
}

interface Traffic {
  readonly packet: Packet;
  readonly groups: Groups;
  readonly names: FirewallNames;
}

/**
 * Returns the result of a node's forward chain. Empty if there are no forward rules, or if they neither apply to the packet
 * nor would stop it.
 */
export function forwardLevels(
  { node, own: nodeFirewall, datacenter, routes }: RouterSide,
  traffic: Traffic,
): readonly LevelResult[] {
  const level = `node ${node} forward`;
  const ignoresForwardRules = nodeFirewall !== undefined && !appliesForwardRules(nodeFirewall);
  if (nodeFirewall === undefined || datacenter === undefined) {
    const why = "the node may route this packet, and its own or the datacenter's forward rules can't be read";
    return ignoresForwardRules || routes === 'no' ? [] : [singleStepResult(level, 'rules', 'unknown', why)];
  }
  const rules = [
    ...toForwardChain('node', nodeFirewall.rules, traffic.groups),
    ...toForwardChain('dc', datacenter.rules, traffic.groups),
  ];
  const policy = policyOf(datacenter.options, 'policy_forward', 'ACCEPT');
  if (policy.action === 'ACCEPT' && !rules.some(({ enabled }) => enabled)) return [];
  const result = walkChain({ level, rules, policy, direction: 'forward', nic: undefined, names: traffic.names }, traffic);
  const passes = result.outcome === 'accept' && !result.hasExceptions;
  if (ignoresForwardRules || routes === 'no')
    return passes ? [] : [singleStepResult(level, 'forward rules', 'unfiltered', whyUnused(nodeFirewall))];
  if (routes === 'yes') return [result];
  // The node may or may not route the packet, so only a pass is certain.
  const by = `if the node routes this packet: ${result.by}`;
  return [passes ? { ...result, by } : { level, outcome: 'unknown', by, steps: result.steps.map(asUndecided) }];
}

function whyUnused(nodeFirewall: LevelRules): string {
  if (appliesForwardRules(nodeFirewall)) return 'the node does not route this packet';
  const reason = levelEnabled('node', nodeFirewall.options) ? 'the node does not use nftables' : "the node's firewall is off";
  return `${reason}, so forward rules have no effect`;
}

/**
 * Returns the forward rules, and the groups that have or may have some. The forward chain skips every rule and group that
 * names an interface.
 */
function toForwardChain(listName: string, rules: readonly FirewallRule[], groups: Groups): readonly ChainRule[] {
  return rules.flatMap((rule): ChainRule[] => {
    const placed = { ...rule, place: `${listName}:${rule.pos}` };
    if (isForDirection(rule, 'forward'))
      return [rule.iface === undefined ? placed : { ...placed, errors: "a forward rule can't name an interface" }];
    const group = rule.type === 'group' && rule.iface === undefined ? groups.get(rule.action) : undefined;
    return group === 'hidden' || group?.some((inner) => isForDirection(inner, 'forward')) ? [placed] : [];
  });
}
