import type { HaRule } from './read-ha.ts';

/** Whether HA applies a rule. It ignores an enabled rule that has errors. */
export function ruleStatus({ enabled, errors }: HaRule): 'enabled' | 'ignored' | 'disabled' {
  if (!enabled) return 'disabled';
  return errors.length > 0 ? 'ignored' : 'enabled';
}
