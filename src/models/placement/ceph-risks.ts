/** Weaknesses of a Ceph cluster that its own health check accepts as HEALTH_OK. */

import { counted } from '../../answer/units.ts';
import type { CephPool, CephStatus } from '../../pve/ceph-map/parse-ceph.ts';

export interface PoolRisk {
  readonly pool: string;
  /** True if the pool has no redundancy at all. */
  readonly isGrave: boolean;
  readonly text: string;
}

export function poolRisks(pools: readonly CephPool[]): readonly PoolRisk[] {
  return pools.flatMap(({ name: pool, size, minSize }): PoolRisk[] => {
    // The manager's own pool holds only statistics.
    if (size === undefined || minSize === undefined || pool === '.mgr' || pool === 'device_health_metrics') return [];
    if (size === 1) return [{ pool, isGrave: true, text: 'size 1: one failed OSD loses data' }];
    const copies = `size ${size}, min_size ${minSize}`;
    if (minSize === 1) return [{ pool, isGrave: false, text: `${copies}: it accepts writes with a single copy` }];
    return minSize >= size ? [{ pool, isGrave: false, text: `${copies}: I/O stops if one OSD or node is down` }] : [];
  });
}

export function describePoolCopies({ type, size = 0 }: CephPool): string {
  return type === 'erasure' ? `${size} erasure-coded chunks` : counted(size, 'copy', 'copies');
}

/** A majority of the monitors must be up, so it takes three to survive the loss of one. */
const MIN_SAFE_MONITORS = 3;

/** Whether the loss of any one monitor stops Ceph, although the cluster has enough nodes to avoid that. */
export function hasTooFewMonitors({ monitors }: CephStatus, nodeCount: number): boolean {
  return monitors.length > 0 && monitors.length < MIN_SAFE_MONITORS && nodeCount >= MIN_SAFE_MONITORS;
}

/** The monitors go on serving the last figures of a manager that has gone, and don't mark them. */
export const NO_MANAGER_NOTE =
  "PG states, usage and rates are out of date until a manager runs, but guests' I/O doesn't need one";
