/**
 * Chooses the findings that check_health shows when `area=`, `node=` or `vmid=` narrows the question. A finding is shown if it is
 * on the topic, and concerns the guest or node. What concerns a guest is the same for every topic.
 */

import type { CheckFinding } from '../../findings/check.ts';
import { CLUSTER, onStorage } from '../../findings/finding.ts';
import type { CheckGap } from '../../health/engine/missing-data.ts';
import { isInFocus } from '../../health/run/judge.ts';
import type { CheckSelection } from '../../health/run/select-checks.ts';
import { isBorrowed, isOnTopic } from '../../health/run/topics.ts';
import { backupDependencies } from '../../health/subject/backup-dependencies.ts';
import { concerns, hinders, isOfInfrastructure } from '../../health/subject/subject.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { GuestExamination } from './examine-guest.ts';

/** Drops the findings and gaps that weren't asked about. */
export function narrow(examination: GuestExamination, args: CheckSelection, guest: Guest | undefined): GuestExamination {
  const { area = [] } = args;
  const { verdict } = examination;
  const concernsSubject = guest === undefined ? ofNode(args) : ofGuest(guest, examination);
  const isShown = (result: CheckFinding): boolean => isOnTopic(result, area, examination) && concernsSubject(result);
  const findings = verdict.findings.filter(isShown);

  /** A gap about storages matters only if an alarm about one of them would. Any of them can hold a guest's backups or disks. */
  function isGapKept({ check, places = [] }: CheckGap): boolean {
    const storages = places.flatMap(({ storage }) => (storage === undefined ? [] : onStorage(storage, args.node)));
    if (storages.length === 0 || check.about === 'guest') return true;
    return storages.some((on) => isShown({ check, severity: 'warning', finding: { on, evidence: '' } }));
  }
  const checkGaps = verdict.checkGaps.filter(isGapKept);

  // Borrowed checks alone can't clear a topic, so the answer then says that nothing could be checked.
  const hasVerdict = findings.length > 0 || verdict.run.some((check) => !isBorrowed(check, area));
  const run = hasVerdict ? verdict.run : [];
  return { ...examination, verdict: { ...verdict, findings, accepted: verdict.accepted.filter(isShown), checkGaps, run } };
}

/** A guest depends on its node, on what its backups are written to, and on what get_guest has traced, if that was asked. */
function ofGuest(guest: Guest, examination: GuestExamination): (result: CheckFinding) => boolean {
  const { node } = guest;
  const { dependencies: traced = [] } = examination;
  const all = [...traced, ...backupDependencies({ node }, [guest], examination)];
  const subject = { guest, directDependencies: { node, storages: [] } };
  // Its node's own firewall, updates and certificates are nothing that a guest rests on.
  return (result) => concerns(result, subject, isOfInfrastructure(result.check) ? all : traced);
}

function ofNode({ node, area = [] }: CheckSelection): (result: CheckFinding) => boolean {
  return (result) => {
    if (node === undefined) return true;
    const { check, finding, severity } = result;
    // All of Ceph belongs to a node's storage. Otherwise only its own daemons count, and whatever holds up its guests.
    if (check.area === 'ceph') return area.includes('storage') || finding.on.runsOn === node || hinders(result);
    const isTopicAlarmOnCluster = area.length > 0 && severity !== 'info' && finding.on.name === CLUSTER.name;
    return isTopicAlarmOnCluster || isInFocus(finding.on, { node });
  };
}
