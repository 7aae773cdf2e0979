/** Shows what the checks have found about one thing: as sections, in the first line and as next steps. */

import { long, table, text } from '../../answer/spec.ts';
import { shortList } from '../../answer/units.ts';
import { type Judged, shortId } from '../../findings/check.ts';
import { evidenceByObject } from '../../findings/evidence.ts';
import { titleOf } from '../../findings/finding.ts';
import { groupsOf } from '../../findings/groups.ts';
import type { Examined } from '../../health/subject/examine-subject.ts';
import { isAbout, isFault, isOwn } from '../../health/subject/subject.ts';
import type { Dependency } from '../../pve/needs/dependencies.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { unique } from '../../util/collections/unique.ts';
import { names, see, type Words } from '../../util/words/phrase.ts';
import { factsStep } from './facts-step.ts';

export const findingsTable = table(
  { severity: text(), id: text(), what: text(), evidence: long(text()), on: text('absent for the subject itself') },
  "the health check's own, about it and what it rests on",
);

export const dependencyColumns = { what: text(), current_state: text() };

/** An info finding gets a row in the text only if it can be why something doesn't work. */
export function isNotable({ severity, check }: Judged): boolean {
  return severity !== 'info' || check.bearsOnRunning === true;
}

export function worstFinding({ findings }: Pick<Examined, 'findings'>): Judged | undefined {
  return findings.find(({ severity }) => severity !== 'info');
}

/** The worst fault that is critical or that guests feel now. Other findings can be months old, and explain little. */
export function urgentFault({ findings, subject }: Pick<Examined, 'findings' | 'subject'>): Judged | undefined {
  // Ceph's other findings are the same on every node.
  const ofOwnDaemon = findings.find(
    ({ finding, severity }) => severity === 'critical' && finding.on.runsOn === subject.needs.node,
  );
  if (subject.isNode === true && ofOwnDaemon !== undefined) return ofOwnDaemon;
  return findings.find((found) => isFault(found) && (found.severity === 'critical' || found.check.bearsOnRunning === true));
}

/** For an answer without a table of findings: only what has a fault or is missing. */
export function faultRows({ dependencies, findings }: Examined, home?: string) {
  const rows = dependencies.flatMap((dependency) => {
    const faults = findings.filter((found) => isFault(found) && isAbout(found, dependency));
    if (faults.length === 0 && dependency.isMissing !== true) return [];
    // The evidence of several wouldn't fit into a cell.
    const evidenceOf = ({ finding }: Judged): string => (faults.length > 1 ? '' : ` (${finding.evidence})`);
    const texts = faults.map((found) => `${found.severity}: ${found.check.what}${evidenceOf(found)}`);
    return [dependencyRow(dependency, home, texts.join('; ') || dependency.figures)];
  });
  return nonEmpty(rows);
}

/** Programs get everything. The text has each fact once, and what the subject rests on only while something is wrong. */
export function findingSections(examined: Examined) {
  const { dependencies, findings, isWrong } = examined;
  const home = examined.subject.needs.node;
  const findingsOn = (dependency: Dependency) => findings.filter((found) => isNotable(found) && isAbout(found, dependency));
  const inData = dependencies.map((dependency) => {
    const found = findingsOn(dependency).map(({ check, finding }) => `${check.what} (${finding.evidence})`);
    return dependencyRow(dependency, home, found.length === 0 ? dependency.figures : found.join('; '));
  });
  const inText = dependencies
    .filter(({ isBusy }) => isWrong || isBusy === true)
    .map((one) => dependencyRow(one, home, findingsOn(one).length === 0 || one.isBusy ? one.figures : undefined))
    .filter(({ current_state }) => current_state !== undefined);
  const told = findings.filter((found) => isNotable(found) && !isRepeated(found, findings));
  return {
    sections: { findings: findingRows(findings, examined), depends_on: nonEmpty(inData) },
    inText: { findings: foldedRows(findingRows(told, examined)), depends_on: nonEmpty(inText) },
  };
}

/** More objects than this share one row if their evidence is the same, as that of a dead node's OSDs is. */
const MAX_ALIKE = 3;

function foldedRows(rows: ReturnType<typeof findingRows>) {
  return rows?.flatMap((row) => {
    const alike = rows.filter(
      ({ severity, id, evidence }) => severity === row.severity && id === row.id && evidence === row.evidence,
    );
    const names = alike.flatMap(({ on }) => on ?? []);
    if (row.on === undefined || names.length <= MAX_ALIKE) return [row];
    return row.on === names[0] ? [{ ...row, on: shortList(names) }] : [];
  });
}

/** Ceph's own health repeats what other findings say. */
function isRepeated({ check, severity, causes }: Judged, all: readonly Judged[]): boolean {
  return (
    check.id === 'PVE-E01' &&
    severity !== 'critical' &&
    all.some((other) => isNotable(other) && causes.some(({ finding }) => finding === other.finding))
  );
}

/** @param home the node that the answer is about; anything on another node is shown with that node's name */
function dependencyRow({ kind, name, node, settings }: Dependency, home: string | undefined, state: string | undefined) {
  const isElsewhere = kind !== 'node' && node !== undefined && node !== home;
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
  return titles.length === 0 ? [] : [`Minor findings: ${titles.join('; ')}.`];
}

/** For a first line, longest first: `critical: ZFS pool not healthy on pve1 tank (DEGRADED)`. */
export function findingClauses(found: Judged | undefined, { subject }: Examined): readonly string[] {
  if (found === undefined) return [];
  const { severity, check, finding } = found;
  const title = `${severity}: ${isOwn(found, subject) ? '' : `${titleOf(finding.on)}: `}${check.what}`;
  return [`${title} (${finding.evidence})`, title];
}

/**
 * The step to the facts behind a finding, unless that leads back here, and then the call that says what to do about it.
 *
 * @param tool the tool that is answering
 */
export function findingSteps(found: Judged | undefined, tool: string): readonly Words[] {
  return [...stepToFacts(found, tool), ...stepToAdvice(found)];
}

export function stepToFacts(found: Judged | undefined, tool: string): readonly Words[] {
  const step = found && factsStep(found);
  return step === undefined || names(step, tool) ? [] : [step];
}

export function stepToAdvice(found: Judged | undefined): readonly Words[] {
  if (found === undefined) return [];
  const { check, finding } = found;
  const { vmid, node } = finding.on;
  const place = vmid === undefined ? node && `node=${node}` : `vmid=${vmid}`;
  const args = [`check=${shortId(check)}`, check.about !== 'cluster' && place].filter(Boolean).join(' ');
  return [see('check_health', `${args} says what to do.`)];
}
