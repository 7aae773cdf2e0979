/** The verdict as data for the view. check_health and the overview share it, so that their cards agree. */

import { bool, extra, int, list, type RowOf, text } from '../../answer/spec.ts';
import type { Outage } from '../../api/outage.ts';
import type { Problem } from '../../findings/causes.ts';
import type { FindingGroup } from '../../findings/groups.ts';
import type { Severity } from '../../findings/severity.ts';
import type { HealthVerdict } from '../../health/run/judge.ts';
import { labelOf, type RowContext } from './finding-rows.ts';
import { dataNotLookedAt, guestVerdictOf, isComplete, verdictOf } from './headline.ts';
import { unansweredFirst } from './unanswered.ts';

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

export interface Outcome {
  readonly verdict: HealthVerdict;
  readonly outages: readonly Outage[];
  /** The name that the cluster gives itself. */
  readonly cluster: string | undefined;
}

interface Asked {
  readonly severity?: Severity | undefined;
  readonly vmid?: number | undefined;
  /** Adds its name to a guest's vmid. */
  readonly context?: RowContext;
}

export function verdictRecord(
  { verdict, cluster, ...outcome }: Outcome,
  problems: readonly FindingGroup<Problem>[],
  { severity = 'info', vmid, context }: Asked,
): RowOf<typeof verdictColumns> {
  const outages = outcome.outages.filter(({ isLag }) => isLag !== true);
  const broken = [...outages.map(({ what }) => what), ...(verdict.run.length === 0 ? ['Nothing could be checked'] : [])];
  const says =
    vmid === undefined
      ? verdictOf(problems, broken, context && ((on) => labelOf(on, context)))
      : guestVerdictOf(problems, broken);
  const isQuiet = problems.every(({ severity }) => severity === 'info');
  // What couldn't be read stands right below the verdict, so it comes first only where that would be an all-clear.
  const headline = isQuiet ? unansweredFirst({ verdict, outages }, says) : says;
  return {
    says: headline,
    all_clear: headline === says && broken.length === 0 && isQuiet,
    min_severity: severity,
    checks: verdict.total,
    run: verdict.run.length,
    complete: isComplete(verdict),
    not_looked_at: dataNotLookedAt(verdict),
    cluster,
  };
}
