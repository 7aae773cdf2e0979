/**
 * Decides whether a finding is a *symptom*: a reason to read more data, in search of its cause, for the one guest, node, task or
 * storage that an answer is about (its *subject*).
 *
 * If the pool under a VM is suspended, that is a symptom whose cause lies in the `infrastructure`. If the VM is in no backup job,
 * that is none.
 */

import type { CheckFinding } from '../../findings/check.ts';
import { CHECK, type CheckId } from '../../findings/check-ids.ts';
import type { SuspectedCause } from '../engine/when.ts';
import type { Subject } from './define-subject.ts';
import { isPressing } from './subject.ts';
import { INFRASTRUCTURE_AREAS } from './subject-checks.ts';

/** The checks whose findings need no further cause: a guest's full file systems and wrong settings. */
const SELF_EVIDENT_CHECKS: ReadonlySet<string> = new Set<CheckId>([
  CHECK.containerDiskFillingUp,
  CHECK.vmFileSystemFillingUp,
  CHECK.bridgeNotVlanAware,
  CHECK.unsafeCacheMode,
  CHECK.guestBridgeNotStartedAtBoot,
  CHECK.vlanNotAllowedOnBridge,
]);

/** Whether a backup or a replica that should have been made wasn't. The cause can be a service of the node. */
function isMissedBackupOrReplica({ check, severity }: CheckFinding): boolean {
  // Of the checks that guard copies, the transient ones report passing states, such as a failed job or an old backup.
  return severity !== 'info' && check.stake === 'copy' && check.isTransient === true;
}

/** Returns where a finding's cause can lie, or undefined if the finding is no reason to read further. */
export function symptomOf(checkFinding: CheckFinding, subject: Subject): SuspectedCause | undefined {
  if (isMissedBackupOrReplica(checkFinding)) return 'infrastructure';
  // Nothing is broken, or it is too mild to affect this subject.
  if (!isPressing(checkFinding, subject)) return undefined;
  const { id, area, gauge: resource } = checkFinding.check;
  if (SELF_EVIDENT_CHECKS.has(id) || resource === 'cpu' || resource === 'memory') return 'self-evident';
  // A fault of the infrastructure has its cause there. For any other, the cause can lie anywhere, even in another guest.
  const isOfGuest = checkFinding.finding.on.vmid !== undefined;
  return INFRASTRUCTURE_AREAS.has(area) && !isOfGuest ? 'infrastructure' : 'unexplained';
}
