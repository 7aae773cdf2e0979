/** Takes the backup servers' findings that are other clusters' out of a judgement. */

import type { CheckFinding, RankedFinding } from '../../findings/check.ts';
import type { Judgement } from '../../findings/judge.ts';

export type Findings = Pick<Judgement<unknown>, 'findings' | 'accepted'>;

/** Returns the cluster's own findings, and the others' in `ofOtherClusters`. */
export function separateOtherClusters({ findings, accepted }: Findings): Findings & { readonly ofOtherClusters: Findings } {
  const isOthers = ({ finding: { clusterShare } }: CheckFinding): boolean =>
    clusterShare === 'of other clusters' || clusterShare === 'not of its guests';
  const isOwn = (result: CheckFinding): boolean => !isOthers(result);
  const withOwnCauses = (result: RankedFinding): RankedFinding =>
    result.causes.every(isOwn) ? result : { ...result, causes: result.causes.filter(isOwn) };
  return {
    findings: findings.filter(isOwn).map(withOwnCauses),
    accepted: accepted.filter(isOwn),
    ofOtherClusters: { findings: findings.filter(isOthers), accepted: accepted.filter(isOthers) },
  };
}
