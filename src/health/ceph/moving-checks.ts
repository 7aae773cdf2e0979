import type { CephCheck } from '../../pve/ceph-map/parse-ceph.ts';

/**
 * Matches Ceph's health codes that name whichever daemons or clients were slow, busy or connected lately, such as
 * `SLOW_OPS`.
 */
const MOMENTARY_CODE =
  /SLOW|STALLED|SPILLOVER|FRAGMENTATION|CLOCK_SKEW|GLOBAL_ID_RECLAIM|^MDS_(?:(?:HEALTH_)?(?:CLIENT|TRIM)|CACHE)/;

/** The codes for damaged or unreachable data, for which each further pool is a new problem. */
const DATA_LOSS_CODES: ReadonlySet<string> = new Set(['PG_AVAILABILITY', 'PG_DAMAGED', 'OBJECT_UNFOUND']);

/** Whether one of Ceph's checks names different daemons or pools from day to day, although it stays the same problem. */
export function movesBetweenObjects({ check, details }: CephCheck): boolean {
  if (DATA_LOSS_CODES.has(check)) return false;
  return MOMENTARY_CODE.test(check) || check.startsWith('PG_') || details.some((line) => line.startsWith('pg '));
}
