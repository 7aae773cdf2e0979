/**
 * Deals with the checks that *compare guests*, such as that for duplicate MAC addresses. They need data from every guest in one
 * call, so they can't be split across pages. In a large cluster they may need a call of their own, with this advice:
 *
 *     ask for check=F01,F10 (2 requests per guest)
 *
 * A check lists the kinds of data that it examines in `needs` and `also`.
 */

import { counted } from '../../answer/units.ts';
import { shortId } from '../../findings/check.ts';
import { healthChecks } from '../all-checks.ts';
import { requestsPerGuest } from '../engine/budget.ts';
import type { Check } from '../engine/define-check.ts';
import type { HealthScope } from '../engine/define-fact.ts';
import { isPerGuestFact } from '../engine/read-facts.ts';

/** The health checks that need data from every guest, grouped by what they read: configurations or firewall rules. */
const NEED_ALL_CONFIGS = healthChecks.filter((check) => check.needs.includes('fullScan') || check.needs.includes('peers'));
const NEED_ALL_FIREWALLS = healthChecks.filter(
  (check) => check.needs.includes('everyFirewall') || check.also.includes('everyFirewall'),
);

/** Returns what a check reads of every guest to compare them, or undefined if it compares none. */
export function comparisonOf({ id }: Pick<Check, 'id'>): 'configurations' | 'firewalls' | undefined {
  if (NEED_ALL_FIREWALLS.some((check) => check.id === id)) return 'firewalls';
  return NEED_ALL_CONFIGS.some((check) => check.id === id) ? 'configurations' : undefined;
}

function comparesGuests(check: Check): boolean {
  return comparisonOf(check) !== undefined;
}

/** Whether a check evaluates each guest independently, so that it can be split across pages. */
export function isPerGuestCheck(check: Check): boolean {
  return check.needs.some(isPerGuestFact) && !comparesGuests(check);
}

/** Formats the IDs of the cross-guest checks as a `check` argument, e.g. `S07,G20`. */
export function comparingIds(checks: readonly Check[]): string {
  return idList(checks.filter(comparesGuests));
}

/**
 * Suggests the arguments that run the cross-guest checks, grouped by cost, e.g. `check=S07,G20 (1 request per guest) or
 * check=F01,F10 (2 requests per guest)`.
 */
export function howToCompare(checks: readonly Check[]): string {
  return [NEED_ALL_CONFIGS, NEED_ALL_FIREWALLS]
    .map((group) => group.filter((check) => checks.includes(check)))
    .filter((group) => group.length > 0)
    .map((group) => `check=${idList(group)} (${counted(requestsPerGuest(group), 'request')} per guest)`)
    .join(' or ');
}

/**
 * Builds the advice to show if there isn't time to compare all guests in one call. It is usually to run just those checks: `ask
 * for check=F01,F10 (2 requests per guest)`. A caller who has done so already gets a workaround instead.
 */
export function compareAdvice(checks: readonly Check[], node: string | undefined): HealthScope['advice'] {
  const hasAskedOnlyFor = (group: readonly Check[]): boolean => checks.every((check) => group.includes(check));
  const askOnlyFor = (group: readonly Check[]): string =>
    `ask for ${howToCompare(group.filter((check) => checks.includes(check)))}`;
  const tooManyConfigs =
    node === undefined
      ? 'the cluster is too large for one call; node= compares the guests of one node'
      : 'the node has too many guests for one call';
  const tooManyFirewalls =
    "the cluster is too large for one call; to see where a security group is used, run on a node: grep -rl 'GROUP NAME' /etc/pve --include='*.fw'";
  return {
    fullScan: hasAskedOnlyFor(NEED_ALL_CONFIGS) ? tooManyConfigs : askOnlyFor(NEED_ALL_CONFIGS),
    everyFirewall: hasAskedOnlyFor(NEED_ALL_FIREWALLS) ? tooManyFirewalls : askOnlyFor(NEED_ALL_FIREWALLS),
  };
}

/** Formats the ids as `check=` takes them: `F01,F10`. */
export function idList(checks: readonly Check[]): string {
  return checks.map(shortId).join(',');
}
