/**
 * Converts what a reader couldn't get (`Gaps`) to the *gaps* of a health check's data (`FactGap`), each with a clause that says
 * why, such as `needs Sys.Audit on /` or `not available in this release or cluster`.
 */

import { isNotApplicable } from '../../api/attempt.ts';
import { clausesOf, coverageOf, type Gaps, isExpectedOmission, type ReadProblem, ranOutOfTime } from '../../api/reading.ts';
import { type Requirement, requirementText } from '../../api/requirement.ts';
import { asClause, phrase } from '../../util/words/phrase.ts';
import type { FactGap } from './missing-data.ts';

/**
 * Converts a reader's `Gaps` to fact gaps: one for each failed read, one for each missing privilege, and one for any other
 * reasons.
 */
export function toFactGaps(gaps: Gaps): readonly FactGap[] {
  const factGaps: FactGap[] = [
    ...gaps.problems.map(toFactGap),
    // An entry in `hidden` names the data (`what`), and the privilege and path that it needs.
    ...gaps.hidden.map(
      ({ what, ...missingPrivilege }): FactGap => ({
        cause: 'denied',
        why: `reading ${what} needs ${requirementText(missingPrivilege)}`,
        missingPrivilege,
      }),
    ),
  ];
  if (coverageOf(gaps) === 'complete') return factGaps;
  // The data is incomplete. The gaps above account for that, unless there are none or the reader gave further reasons.
  const isFullyExplained = factGaps.length > 0 && clausesOf(gaps).length === 0;
  return isFullyExplained ? factGaps : [...factGaps, gapForOtherReasons(gaps)];
}

/** Describes what is missing although no read failed or was denied, such as the end of a truncated list. */
function gapForOtherReasons(gaps: Gaps): FactGap {
  const why = clausesOf(gaps).join('; ') || "this token can't see all of it";
  // If every reason is one of this program's own limits, the data is missing by design.
  const withReason = gaps.omissions.filter((omission) => omission.why !== undefined);
  const areAllOwnLimits = withReason.length > 0 && withReason.every(isExpectedOmission);
  if (ranOutOfTime(gaps)) return { cause: 'late', why };
  return { cause: areAllOwnLimits ? 'limit' : 'incomplete', why };
}

/** Converts one failed read to a gap. */
export function toFactGap(problem: ReadProblem): FactGap {
  const { node, storage } = problem.where;
  const nodes = node === undefined ? undefined : [node];
  if (problem.needs !== undefined) return denied(problem.needs, nodes);
  // The release lacks the feature, or the cluster doesn't use it. That counts as skipped, and not as a failure.
  if (isNotApplicable(problem)) return { why: 'not available in this release or cluster', nodes, cause: 'not-applicable' };
  const words = asClause(problem.message);
  const factGap: FactGap = {
    cause: 'failed',
    why: words,
    nodes,
    places: [problem.where],
    kind: problem.kind,
    about: problem.about,
    outage: problem.outage,
  };
  // A storage's gap keeps the problem, so that the answer blames the storage and not its node.
  return storage === undefined ? factGap : { ...factGap, why: phrase`${storage}: ${words}`, storageProblem: problem };
}

/** Builds the gap for data that the token lacks a privilege for. */
export function denied(missingPrivilege: Requirement, nodes?: readonly string[]): FactGap {
  return { cause: 'denied', why: `needs ${requirementText(missingPrivilege)}`, missingPrivilege, nodes };
}
