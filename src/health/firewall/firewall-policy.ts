/**
 * Checks for an inbound policy of ACCEPT, which lets in all that no rule drops. The rules show how it is used (`PolicyUse`):
 * - `mistaken`: they allow ports as if the rest were closed
 * - `open`: at most, they keep some sources out
 * - `selective`: they close some ports, so the rest is meant to be open
 * - `closed`: they drop all the rest, so the policy doesn't matter
 * - `unknown`: a rule that we can't evaluate may do that
 */

import { boolOf } from '../../api/lenient.ts';
import { CHECK } from '../../findings/check-ids.ts';
import { CLUSTER, onGuest } from '../../findings/finding.ts';
import { dropsAnyPort, type PolicyUse, useOfAcceptPolicy } from '../../models/firewall/accept-policy.ts';
import { namesOf, UNREAD_NAMES } from '../../models/firewall/names.ts';
import { openLogins } from '../../models/firewall/open-logins.ts';
import { inboundRules, SSH_PORT, WEB_PORT } from '../../models/firewall/open-ports.ts';
import { reachOf } from '../../models/firewall/reach.ts';
import { type FirewallRule, levelEnabled, type SecurityGroup } from '../../pve/firewall/read-rules.ts';
import type { NodeNetwork } from '../../pve/nodes/read-node-network.ts';
import { type Check, defineCheck } from '../engine/define-check.ts';
import { CUTS_OFF_GUEST, GUEST_OPTIONS, GUEST_RULES, LOCKS_OUT } from './firewall-advice.ts';
import { acceptsByDefault, judgeGuestFirewalls, undecidedByUnknownRules } from './firewall-state.ts';
import { DATACENTER_FIREWALL, GUEST_FIREWALL, NODE_FIREWALL } from './protections.ts';

export const policyChecks: readonly Check[] = [
  defineCheck({
    id: CHECK.guestFirewallAllowsAll,
    area: 'firewall',
    severity: 'warning',
    what: 'Guest firewall allows all inbound traffic',
    headline: 'The firewall of <label> allows all inbound traffic',
    why: 'the policy is ACCEPT, so whatever no rule drops gets in',
    remark: 'add rules for all that the guest serves, then set its input policy to DROP',
    next: GUEST_RULES,
    change: { steps: [`pvesh set ${GUEST_OPTIONS} --policy_in DROP`], risk: CUTS_OFF_GUEST },
    needs: ['guestFirewalls'],
    uses: ['clusterFirewall', 'securityGroups', 'firewallNames', 'networks', 'details'],
    protections: GUEST_FIREWALL,
    undecided: ({ guestFirewalls, securityGroups }) =>
      [...guestFirewalls.values()].flatMap(({ guest, firewall }) => {
        if (firewall === undefined || !acceptsByDefault('guest', firewall)) return [];
        return undecidedByUnknownRules(onGuest(guest), inboundRules(firewall.rules, securityGroups), dropsAnyPort);
      }),
    judge: ({ guestFirewalls, securityGroups, firewallNames = UNREAD_NAMES, ...facts }) =>
      judgeGuestFirewalls(guestFirewalls, facts, (detail, reach) => {
        const { guest, firewall } = detail;
        if (firewall === undefined || !acceptsByDefault('guest', firewall)) return [];
        const nics = facts.details?.get(guest.vmid)?.config?.nics ?? [];
        const namesOfFilteredNics = nics.filter((nic) => nic.firewall).map(({ key }) => [key]);
        const rules = inboundRules(firewall.rules, securityGroups);
        const use = useOfAcceptPolicy(rules, namesOf(firewallNames, UNREAD_NAMES), namesOfFilteredNics);
        if (use === 'closed' || use === 'unknown') return [];
        // Hosting providers switch the firewall on only to keep guests from forging addresses.
        const isForIpFilter = boolOf(firewall.options['ipfilter']) === true;
        const isDeliberate = use === 'selective' || (use === 'open' && (reach !== 'public' || isForIpFilter));
        return [{ evidence: policyText(use, firewall.rules, securityGroups), isChoice: isDeliberate }];
      }),
  }),
  defineCheck({
    id: CHECK.datacenterFirewallAllowsAll,
    area: 'firewall',
    about: 'cluster',
    severity: 'warning',
    what: 'Datacenter firewall allows all inbound traffic',
    why: 'nodes are open to anyone who can reach them',
    remark: 'add rules for your own address and all that the nodes serve, then set the input policy to DROP',
    command: 'pvesh get /cluster/firewall/rules --output-format yaml',
    change: { steps: ['pvesh set /cluster/firewall/options --policy_in DROP'], risk: LOCKS_OUT },
    needs: ['clusterFirewall'],
    uses: ['nodeFirewalls', 'securityGroups', 'firewallNames', 'networks'],
    protections: [DATACENTER_FIREWALL, NODE_FIREWALL],
    undecided: ({ clusterFirewall, nodeFirewalls, securityGroups }) => {
      if (!acceptsByDefault('cluster', clusterFirewall)) return [];
      const enabledNodeFirewalls = [...(nodeFirewalls?.values() ?? [])].filter(({ options }) => levelEnabled('node', options));
      const rules = [...enabledNodeFirewalls, clusterFirewall].flatMap((level) => inboundRules(level.rules, securityGroups));
      return undecidedByUnknownRules(CLUSTER, rules, dropsAnyPort);
    },
    judge: (facts) => {
      const { clusterFirewall, nodeFirewalls, securityGroups, firewallNames = UNREAD_NAMES, networks } = facts;
      const { rules } = clusterFirewall;
      if (!acceptsByDefault('cluster', clusterFirewall)) return [];
      const aliasesAndIpSets = namesOf(firewallNames, undefined);
      const policyUseOn = (nodeRules: readonly FirewallRule[], network: NodeNetwork | undefined): PolicyUse =>
        useOfAcceptPolicy(inboundRules([...nodeRules, ...rules], securityGroups), aliasesAndIpSets, reachableInterfaces(network));
      const nodes = new Set([...(nodeFirewalls?.keys() ?? []), ...(networks?.keys() ?? [])]);
      const nodeUses = [...nodes].flatMap((node) => {
        const nodeFirewall = nodeFirewalls?.get(node) ?? { options: {}, rules: [] };
        return levelEnabled('node', nodeFirewall.options) ? [policyUseOn(nodeFirewall.rules, networks?.get(node))] : [];
      });
      // If no node's firewall is known to be on, judge the datacenter's rules alone.
      const uses = nodeUses.length > 0 ? nodeUses : [policyUseOn([], undefined)];
      const worstUse = (['mistaken', 'open', 'selective'] as const).find((candidate) => uses.includes(candidate));
      if (worstUse === undefined) return [];
      const [publicAddress] = [WEB_PORT, SSH_PORT].flatMap((port) => openLogins(facts, port));
      const evidence = `${policyText(worstUse, rules, securityGroups)}${publicAddress === undefined ? '' : `; public address ${publicAddress}`}`;
      return [{ on: CLUSTER, evidence, severity: worstUse === 'mistaken' || publicAddress !== undefined ? 'warning' : 'info' }];
    },
  }),
];

/** Returns the node's interfaces that strangers can reach, each with all its names. Empty if they aren't known. */
function reachableInterfaces(network: NodeNetwork | undefined): readonly (readonly string[])[] {
  if (network === undefined || network.hidesBridges === true) return [];
  return network.interfaces
    .filter(({ name }) => reachOf(network, name) !== 'inner')
    .map(({ name, altNames }) => [name, ...altNames]);
}

function policyText(use: PolicyUse, rules: readonly FirewallRule[], groups: readonly SecurityGroup[] = []): string {
  const isRead = (group: string): boolean => groups.some(({ name, rules }) => name === group && rules !== undefined);
  const unreadGroupRules = rules.filter(({ enabled, type, action }) => enabled && type === 'group' && !isRead(action));
  if (unreadGroupRules.length > 0)
    return `policy_in ACCEPT, except for what group ${unreadGroupRules.map(({ action }) => action).join(' or ')} drops`;
  return use === 'mistaken' ? 'policy_in ACCEPT, so ports that no rule allows are open too' : 'policy_in ACCEPT';
}
