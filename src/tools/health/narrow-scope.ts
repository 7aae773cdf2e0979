/** Chooses the findings that check_health shows when `area=`, `node=` or `vmid=` narrows the question. */

import type { Area, CheckFinding, CheckInfo } from '../../findings/check.ts';
import { CLUSTER, onStorage } from '../../findings/finding.ts';
import type { CheckGap } from '../../health/engine/missing-data.ts';
import type { Examination } from '../../health/run/examine.ts';
import { isInFocus } from '../../health/run/judge.ts';
import type { CheckSelection } from '../../health/run/select-checks.ts';
import { isBorrowed, isHangingBackup, isOnTopic } from '../../health/run/topics.ts';
import { hinders, isOfInfrastructure } from '../../health/subject/subject.ts';
import { guestOfFault } from '../../health/tasks/guest-of-fault.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';

/** Whether a finding concerns the node or the guest that was asked about. Without either, every finding does. */
export function isInScope(result: CheckFinding, { node, area = [] }: CheckSelection, guest: Guest | undefined): boolean {
  if (guest !== undefined) return concernsGuest(result, guest, area);
  return node === undefined || concernsNode(result, node, area);
}

function concernsGuest(result: CheckFinding, { vmid, node }: Guest, areas: readonly Area[]): boolean {
  const { check, finding } = result;
  if (isNodesTaskCheck(check)) return isFailedTaskOf(result, vmid);
  // A guest's backups also depend on its node's scheduler, storages and running backup, whose findings don't name the guest.
  const isOfNode = isOfInfrastructure(check) && finding.on.vmid === undefined;
  const mayAffectBackups = areas.includes('backups') && (isOfNode || isHangingBackup(result));
  return isInFocus(finding.on, mayAffectBackups ? { node } : { vmid });
}

/** Whether `area=backups` alone would show a finding for this guest, such as one about the storage that its jobs write to. */
export function concernsBackupsOf(guest: Guest, result: CheckFinding, { facts, inventory }: Examination): boolean {
  return concernsGuest(result, guest, ['backups']) && isOnTopic(result, ['backups'], { facts, inventory, vmid: guest.vmid });
}

function concernsNode(result: CheckFinding, node: string, areas: readonly Area[]): boolean {
  const { check, finding, severity } = result;
  // All of Ceph belongs to a node's storage. Otherwise only its own daemons count, and whatever holds up its guests.
  if (check.area === 'ceph') return areas.includes('storage') || finding.on.runsOn === node || hinders(result);
  const isTopicAlarmOnCluster = areas.length > 0 && severity !== 'info' && finding.on.name === CLUSTER.name;
  return isTopicAlarmOnCluster || isInFocus(finding.on, { node });
}

/** Whether a check files failed tasks under their node, even those of a guest. */
export function isNodesTaskCheck({ area, about }: CheckInfo): boolean {
  return area === 'tasks' && about === 'node';
}

/** Whether such a check's finding is an alarm about this guest. */
export function isFailedTaskOf({ finding, severity }: CheckFinding, vmid: number | undefined): boolean {
  return severity !== 'info' && vmid !== undefined && guestOfFault(finding.fault ?? '') === vmid;
}

/** Drops those findings and gaps of borrowed checks that don't belong to the requested areas. */
export function keepOnTopic(examination: Examination, { area = [], vmid }: CheckSelection): Examination {
  const { verdict, facts, inventory } = examination;
  const isKept = (result: CheckFinding): boolean => isOnTopic(result, area, { facts, inventory, vmid });
  const findings = verdict.findings.filter(isKept);

  /** A gap about storages matters only if an alarm about one of them would. */
  function isGapKept({ check, places = [] }: CheckGap): boolean {
    const storages = places.flatMap(({ storage, node }) => (storage === undefined ? [] : onStorage(storage, node)));
    return storages.length === 0 || storages.some((on) => isKept({ check, severity: 'warning', finding: { on, evidence: '' } }));
  }
  const checkGaps = verdict.checkGaps.filter(isGapKept);

  // Borrowed checks alone can't clear a topic, so the answer then says that nothing could be checked.
  const hasVerdict = findings.length > 0 || verdict.run.some((check) => !isBorrowed(check, area));
  const run = hasVerdict ? verdict.run : [];
  return { ...examination, verdict: { ...verdict, findings, accepted: verdict.accepted.filter(isKept), checkGaps, run } };
}
