/** Shows what the checks have found about one thing: as sections, in the first line and as next steps. */

import { long, table, text } from '../../../answer/spec.ts';
import { inSentence } from '../../../answer/units.ts';
import { type Gaps, mergeGaps, truncationGaps } from '../../../api/reading.ts';
import { nonEmpty } from '../../../collections/non-empty.ts';
import { unique } from '../../../collections/unique.ts';
import { adviceFor } from '../../../findings/advice.ts';
import { type Judged, shortId } from '../../../findings/check.ts';
import { evidenceByObject } from '../../../findings/evidence.ts';
import { titleOf } from '../../../findings/finding.ts';
import { groupsOf } from '../../../findings/groups.ts';
import type { Dependency } from '../../../pve/needs/dependencies.ts';
import { names, see, type Words } from '../../../words/phrase.ts';
import type { Unchecked } from '../missing-data.ts';
import { hiddenData, missingData } from '../show/data-names.ts';
import { gapsOf, isReportedElsewhere } from '../unchecked.ts';
import type { SubjectExamination } from './examine-subject.ts';
import { isAbout, isOwn } from './subject.ts';

export const findingsTable = table(
  { severity: text(), id: text(), what: text(), evidence: long(text()), on: text('absent for the subject itself') },
  "the health check's own, about it and what it rests on",
);

export const dependencyColumns = { what: text(), current_state: text() };

export type Examined = Pick<SubjectExamination, 'subject' | 'dependencies' | 'findings' | 'isWrong'>;

/** An info finding gets a row in the text only if it can be why something doesn't work. */
export function isNotable({ severity, check }: Judged): boolean {
  return severity !== 'info' || check.bearsOnRunning === true;
}

/** Programs get everything. The text has each fact once, and what the subject rests on only while something is wrong. */
export function findingSections(examined: Examined) {
  const { dependencies, findings, isWrong } = examined;
  const findingsOn = (dependency: Dependency) => findings.filter((found) => isNotable(found) && isAbout(found, dependency));
  const inData = dependencies.map((dependency) => {
    const found = findingsOn(dependency).map(({ check, finding }) => `${check.what} (${finding.evidence})`);
    return dependencyRow(dependency, examined, found.length === 0 ? dependency.figures : found.join('; '));
  });
  const inText = dependencies
    .filter(({ isBusy }) => isWrong || isBusy === true)
    .map((one) => dependencyRow(one, examined, findingsOn(one).length === 0 || one.isBusy ? one.figures : undefined))
    .filter(({ current_state }) => current_state !== undefined);
  return {
    sections: { findings: findingRows(findings, examined), depends_on: nonEmpty(inData) },
    inText: { findings: findingRows(findings.filter(isNotable), examined), depends_on: nonEmpty(inText) },
  };
}

function dependencyRow({ kind, name, node, settings }: Dependency, { subject }: Examined, state: string | undefined) {
  const isElsewhere = kind !== 'node' && node !== undefined && node !== subject.needs.node;
  return {
    what: `${kind} ${name}${isElsewhere ? ` on ${node}` : ''}`,
    current_state: [state, settings].filter(Boolean).join(', ') || undefined,
  };
}

/** One row for each check and object, however many faults it has. */
export function findingRows(findings: readonly Judged[], { subject }: Pick<Examined, 'subject'>) {
  const itself = subject.guest === undefined ? subject.isNode && subject.needs.node : String(subject.guest.vmid);
  const rows = groupsOf(findings).flatMap(({ severity, check, members }) =>
    evidenceByObject(members.map(({ finding }) => finding)).map(({ on, evidence }) => ({
      severity,
      id: check.id,
      what: check.what,
      evidence,
      on: on.name === itself ? undefined : titleOf(on),
    })),
  );
  return nonEmpty(rows);
}

/** Names the findings that have no row in the text. */
export function infoNotes({ findings }: Examined): readonly string[] {
  const titles = unique(findings.filter((found) => !isNotable(found)).map(({ check }) => check.what));
  return titles.length === 0 ? [] : [`Graded info: ${titles.join('; ')}.`];
}

/** For a first line, longest first: `critical: ZFS pool not healthy on pve1 tank (DEGRADED)`. */
export function findingClauses(found: Judged | undefined, { subject }: Examined): readonly string[] {
  if (found === undefined) return [];
  const { severity, check, finding } = found;
  const title = `${severity}: ${isOwn(found, subject) ? '' : `${titleOf(finding.on)}: `}${check.what}`;
  return [`${title} (${finding.evidence})`, title];
}

/**
 * The finding's own step or, if it has none or that leads back here, the call that says what to do about it.
 *
 * @param tool the tool that is answering
 */
export function findingStep(found: Judged | undefined, tool: string): readonly Words[] {
  if (found === undefined) return [];
  const { check, finding } = found;
  const { next } = adviceFor(check, finding);
  if (next !== undefined && !names(next, tool)) return [next];
  const { vmid, node } = finding.on;
  const place = vmid === undefined ? node && `node=${node}` : `vmid=${vmid}`;
  const args = [`check=${shortId(check)}`, check.about !== 'cluster' && place].filter(Boolean).join(' ');
  return [see('check_health', `${args} says what to do.`)];
}

/** What the checks couldn't read, besides what the answer reports already. */
export function uncheckedGaps(unchecked: readonly Unchecked[], told: Gaps): Gaps {
  const lacking = new Set(
    [...told.hidden, ...told.problems.flatMap(({ needs }) => needs ?? [])].map(({ privilege }) => privilege),
  );
  const isTold = ({ places = [], broken, needs }: Unchecked): boolean =>
    (needs !== undefined && lacking.has(needs.privilege)) ||
    told.problems.some(
      (problem) =>
        (broken !== undefined && problem.broken !== undefined) ||
        places.some(({ storage }) => storage !== undefined && storage === problem.where.storage),
    );
  const untold = unchecked.filter(
    (one) => [undefined, 'spared'].includes(one.skipped) && one.isByDesign !== true && !isTold(one),
  );
  const unexplained = missingData(untold.filter((one) => !isReportedElsewhere(one)));
  return mergeGaps(
    gapsOf(untold, hiddenData, told.hidden),
    truncationGaps(unexplained.length > 0, `not checked: ${inSentence(unexplained)}`),
  );
}
