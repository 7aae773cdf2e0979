/** What an answer shows and says of the backup servers' findings if there are several clusters. */

import { counted } from '../../answer/units.ts';
import type { RankedFinding } from '../../findings/check.ts';
import { isAlarm } from '../../findings/severity.ts';
import type { HealthVerdict } from '../../health/run/judge.ts';

/** Returns the findings that get a row. An answer about all clusters gives a shared finding one row, although it counts in each. */
export function findingsToList({ findings }: HealthVerdict): readonly RankedFinding[] {
  return findings.filter(({ finding }) => finding.clusterShare !== 'listed under another cluster');
}

/** Says which of the backup servers' alarms have no row. */
export function noteSharedFindings(verdict: HealthVerdict): readonly string[] {
  const countAlarms = (findings: readonly RankedFinding[], share: RankedFinding['finding']['clusterShare']): number =>
    findings.filter(isAlarm).filter(({ finding }) => finding.clusterShare === share).length;
  const shared = countAlarms(verdict.findings, 'listed under another cluster');
  const unclaimed = countAlarms(verdict.ofOtherClusters.findings, 'not of its guests');
  return [
    ...(shared > 0 ? [`The rows of another cluster list ${counted(shared, 'shared alarm')} about a backup server.`] : []),
    ...(unclaimed > 0
      ? [`Left out: ${counted(unclaimed, 'alarm')} about backups of guests that aren't in this cluster. cluster=all shows them.`]
      : []),
  ];
}
