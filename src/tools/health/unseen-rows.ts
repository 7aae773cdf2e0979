/**
 * Builds the table `unseen` of the web page, the chat cards and the report. It lists the *gaps*, the data that checks had to do
 * without, with a row for each reason or missing privilege. If the token lacks Sys.Audit on two paths, one row names both, and
 * all the data that this hides.
 */

import { privilegesText } from '../../api/requirement.ts';
import { type CheckGap, errorKindOf, isUnexpectedGap, sparesLargeCluster } from '../../health/engine/missing-data.ts';
import { hidesProblem } from '../../health/run/check-gaps.ts';
import type { HealthVerdict } from '../../health/run/judge.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { unique } from '../../util/collections/unique.ts';
import { sparesGuests, whollyMissingThenSevereFirst } from './gap-sentences.ts';

export function checkGapRows({ checkGaps }: Pick<HealthVerdict, 'checkGaps'>) {
  // Failed nodes are left out, because the answer reports them elsewhere.
  const gaps = checkGaps.filter((gap) => hidesProblem(gap) && !isNodeProblem(gap)).sort(whollyMissingThenSevereFirst);
  return [...groupBy(gaps, causeOf).values()].map(toRow);
}

function causeOf({ missingPrivilege, why }: CheckGap): string {
  return missingPrivilege === undefined ? String(why) : privilegesText(missingPrivilege);
}

function toRow(sameCause: readonly [CheckGap, ...CheckGap[]]) {
  const [firstGap] = sameCause;
  const { missingPrivilege, why } = firstGap;
  const distinct = (pick: (gap: CheckGap) => string | readonly string[]) => nonEmpty(unique(sameCause.flatMap(pick)));
  const hasUnexpectedGap = sameCause.some((gap) => isUnexpectedGap(gap));
  return {
    what: distinct(({ what = [] }) => what),
    why: String(why),
    kind: errorKindOf(firstGap),
    storages: distinct(({ places = [] }) => places.flatMap(({ storage = [] }) => storage)),
    privilege: missingPrivilege && privilegesText(missingPrivilege),
    paths: distinct((gap) => gap.missingPrivilege?.path ?? []),
    by_design: !hasUnexpectedGap,
    spared: findSpared(sameCause),
  };
}

/** Whether a node is down, or a read failed on particular nodes. */
function isNodeProblem(gap: CheckGap): boolean {
  return gap.cause === 'down' || (gap.nodes !== undefined && errorKindOf(gap) !== undefined);
}

/** Says what was left out, if all these gaps are only there to spare a large cluster. */
function findSpared(gaps: readonly CheckGap[]): 'guests' | 'nodes' | undefined {
  if (!gaps.every(sparesLargeCluster)) return undefined;
  return gaps.every(sparesGuests) ? 'guests' : 'nodes';
}
