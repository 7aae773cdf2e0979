/**
 * Fills the cells `on` and `evidence` of a row that holds the findings of one check. A finding is `on` an *object*, such as a node
 * or a disk, and its *evidence* is what was seen. The first of these layouts that applies is used:
 *
 *     the evidence is       on                                               evidence
 *     the same for all      pve1, pve2                                       that evidence
 *     different and short   pve1 (eno1.50 is down), pve2 (ovsmgmt is down)
 *     different and long    pve1, pve2                                       pve1: ...; pve2: ...
 */

import { MAX_CELL_CHARS } from '../../answer/text-sections.ts';
import { shortList } from '../../answer/units.ts';
import { evidenceByObject, firstThatFit } from '../../findings/evidence.ts';
import type { Finding, FindingTarget } from '../../findings/finding.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { unique } from '../../util/collections/unique.ts';

interface CellOptions {
  /** Returns a short name, such as `100`. */
  nameOf(object: FindingTarget): string;
  /** Returns a longer one, such as `100 web-01`. */
  labelOf(object: FindingTarget): string;
  /** How long a cell that lists several items should be at most. */
  readonly cellChars: number;
  /** How many objects to name before the evidence that they share. By default, all. */
  readonly maxNames?: number;
}

export function evidenceCells(findings: readonly Finding[], options: CellOptions) {
  // Caveats and doubts are worded apart from the evidence, so that a shortened cell keeps them.
  const plainFindings = findings.map(({ caveat, doubt, ...finding }) => finding);
  const { on, evidence } = layOut(plainFindings, options);
  // A caveat is a standing limit of the evidence, such as "the API can still show this after a repair".
  const caveats = describeOnce('caveat', findings, options);
  // A doubt names unread data that could excuse the alarm.
  const doubts = describeOnce('doubt', findings, options);
  return { on, evidence: withRemarks(evidence, [...caveats, ...doubts]) };
}

function layOut(findings: readonly Finding[], { nameOf, labelOf, cellChars, maxNames }: CellOptions) {
  const objects = evidenceByObject(findings).map(({ on, evidence }) => ({ name: nameOf(on), label: labelOf(on), evidence }));
  const labels = objects.map(({ label }) => label);
  const on = fitInCell(labels, cellChars);
  const byEvidence = [...groupBy(objects, ({ evidence }) => evidence)];
  const isSameForAll = byEvidence.length === 1;
  if (isSameForAll) return { on, evidence: objects[0]?.evidence };

  const labelsWithEvidence = objects.map(({ label, evidence }) => `${label} (${evidence})`);
  const isShort = labelsWithEvidence.join(', ').length <= Math.min(cellChars, MAX_CELL_CHARS);
  if (isShort) return { on: labelsWithEvidence, evidence: undefined };

  const namesWithEvidence = byEvidence.map(([evidence, group]) => {
    const names = group.map(({ name }) => name);
    return `${shortList(names, maxNames ?? objects.length)}: ${evidence}`;
  });
  return { on, evidence: fitInCell(namesWithEvidence, cellChars).join('; ') };
}

/** Words each caveat or doubt once. If it concerns only some of the row's objects, it begins with them: `for pve1, ...`. */
function describeOnce(field: 'caveat' | 'doubt', findings: readonly Finding[], { nameOf }: CellOptions): readonly string[] {
  const namesOf = (group: readonly Finding[]) => unique(group.map(({ on }) => nameOf(on)));
  return [...groupBy(findings, (finding) => finding[field])].flatMap(([remark, group]) => {
    if (remark === undefined) return [];
    const concernsAllObjects = namesOf(group).length === namesOf(findings).length;
    return concernsAllObjects ? remark : `for ${shortList(namesOf(group))}, ${remark}`;
  });
}

/** The remarks come first if the evidence is long, because the text cuts off the end of a cell. */
function withRemarks(evidence: string | undefined, remarks: readonly string[]): string | undefined {
  if (evidence === undefined) return nonEmpty(remarks)?.join('; ');
  return (evidence.length > MAX_CELL_CHARS ? [...remarks, evidence] : [evidence, ...remarks]).join('; ');
}

/** Keeps whole items, at least one, and counts the rest. */
export function fitInCell(items: readonly string[], chars: number): readonly string[] {
  const fittingItems = firstThatFit(items, chars, 1);
  return fittingItems.length === items.length ? items : [...fittingItems, `${items.length - fittingItems.length} more`];
}
