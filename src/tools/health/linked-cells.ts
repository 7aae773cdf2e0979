/**
 * Fills the cells in which a row of a health check's text names the other findings of its *problem*: a cause together with the
 * findings that follow from it. Those have no row of their own. For a failing disk that has degraded its ZFS pool:
 *
 *     what           on              leads_to
 *     Disk failing   pve1 /dev/sdb   D03 ZFS pool degraded: pve1 tank
 *
 * A finding is `on` an *object*, such as a guest or a disk, and its *evidence* is what was seen.
 */

import { MAX_CELL_CHARS } from '../../answer/text-sections.ts';
import { shortList } from '../../answer/units.ts';
import { type Problem, relationsOf } from '../../findings/causes.ts';
import { type RankedFinding, shortId } from '../../findings/check.ts';
import type { Labeller } from '../../findings/current-findings.ts';
import { evidenceByObject } from '../../findings/evidence.ts';
import { titleOf } from '../../findings/finding.ts';
import { whatHappened, whatHappenedTo } from '../../findings/titles.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { unique } from '../../util/collections/unique.ts';
import { fitInCell } from './evidence-cells.ts';

/** Evidence up to this length stands beside a finding that has no row of its own. */
const MAX_INLINE_EVIDENCE_CHARS = 80;
const MAX_NAMES = 3;

/** @param cellChars how long each cell should be at most */
export function linkedCells(rowProblems: readonly Problem[], labelOf: Labeller, cellChars: number) {
  const relations = rowProblems.map(relationsOf);
  const causes = relations.flatMap(({ causes }) => causes);
  const effects = relations.flatMap(({ effects }) => effects);
  // A related finding is neither cause nor effect. It is left out if the row itself says the same of the same object.
  const rowStatements = new Set(rowProblems.map(statementOf));
  const related = relations.flatMap(({ related }) => related).filter((result) => !rowStatements.has(statementOf(result)));
  return {
    caused_by: nonEmpty(fitInCell(causeTexts(causes, labelOf), cellChars)),
    leads_to: nonEmpty(describeBriefly(effects, rowProblems, cellChars)),
    related: nonEmpty(describeBriefly(related, rowProblems, cellChars)),
  };
}

/** Returns a key that is equal for findings that say the same of the same object. */
function statementOf(result: RankedFinding): string {
  return `${whatHappened(result)} ${result.finding.on.name}`;
}

/** Words each cause with its check, its object and its evidence: `D01 Disk failing: pve1 /dev/sdb (SMART says FAILED!, ...)`. */
function causeTexts(causes: readonly RankedFinding[], labelOf: Labeller): readonly string[] {
  return [...groupBy(causes, ({ check }) => check)].flatMap(([check, group]) =>
    evidenceByObject(group.map(({ finding }) => finding)).map(
      ({ on, evidence }) => `${shortId(check)} ${whatHappenedTo(group)}: ${labelOf(on)} (${evidence})`,
    ),
  );
}

/**
 * Describes the findings of each check, in as much detail as fits in a cell. The longest wording is
 * `B09 Last backup too old: 122 (12 d old, should be under 1.5 d)`, and the shortest is `Last backup too old`.
 */
function describeBriefly(
  linkedFindings: readonly RankedFinding[],
  rowFindings: readonly RankedFinding[],
  cellChars: number,
): readonly string[] {
  const objectOf = ({ finding: { on } }: RankedFinding): string => on.vmid?.toString() ?? titleOf(on);
  const rowObjects = new Set(rowFindings.map(objectOf));
  const descriptions = [...groupBy(linkedFindings, ({ check }) => check)].map(([check, group]) => {
    const [object, ...furtherObjects] = evidenceByObject(group.map(({ finding }) => finding));
    const isOnOneObject = object !== undefined && furtherObjects.length === 0;
    const showsEvidence = isOnOneObject && object.evidence.length <= MAX_INLINE_EVIDENCE_CHARS;
    const objectsNotInRow = unique(group.map(objectOf)).filter((name) => !rowObjects.has(name));
    return {
      id: `${shortId(check)} `,
      title: whatHappenedTo(group),
      where: objectsNotInRow.length === 0 ? '' : `: ${shortList(objectsNotInRow, MAX_NAMES)}`,
      evidence: showsEvidence ? ` (${object.evidence})` : '',
    };
  });
  const wordingsLongestFirst = [
    descriptions.map(({ id, title, where, evidence }) => id + title + where + evidence),
    descriptions.map(({ id, title, where }) => id + title + where),
    descriptions.map(({ title, where }) => title + where),
  ];
  const titles = descriptions.map(({ title }) => title);
  const fitting = wordingsLongestFirst.find((wording) => wording.join(', ').length <= cellChars);
  return fitting ?? fitInCell(titles, Math.max(cellChars, MAX_CELL_CHARS));
}
