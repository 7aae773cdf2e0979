/** The verdict as data for the view. check_health and the overview share it, so that their cards agree. */

import { bool, extra, int, list, type RowOf, text } from '../../answer/spec.ts';
import type { Severity } from '../../findings/severity.ts';
import { hidesProblem } from '../../health/run/check-gaps.ts';
import { nameMissingData, type Outcome } from './gap-sentences.ts';
import type { Summary } from './headline.ts';

export const verdictColumns = {
  says: extra(text()),
  all_clear: extra(bool('true if it says only that no problems were found')),
  min_severity: extra(text('less severe findings are left out')),
  checks: extra(int()),
  run: extra(int('checks that ran, at least partly')),
  complete: extra(bool('whether every check ran on every object')),
  not_looked_at: extra(list('data that some checks had to do without')),
  cluster: extra(text()),
};

export function verdictRecord({ verdict, cluster }: Outcome, summary: Summary, minimum: Severity): RowOf<typeof verdictColumns> {
  const relevantGaps = verdict.checkGaps.filter(hidesProblem);
  // `not_looked_at` leaves out the nodes that are down, and data that doesn't apply to this call or cluster.
  const namedGaps = relevantGaps.filter(({ isDown, skipped }) => isDown !== true && skipped !== 'not-applicable');
  return {
    says: summary.says,
    all_clear: summary.isAllClear,
    min_severity: minimum,
    checks: verdict.total,
    run: verdict.run.length,
    complete: relevantGaps.length === 0,
    not_looked_at: nameMissingData(namedGaps),
    cluster,
  };
}
