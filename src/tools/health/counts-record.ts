/** The counts of a health check as data, for programs. In these published keys, a "trouble" is a cause with its consequences. */

import { detail, int, type RowOf } from '../../answer/spec.ts';
import { type FindingGroup, groupsOf, problemGroups } from '../../findings/groups.ts';
import { rankOf, type Severity } from '../../findings/severity.ts';
import type { HealthVerdict } from '../../health/run/judge.ts';

export const alarmCountsColumns = {
  critical_troubles: detail(int('causes, each counted with its consequences')),
  warning_troubles: detail(int()),
  critical_findings: detail(int('rows of findings')),
  warning_findings: detail(int()),
  accepted: detail(int('findings that the administrator has accepted')),
};

export const countsColumns = { ...alarmCountsColumns, info_troubles: detail(int()), info_findings: detail(int()) };

/** Severities below the `minimum` have no count, rather than 0. */
export function countsRecord({ findings, accepted }: HealthVerdict, minimum: Severity): RowOf<typeof countsColumns> {
  const problems = problemGroups(findings);
  const rows = groupsOf(findings);
  const count = (groups: readonly FindingGroup[], level: Severity): number | undefined =>
    rankOf(level) > rankOf(minimum) ? undefined : groups.filter(({ severity }) => severity === level).length;
  return {
    critical_troubles: count(problems, 'critical'),
    warning_troubles: count(problems, 'warning'),
    info_troubles: count(problems, 'info'),
    critical_findings: count(rows, 'critical'),
    warning_findings: count(rows, 'warning'),
    info_findings: count(rows, 'info'),
    accepted: accepted.length,
  };
}
