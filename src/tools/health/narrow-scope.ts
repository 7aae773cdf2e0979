/** Chooses the findings that check_health shows when `area=`, `node=` or `vmid=` narrows the question. */

import type { CheckFinding, CheckInfo } from '../../findings/check.ts';
import type { Examination } from '../../health/run/examine.ts';
import { isInFocus } from '../../health/run/judge.ts';
import type { CheckSelection } from '../../health/run/select-checks.ts';
import { isBorrowed, isOnTopic } from '../../health/run/topics.ts';
import { hinders } from '../../health/subject/subject.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';

/** Whether a finding concerns the node or the guest that was asked about. Without either, every finding does. */
export function isInScope(result: CheckFinding, { node, area = [] }: CheckSelection, guest: Guest | undefined): boolean {
  const { check, finding } = result;
  if (guest !== undefined) {
    if (isNodesTaskCheck(check)) return isFailedTaskOf(result, guest.vmid);
    // A guest's backups also depend on its node's scheduler and storages, whose findings don't name the guest.
    const isAboutItsNode = area.join() === 'backups' && check.about === 'node';
    return isInFocus(finding.on, isAboutItsNode ? { node: guest.node } : { vmid: guest.vmid });
  }
  if (node === undefined || check.area !== 'ceph') return isInFocus(finding.on, { node });
  // All of Ceph belongs to a node's storage. Otherwise only its own daemons count, and whatever holds up its guests.
  return area.includes('storage') || finding.on.runsOn === node || hinders(result);
}

/** Whether a check files failed tasks under their node, even those of a guest. */
export function isNodesTaskCheck({ area, about }: CheckInfo): boolean {
  return area === 'tasks' && about === 'node';
}

/** Whether such a check's finding is an alarm about this guest, which its fault names, as in `qmigrate 100`. */
export function isFailedTaskOf({ finding, severity }: CheckFinding, vmid: number | undefined): boolean {
  return severity !== 'info' && finding.fault?.endsWith(` ${vmid}`) === true;
}

/** Drops those findings of borrowed checks that don't belong to the requested areas. */
export function keepOnTopic(examination: Examination, { area = [], vmid }: CheckSelection): Examination {
  const { verdict, facts, inventory } = examination;
  const isKept = (result: CheckFinding): boolean => isOnTopic(result, area, { facts, inventory, vmid });
  const findings = verdict.findings.filter(isKept);
  // Borrowed checks alone can't clear a topic, so the answer then says that nothing could be checked.
  const hasVerdict = findings.length > 0 || verdict.run.some((check) => !isBorrowed(check, area));
  const run = hasVerdict ? verdict.run : [];
  return { ...examination, verdict: { ...verdict, findings, accepted: verdict.accepted.filter(isKept), run } };
}
