/**
 * Tells the findings about something broken (*faults*) from those about missing safeguards. For VM 100, whose disk is on a ZFS
 * pool:
 *
 *     finding                      isFault   hinders
 *     VM 100 is in no backup job   no        no
 *     the pool is degraded         yes       no
 *     the pool is suspended        yes       yes
 */

import type { CheckFinding } from '../../findings/check.ts';
import { CHECK, type CheckId } from '../../findings/check-ids.ts';
import { FAILOVER_CHECKS } from './subject-checks.ts';

/** The checks whose findings mean that something can't be used, wholly or in part. */
const OUTAGE_CHECKS: ReadonlySet<string> = new Set<CheckId>([
  CHECK.noQuorum,
  CHECK.nodeOffline,
  CHECK.noHardwareVirtualisation,
  CHECK.nodePartHangs,
  CHECK.cephNotAnswering,
  CHECK.storageUnreachable,
  CHECK.storagePartlyUnreachable,
  CHECK.storageNotMounted,
  CHECK.storageNotAnswering,
  CHECK.zfsDataErrors,
  CHECK.volumeGroupLostDisk,
  CHECK.sdnZoneError,
  CHECK.interfaceDown,
  CHECK.bondMemberDown,
  CHECK.bridgePortDown,
]);

/** Whether something is broken or about to break, as opposed to a missing backup or another safeguard. */
export function isFault({ finding, check, severity }: CheckFinding): boolean {
  // The stake is what the finding puts at risk: a `service`, `data`, a `copy` of data, or something else.
  const stake = finding.stake ?? check.stake;
  return severity !== 'info' && !FAILOVER_CHECKS.has(check) && (stake === 'service' || stake === 'data');
}

/** Whether a fault stops or slows what depends on its object. Lost redundancy doesn't, however severe it is. */
export function hinders(checkFinding: CheckFinding): boolean {
  const { check, finding } = checkFinding;
  if (!isFault(checkFinding)) return false;
  return (
    finding.stopsWrites !== undefined ||
    finding.hindersIo === true ||
    check.affectsRunningGuest === true ||
    OUTAGE_CHECKS.has(check.id)
  );
}
