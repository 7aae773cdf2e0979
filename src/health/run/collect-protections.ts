/**
 * Lists the *protections* (firewalls, jobs, HA, replication) that are off for some objects, with the checks that judge them.
 * Switching one off ends its findings without a repair, and a scheduled report must not take that for a fix.
 */

import type { CheckContext } from '../../findings/check.ts';
import type { ProtectionState } from '../../findings/fact-values.ts';
import { unique } from '../../util/collections/unique.ts';
import type { HealthFacts } from '../all-facts.ts';
import type { Check } from '../engine/define-check.ts';

export function collectProtections(
  checks: readonly Check[],
  facts: HealthFacts,
  context: CheckContext,
): readonly ProtectionState[] {
  return unique(checks.flatMap(({ protections }) => protections)).flatMap((protection) => {
    // `offFor` says for which findings it is off. If it is on everywhere, or that is unknown, there is nothing to record.
    const extent = protection.findExtent(facts, context);
    if (extent === undefined || extent.offFor.length === 0) return [];
    const ids = checks.filter(({ protections }) => protections.includes(protection)).map(({ id }) => id);
    return { ...extent, checks: ids, reportedBy: protection.reportedBy };
  });
}
