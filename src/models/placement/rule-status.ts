import type { HaRule } from '../../pve/ha/read-ha.ts';
import { unknownText } from '../../pve/inventory/unknown-settings.ts';

/** Whether HA applies a rule. It ignores an enabled rule that has errors. */
export function ruleStatus({ enabled, errors }: HaRule): 'enabled' | 'ignored' | 'disabled' {
  if (!enabled) return 'disabled';
  return errors.length > 0 ? 'ignored' : 'enabled';
}

/** Whether HA applies the rule, and we can't tell to what effect. */
export function isUnknownRule(rule: HaRule): boolean {
  return ruleStatus(rule) === 'enabled' && rule.unknown.length > 0;
}

export function unknownRuleText({ rule, unknown }: HaRule): string {
  return unknownText(`HA rule ${rule}`, unknown);
}
