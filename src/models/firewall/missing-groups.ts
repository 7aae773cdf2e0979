/** Finds the rules that insert a security group which doesn't exist. */

import type { FirewallRule, SecurityGroup } from '../../pve/firewall/read-rules.ts';

/**
 * Sets `errors` on each such rule. The API does that for a missing alias or IP set, but PVE::Firewall takes a missing group for an
 * empty one.
 *
 * Limit: a rule that names a group in another case, such as `Web` for `web`, isn't marked. Nor are the rules of a VNet checked
 * for missing groups.
 *
 * @param groups undefined if they weren't read
 */
export function markMissingGroups(
  rules: readonly FirewallRule[],
  groups: readonly Pick<SecurityGroup, 'name'>[] | undefined,
): readonly FirewallRule[] {
  if (groups === undefined) return rules;
  // The API lists a group in lower case, however the file spells it.
  const isMissing = (group: string): boolean => groups.every(({ name }) => name.toLowerCase() !== group.toLowerCase());
  return rules.map((rule) => {
    if (rule.type !== 'group' || !isMissing(rule.action)) return rule;
    return { ...rule, errors: rule.errors ?? `there is no security group ${rule.action}` };
  });
}
