/** Helpers for the firewall checks: whether a guest's firewall is in effect, and how severe its faults are. */

import { type Finding, type FindingTarget, onGuest } from '../../findings/finding.ts';
import { ruleText } from '../../models/firewall/chain.ts';
import { guestReach, publicNicsAmong, type Reach } from '../../models/firewall/reach.ts';
import { type FirewallRule, type LevelRules, levelEnabled, policies } from '../../pve/firewall/read-rules.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { unknownText } from '../../pve/inventory/unknown-settings.ts';
import type { FactData } from '../all-facts.ts';
import type { Undecided } from '../engine/define-check.ts';
import type { GuestDetail } from '../engine/guest-detail.ts';

export function hasFirewallOn({ firewall }: GuestDetail): boolean {
  return firewall !== undefined && levelEnabled('guest', firewall.options);
}

export function acceptsByDefault(scope: 'cluster' | 'guest', { options }: LevelRules): boolean {
  return levelEnabled(scope, options) && policies(scope, options).in === 'ACCEPT';
}

/** Whether the guest has NICs, and the firewall is disabled on each of them. */
export function hasOnlyUnfilteredNics(config: GuestDetail['config']): boolean {
  const nics = config?.nics ?? [];
  return nics.length > 0 && nics.every(({ firewall }) => !firewall);
}

export function onSecurityGroup(group: string): FindingTarget {
  return { name: `group ${group}`, object: group };
}

export function isOff({ status, template }: Guest): boolean {
  return template || status === 'stopped';
}

/** Whether a fault in the guest's firewall matters today. A datacenter firewall that can't be read may be on. */
function isInEffect(guest: Guest, datacenter: LevelRules | undefined): boolean {
  return !isOff(guest) && (datacenter === undefined || levelEnabled('cluster', datacenter.options));
}

interface GuestFault extends Pick<Finding, 'fault' | 'evidence' | 'happened'> {
  /** True if the evidence shows that the fault is deliberate, or that nothing relies on the rules. It is then only info. */
  readonly isChoice: boolean;
}

type FirewallFacts = { readonly [K in 'clusterFirewall' | 'networks' | 'details']?: FactData[K] | undefined };

/**
 * Turns the faults that the callback finds in each guest's firewall into graded findings. `reach` says who can get to the
 * guest.
 */
export function judgeGuestFirewalls(
  guests: FactData['details'],
  { clusterFirewall, networks, details }: FirewallFacts,
  faultsOf: (detail: GuestDetail, reach: Reach) => readonly GuestFault[],
): readonly Finding[] {
  const publicNics = publicNicsAmong([...(details?.values() ?? [])].flatMap(({ config }) => config?.nics ?? []));
  return [...guests.values()].flatMap((detail) => {
    const { guest } = detail;
    const reach = guestReach(details?.get(guest.vmid)?.config?.nics ?? [], networks?.get(guest.node), publicNics);
    return faultsOf(detail, reach).map(({ isChoice, ...fault }): Finding => {
      const severity = !isChoice && isInEffect(guest, clusterFirewall) ? 'warning' : 'info';
      return { on: onGuest(guest), ...fault, severity };
    });
  });
}

/**
 * Marks an object as undecided for each of its rules that has settings which we don't know.
 *
 * @param matters whether the check's result can depend on a rule
 */
export function undecidedByUnknownRules(
  on: FindingTarget,
  rules: readonly FirewallRule[],
  matters: (rule: FirewallRule) => boolean,
): readonly Undecided[] {
  return rules.flatMap((rule) => {
    if (rule.unknown === undefined || !matters(rule)) return [];
    return [{ on, why: unknownText(`firewall rule "${ruleText(rule)}" of ${on.name}`, rule.unknown) }];
  });
}
