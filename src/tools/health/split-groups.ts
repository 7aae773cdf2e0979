/**
 * Splits a group of findings over several rows, if one row would give wrong advice or cut off the evidence.
 *
 * A *group* holds the findings of one check that have one severity, and usually gets one row. That row shows the advice of its
 * first finding. So if the `remark`, which says what to do, differs between VM 100 and VM 101, each needs a row of its own.
 * A `change` is the part of the advice that has the commands for a fix.
 */

import { MAX_CELL_CHARS } from '../../answer/text-sections.ts';
import { adviceFor, changeText } from '../../findings/advice.ts';
import type { RankedFinding } from '../../findings/check.ts';
import { evidenceByObject } from '../../findings/evidence.ts';
import type { Advice, Finding } from '../../findings/finding.ts';
import type { FindingGroup } from '../../findings/groups.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';

/** Up to this many objects are treated one by one: they can get a row each, and the `accept` command names them. */
export const MAX_INDIVIDUAL_OBJECTS = 20;

/** Gives objects a group each if their advice differs, or their evidence is long. */
export function splitGroupsByObject(groups: readonly FindingGroup[]): readonly FindingGroup[] {
  return groups.flatMap((group) =>
    needsRowEach(group) ? group.members.map((member) => ({ ...group, members: [member] })) : [group],
  );
}

/**
 * Splits each group by its findings' remarks, and by whether they have a change. A row shows the advice of its first finding,
 * so one guest's obstacle would otherwise stand for all.
 */
export function splitGroupsByRemark(groups: readonly FindingGroup[]): readonly FindingGroup[] {
  const remarkKey = ({ check, finding }: RankedFinding): string => {
    const { remark, change } = adviceFor(check, finding);
    return `${change !== undefined} ${remark}`;
  };
  return groups.flatMap((group) => [...groupBy(group.members, remarkKey).values()].map((members) => ({ ...group, members })));
}

/** Whether the explanations differ, or the evidence is too long for one cell. */
function needsRowEach({ check, members }: FindingGroup): boolean {
  if (members.length > MAX_INDIVIDUAL_OBJECTS) return false;
  const advice = members.map(({ finding }) => adviceFor(check, finding));
  const explanations = unique(advice.map(({ why, change, remark }) => `${why} ${change && changeText(change)} ${remark}`));
  if (explanations.length > 1) return true;
  const findings = members.map(({ finding }) => finding);
  const allEvidence = unique(findings.map(({ evidence }) => evidence)).join();
  if (allEvidence.length <= MAX_CELL_CHARS) return false;
  // Long evidence can stay in one row only if merging makes it fit, and one command serves all the findings.
  return !fitsOnceMerged(findings) || countAdviceVariants(advice) > 1;
}

/** Whether the findings are on one object, and all fit in a cell once the words that their evidence shares are merged. */
function fitsOnceMerged(findings: readonly Finding[]): boolean {
  const [object, ...otherObjects] = evidenceByObject(findings);
  if (object === undefined || otherObjects.length > 0) return false;
  const namesEveryFault = object.unnamed === 0;
  return namesEveryFault && object.evidence.length <= MAX_CELL_CHARS;
}

/** How many different commands and calls the findings of a row have. */
export function countAdviceVariants(advice: readonly Pick<Advice, 'command' | 'next'>[]): number {
  return unique(advice.map(({ command, next }) => `${command} ${next}`)).length;
}
