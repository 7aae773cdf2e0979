import { attempt } from '../../api/attempt.ts';
import { unreadGaps } from '../../api/make-gaps.ts';
import { gather, NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../api/call.ts';
import type { CephMap } from '../ceph-map/ceph-map.ts';
import { parseCrushRules } from '../ceph-map/crush.ts';
import type { CephStatus } from '../ceph-map/parse-ceph.ts';
import type { Inventory } from '../inventory/inventory.ts';
import { type CephReading, likelyNodes, readCephOsds, readCephPools } from './read-ceph.ts';
import { readCephCrush } from './read-ceph-details.ts';

/**
 * Whether Ceph has a problem that its pools or OSDs could explain. The OSDs are counted too, because one that is down and
 * out raises no health check.
 */
export function hasCephProblem({ checks, osds, osdsUp, osdsIn }: CephStatus): boolean {
  return checks.length > 0 || osdsUp !== osds || osdsIn !== osds;
}

/** Reads the pools and, if asked, the OSDs and rules under them: one request each. */
export async function readCephMap(
  call: Call,
  inventory: Inventory,
  status: CephStatus,
  withOsds: boolean,
): Promise<Reading<CephMap>> {
  const nodes = likelyNodes(status.monitors, inventory);
  const { data, ...gaps } = await gather({
    pools: readPart('pools', () => readCephPools(call, nodes)),
    tree: withOsds ? readPart('OSDs', () => readCephOsds(call, nodes)) : NOT_ASKED,
    crush: withOsds ? readPart('CRUSH rules', () => readCephCrush(call, nodes)) : NOT_ASKED,
  });
  const { pools, tree, crush } = data;
  const rules = crush === undefined ? undefined : parseCrushRules(crush);
  return withGaps({ status, pools, osds: tree?.osds, flags: tree?.flags, rules }, gaps);
}

async function readPart<T>(what: string, read: () => Promise<CephReading<T>>): Promise<Reading<T | undefined>> {
  const { data, ...gaps } = await attempt({}, read);
  const absentGaps = unreadGaps(data?.state === 'absent', `${what} not read, because none of the nodes checked has Ceph`);
  return withGaps(data?.state === 'present' ? data.data : undefined, gaps, absentGaps);
}
