/**
 * Predicts whether one Ceph pool has enough copies left without a node. With `size` 3 and `minSize` 2 on three hosts, two copies
 * are left, and the pool goes on serving. If an OSD of another host is down but still in, one is left, and the pool *stalls*.
 *
 * A pool's data is divided into placement groups (PGs). It keeps `size` copies of each on OSDs (disks) in different *failure
 * domains*, and stalls below `minSize`. Where a pool's rule wasn't read, its domains are taken to be hosts. An OSD is `up` while
 * it runs, and `in` while Ceph assigns data to it.
 */

import { counted } from '../../answer/units.ts';
import { byDomain, type CephMap, holdsData, osdsUnder } from '../../pve/ceph-map/ceph-map.ts';
import { affectedCephParts } from '../../pve/ceph-map/check-parts.ts';
import type { CephOsd, CephPool } from '../../pve/ceph-map/parse-ceph.ts';

export interface PoolStall {
  /** False if the pool only may stall. */
  readonly isCertain: boolean;
  readonly why: string;
}

/** Returns undefined if the pool goes on serving. */
export function predictPoolStall(ceph: CephMap, pool: CephPool, node: string): PoolStall | undefined {
  const osds = osdsUnder(ceph, pool);
  const mayHoldPoolData = osds === undefined || osds.some((osd) => osd.host === node && holdsData(osd));
  if (!mayHoldPoolData) return undefined;
  const { name, minSize = 1 } = pool;
  const copiesOnceRestored = copiesLeft(ceph, pool, node);
  if (copiesOnceRestored === undefined) return { isCertain: false, why: `the copies of Ceph pool ${name} can't be counted` };
  const copiesOfDegradedPgs = degradedCopiesLeft(ceph, pool, node);
  const fewest = Math.min(copiesOnceRestored, ...copiesOfDegradedPgs);
  if (fewest < minSize) {
    const pieces = pool.type === 'erasure' ? counted(fewest, 'chunk') : counted(fewest, 'copy', 'copies');
    return { isCertain: osds !== undefined, why: `Ceph pool ${name} would have ${pieces} left, with min_size ${minSize}` };
  }
  // Say that losing pve1 leaves 2 copies, with min_size 2. A PG whose copy on pve2 Ceph is still restoring would have just 1.
  // If an OSD of pve1's own failure domain is down, though, the missing copy is taken to be the one that would be lost anyway.
  const nodeDomains = byDomain(ceph, pool, osds ?? []).filter((domain) => domain.some(({ host }) => host === node));
  const areOwnOsdsUp = !nodeDomains.flat().some(isDownButIn);
  const hasNoCopyToSpare = copiesOnceRestored === minSize;
  const isRestoring = hasNoCopyToSpare && areOwnOsdsUp && mayHaveState(ceph, pool, 'degraded');
  return isRestoring ? { isCertain: false, why: 'Ceph is still restoring copies' } : undefined;
}

/**
 * Counts the copies that the worst PG would have left without the node, once Ceph has restored all that it can. With `size` 3 on
 * three hosts that is 2, or 1 if an OSD of another host is down but still in. Returns undefined if it can't be told.
 */
function copiesLeft(ceph: CephMap, pool: CephPool, node: string): number | undefined {
  const { size } = pool;
  const osds = osdsUnder(ceph, pool);
  const isUndersized = mayHaveState(ceph, pool, 'undersized');
  if (size === undefined) return undefined;
  // The OSDs weren't read. If no PG is short of copies (*undersized*), the node is taken to hold one of each.
  if (osds === undefined) return isUndersized ? undefined : size - 1;
  const osdsInUse = osds.filter((osd) => osd.in !== false || holdsData(osd));
  const lostOsds = osdsInUse.filter((osd) => osd.host === node || isDownButIn(osd));
  const domainCount = byDomain(ceph, pool, osdsInUse).length;
  // If there are more copies than domains and none is missing, a custom rule puts several in each.
  const perDomain = isUndersized ? 1 : Math.ceil(size / domainCount);
  const placedCopies = Math.min(size, domainCount * perDomain);
  const lostCopies = byDomain(ceph, pool, lostOsds).length * perDomain;
  return Math.max(0, placedCopies - lostCopies);
}

/**
 * Returns the copies left of each degraded placement group (PG) that the node serves. Ceph names the OSDs that serve each
 * degraded PG now, as in `acting [1,0]`. A missing chunk is `NONE` or a number of no OSD.
 */
function degradedCopiesLeft(ceph: CephMap, pool: CephPool, node: string): readonly number[] {
  const lines = degradedParts(ceph)?.parts.find(({ name }) => name === pool.name)?.lines ?? [];
  return lines.flatMap((line) => {
    const ids = /acting \[(.*?)\]/.exec(line)?.[1]?.split(',') ?? [];
    const acting = (ceph.osds ?? []).filter(({ id }) => ids.includes(String(id)));
    const remainingOsds = acting.filter(({ host }) => host !== node);
    return remainingOsds.length < acting.length ? [remainingOsds.length] : [];
  });
}

/** Splits the details of Ceph's PG_DEGRADED check by pool. */
function degradedParts({ status, pools }: CephMap) {
  const check = status.checks.find(({ check }) => check === 'PG_DEGRADED');
  return check && affectedCephParts(check, pools);
}

/** An OSD that is down, and whose data Ceph hasn't begun to copy elsewhere. */
function isDownButIn(osd: CephOsd): boolean {
  return osd.in !== false && osd.up === false;
}

/**
 * Whether some PG is in this state, and may belong to this pool. It can't if Ceph names all degraded pools, and this one isn't
 * among them.
 */
function mayHaveState(ceph: CephMap, pool: CephPool, state: string): boolean {
  if (!ceph.status.groupStates.some((group) => group.state.includes(state))) return false;
  const degraded = degradedParts(ceph);
  const mayOmitPools = degraded?.isCut === true;
  const namesAllDegradedPools = degraded !== undefined && !mayOmitPools && degraded.parts.length > 0;
  return namesAllDegradedPools ? degraded.parts.some(({ name }) => name === pool.name) : true;
}
