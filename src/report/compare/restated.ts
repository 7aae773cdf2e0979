/**
 * Recognises a known problem to which missing data has given a vaguer name. It is no news for as long as the earlier findings can't
 * be checked:
 *
 *     unread               earlier                        today
 *     the backup jobs      task failed: vzdump nightly    task failed: vzdump 116
 *     a pool's devices     pool not healthy: ata-WDC_B2   pool not healthy: DEGRADED
 *     a sync job's log     job failed: vm/300             job failed: failed
 *     Ceph's pools         Ceph pool vm: PG_DAMAGED       Ceph: PG_DAMAGED
 *     a node's guests      node offline: no guests        node offline
 *     Ceph's OSDs          OSDs down: osd.3               OSDs down: 1 down
 *
 * Any other finding is news, even beside one that can't be checked: a job can fail for a second guest while the first one's node
 * is off.
 */

import { CHECK } from '../../findings/check-ids.ts';
import { codeOf } from '../../findings/finding.ts';
import type { CurrentFinding } from '../../findings/health-run.ts';
import type { CarriedFinding } from '../runs.ts';
import { isWorse } from './finding-kinds.ts';

/** @param unchecked the announced findings of the same check that can't be checked today */
export function restatesKnownProblem(finding: CurrentFinding, unchecked: readonly CarriedFinding[]): boolean {
  const { check, on, fault = '', at: happenedAt } = finding;
  const known = unchecked.filter((old) => !isWorse(finding, old));
  const onSameObject = known.filter((old) => old.on === on);
  switch (check) {
    case CHECK.cephUnhealthy:
      return on === 'Ceph' && known.some((old) => codeOf(old) === codeOf(finding));
    case CHECK.nodeOffline:
      return onSameObject.length > 0;
    case CHECK.osdsDown:
      return Number.parseInt(fault, 10) <= known.length;
    // A device's fault begins with its pool's state, unless that is DEGRADED.
    case CHECK.zfsPoolUnhealthy:
      return onSameObject.some((old) => fault === 'DEGRADED' || fault === codeOf(old));
    case CHECK.pbsJobFailed:
      return fault === 'failed' && onSameObject.some((old) => old.fault?.includes('/'));
    // An event is known if it happened before the report that had the earlier finding.
    default:
      return happenedAt !== undefined && onSameObject.some(({ seenAt }) => happenedAt <= seenAt);
  }
}
