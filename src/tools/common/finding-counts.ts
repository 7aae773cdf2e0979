/** Counts an answer's findings by severity, for its second line. */

import { counted, inSentence } from '../../answer/units.ts';
import type { FindingGroup } from '../../findings/groups.ts';
import { SEVERITIES } from '../../findings/severity.ts';
import { said } from './first-lines.ts';

/** Such as `In all, there are 2 critical problems, 1 warning and 3 accepted findings`. Undefined if there is nothing to count. */
export function describeFindingCounts(
  groups: readonly Pick<FindingGroup, 'severity'>[],
  acceptedCount = 0,
  scope?: string,
): string | undefined {
  const [critical = 0, warnings = 0, info = 0] = SEVERITIES.map(
    (level) => groups.filter(({ severity }) => severity === level).length,
  );
  const counts = said([
    critical > 0 && counted(critical, 'critical problem'),
    warnings > 0 && counted(warnings, 'warning'),
    info > 0 && counted(info, 'minor finding'),
    acceptedCount > 0 && counted(acceptedCount, 'accepted finding'),
  ]);
  if (counts.length === 0) return undefined;
  const verb = counts[0]?.startsWith('1 ') ? 'is' : 'are';
  const lead = scope ?? (critical + warnings === 0 ? 'For information' : 'In all');
  return `${lead}, there ${verb} ${inSentence(counts)}`;
}
