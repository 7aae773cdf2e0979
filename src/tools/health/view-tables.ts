/**
 * Lists a health check's findings one by one, for the web page, the chat cards and the report, which have room for all that the
 * text leaves out. A failing disk that has degraded its ZFS pool is one *problem*, and gets these rows:
 *
 *     table      what                is_cause
 *     troubles   Disk failing
 *     details    Disk failing        true
 *     details    ZFS pool degraded   false
 *
 * A *group* holds the problems of one check and severity. A finding is `on` an *object*, such as a node or a disk.
 */

import { bool, extra, int, list, table, text } from '../../answer/spec.ts';
import { acceptLine } from '../../findings/accept-text.ts';
import type { Accepted } from '../../findings/accepting.ts';
import { adviceFor } from '../../findings/advice.ts';
import { findingsOf, type Problem, relationsOf } from '../../findings/causes.ts';
import type { CheckFinding } from '../../findings/check.ts';
import { evidenceByObject, evidenceWithDoubt } from '../../findings/evidence.ts';
import { type Finding, vmidsOf } from '../../findings/finding.ts';
import type { FindingGroup } from '../../findings/groups.ts';
import { whatHappened, whatHappenedTo } from '../../findings/titles.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { unique } from '../../util/collections/unique.ts';
import { stepFor, textFor } from '../../util/words/phrase.ts';
import { labelOf, type RowContext } from './finding-rows.ts';

/**
 * `troubles` has a row for each group, and `details` for each of its findings, joined by the key `trouble`. `accepted` lists the
 * findings that the administrator has accepted, and `unseen` the data that checks lacked. These names are published.
 * `extra` hides a column by default.
 */
export const viewTables = {
  troubles: table({ trouble: extra(text()), id: extra(text()), severity: extra(text()), what: extra(text()) }),
  details: table({
    trouble: extra(text()),
    is_cause: extra(bool('true if the other findings of its problem follow from it')),
    is_related: extra(bool('true if it belongs to its problem, but as neither cause nor effect')),
    check: extra(text()),
    what: extra(text()),
    why: extra(text()),
    severity: extra(text()),
    on: extra(text()),
    fault: extra(text()),
    label: extra(text()),
    vmid: extra(int()),
    node: extra(text()),
    vmids: extra(list('all guests that it concerns')),
    storage: extra(text()),
    gauge: extra(text('the figure that it is about: cpu, memory, space, backup or lock')),
    evidence: extra(text()),
    object_evidence: extra(text("on the first of an object's several faults, the evidence of them all")),
    command: extra(text()),
    change: extra(list()),
    risk: extra(text()),
    next: extra(text()),
    remark: extra(text()),
    accept: extra(text()),
    through: extra(text('with vmid=, how it reaches the guest')),
  }),
  accepted: table({
    check: extra(text()),
    what: extra(text()),
    severity: extra(text()),
    on: extra(text()),
    fault: extra(text()),
    label: extra(text()),
    vmid: extra(int()),
    node: extra(text()),
    evidence: extra(text()),
    reason: extra(text()),
  }),
  unseen: table({
    what: extra(list()),
    why: extra(text()),
    kind: extra(text('of the error, if a read failed')),
    storages: extra(list()),
    privilege: extra(text()),
    paths: extra(list()),
    by_design: extra(bool('true if it is left out with the recommended token too, while nothing is wrong')),
    spared: extra(text('guests or nodes, if it is left out only to spare a large cluster')),
  }),
};

export function viewSections(groups: readonly FindingGroup<Problem>[], accepted: readonly Accepted[], context: RowContext) {
  return {
    troubles: groups.map((group) => ({
      trouble: groupKey(group),
      id: group.check.id,
      severity: group.severity,
      what: whatHappenedTo(group.members),
    })),
    details: groups.flatMap((group) => detailRows(group, context)),
    accepted: accepted.map((result) => ({ ...toDetailRow(result, context), reason: result.reason })),
  };
}

/** The value of `trouble`: the check's full id and the severity. */
function groupKey({ check, severity }: FindingGroup): string {
  return `${check.id} ${severity}`;
}

/** Returns a row for each finding of each problem in the group. */
function detailRows(group: FindingGroup<Problem>, context: RowContext) {
  const findingsOfGroupCheck = group.members.flatMap(findingsOf).filter(({ check }) => check.id === group.check.id);
  const objectEvidenceByFirstFinding = combineEvidence(findingsOfGroupCheck.map(({ finding }) => finding));
  return group.members.flatMap((problem) => {
    const { causes, related } = relationsOf(problem);
    // A problem is headed by its most severe finding, which counts as the cause unless it follows from another.
    const cause = causes[0] ?? problem;
    const relatedFindings = new Set(related);
    return findingsOf(problem).map((result) => ({
      trouble: groupKey(group),
      is_cause: result === cause,
      is_related: relatedFindings.has(result),
      object_evidence: objectEvidenceByFirstFinding.get(result.finding),
      ...toDetailRow(result, context),
    }));
  });
}

/** For each object with several findings, such as a node with two failed services, maps the first to the evidence of them all. */
function combineEvidence(findings: readonly Finding[]): ReadonlyMap<Finding, string | undefined> {
  const objectsWithSeveralFaults = [...groupBy(findings, ({ on }) => on.name).values()].filter(({ length }) => length > 1);
  return new Map(objectsWithSeveralFaults.map((faults) => [faults[0], evidenceByObject(faults)[0]?.evidence]));
}

function toDetailRow(result: CheckFinding, context: RowContext) {
  const { check, finding, severity } = result;
  const { on, fault } = finding;
  // An alarm about a task is filed under its node, and concerns the guests that the task failed or hangs on.
  const vmidsOfTask = severity === 'info' ? [] : (finding.task?.vmids ?? []);
  // `stepFor` drops a call to a tool that the caller lacks (`context.missing`). `textFor` does so only for a small model.
  const { why = '', command, change, next = '', remark = '' } = adviceFor(check, finding);
  return {
    check: check.id,
    what: whatHappened({ check, finding }),
    why: textFor(context.missing, why),
    severity,
    on: on.name,
    fault,
    label: labelOf(on, context),
    vmid: on.vmid,
    node: on.node,
    vmids: nonEmpty(unique([...vmidsOf(on), ...vmidsOfTask]).map(String)),
    storage: on.storage,
    gauge: check.gauge,
    evidence: evidenceWithDoubt(finding),
    command,
    change: change?.steps,
    risk: change?.risk,
    next: stepFor(context.missing, next) || undefined,
    remark: textFor(context.missing, remark) || undefined,
    accept: acceptLine(check.id, [{ name: on.name, fault }], context.cluster),
    through: context.linkOf?.(result),
  };
}
