/**
 * Predicts whether Ceph goes on serving without a node, or *stalls*, so that the guests on its storages hang. It stalls if:
 * - no majority of the monitors is left: `1 of 3 Ceph monitors would be left, with mon.hv2 down`
 * - a pool has too few copies left: `Ceph pool vmpool would have 1 copy left, with min_size 2`
 * - CephFS loses its metadata server: `CephFS has no standby metadata server`
 *
 * A pool's data is divided into placement groups (PGs). It keeps `size` copies of each on OSDs (disks) in different *failure
 * domains*, and stalls below `minSize`. Where a pool's rule wasn't read, its domains are taken to be hosts. An OSD is `up` while
 * it runs, and `in` while Ceph assigns data to it.
 */

import { counted } from '../../answer/units.ts';
import { byDomain, type CephMap, cephPlaceOf, holdsData, osdsUnder } from '../../pve/ceph-map/ceph-map.ts';
import { affectedCephParts } from '../../pve/ceph-map/check-parts.ts';
import type { CephOsd, CephPool } from '../../pve/ceph-map/parse-ceph.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';
import { unique } from '../../util/collections/unique.ts';
import { type Stoppages, storagesOnOwnCeph, storagesOnPools, withOwnMonitors } from '../storage/ceph-storages.ts';

type CephStorage = Pick<StorageDefinition, 'storage'> & Partial<StorageDefinition>;

/** Ceph would stop serving I/O on these storages, or might. */
export interface CephStall {
  readonly isCertain: boolean;
  readonly why: string;
  readonly storages: readonly string[];
}

/**
 * Returns what would stall if the node were lost; undefined if Ceph isn't used, or keeps working.
 *
 * @param ceph `absent` if the cluster doesn't use Ceph, and undefined if it couldn't be read
 * @param stoppages why storages have stopped already. If Ceph couldn't be read, the first is given as the reason
 */
export function predictCephStall(
  ceph: CephMap | 'absent' | undefined,
  allStorages: readonly CephStorage[],
  node: string,
  stoppages: Stoppages = new Map(),
): CephStall | undefined {
  if (ceph === 'absent') return undefined;
  const definitions = allStorages.map(withAssumedPool);
  // Storages on an external Ceph are left out. One that names this cluster's monitors only seems external, and is kept.
  const cephStorages = storagesOnOwnCeph(
    ceph === undefined ? definitions : definitions.map((definition) => withOwnMonitors(definition, ceph.status)),
  );
  if (cephStorages.length === 0) return undefined;
  const storages = namesOf(cephStorages);
  if (ceph === undefined)
    return { isCertain: false, why: [...stoppages.values()][0]?.why ?? "Ceph's state wasn't read", storages };
  const monitorLoss = whyMonitorsLoseQuorum(ceph, node);
  if (monitorLoss !== undefined) return { isCertain: true, why: monitorLoss, storages };

  const poolsAtRisk = mayServeData(ceph, node) ? ceph.pools : [];
  if (poolsAtRisk === undefined) return { isCertain: false, why: "Ceph's pools weren't read", storages };
  const stalls = poolsAtRisk.flatMap((pool) => {
    const poolStorages = storagesOnPools(cephStorages, [pool]);
    const poolStall = poolStorages.length === 0 ? undefined : predictPoolStall(ceph, pool, node);
    return poolStall === undefined ? [] : [{ ...poolStall, storages: poolStorages }];
  });
  const onCephfs = cephStorages.filter(({ ceph: { kind } }) => kind === 'cephfs');
  if (onCephfs.length > 0 && losesMetadataServer(ceph, node))
    stalls.push({ isCertain: true, why: 'CephFS has no standby metadata server', storages: namesOf(onCephfs) });
  return mergeStalls(stalls);
}

function namesOf(storages: readonly CephStorage[]): readonly string[] {
  return storages.map(({ storage }) => storage);
}

/** Whether the node runs an active metadata server of CephFS, and no standby could take over. */
function losesMetadataServer({ status }: CephMap, node: string): boolean {
  return status.mdsStandby === 0 && status.mdsActive?.includes(node) === true;
}

/** Merges the certain stalls or, if there are none, the possible ones. The first gives the reason. */
function mergeStalls(stalls: readonly CephStall[]): CephStall | undefined {
  const certain = stalls.filter(({ isCertain }) => isCertain);
  const worst = certain.length > 0 ? certain : stalls;
  return worst[0] && { ...worst[0], storages: unique(worst.flatMap(({ storages }) => storages)) };
}

/** Returns undefined if a majority of the monitors is left without the node. */
function whyMonitorsLoseQuorum({ status: { monitors, inQuorum } }: CephMap, node: string): string | undefined {
  const remaining = inQuorum.filter((monitor) => monitor !== node).length;
  if (monitors.length === 0 || remaining * 2 > monitors.length) return undefined;
  const downMonitors = monitors.filter((name) => !inQuorum.includes(name)).map((name) => `mon.${name}`);
  const alreadyDown = downMonitors.length === 0 ? '' : `, with ${downMonitors.join(', ')} down`;
  return `${remaining} of ${counted(monitors.length, 'Ceph monitor')} would be left${alreadyDown}`;
}

/** Whether the node has an OSD with data, or the OSDs weren't read. */
export function mayServeData({ osds }: CephMap, node: string): boolean {
  return osds === undefined || osds.some((osd) => osd.host === node && holdsData(osd));
}

/** The codes of Ceph's own health checks that report damaged data. */
const DAMAGE_CODES = ['PG_DAMAGED', 'OBJECT_UNFOUND', 'OSD_SCRUB_ERRORS'];

/**
 * Returns Ceph's report of copies that are bad or can't be found, even if it is muted: `1 PG active+clean+inconsistent`. Ceph
 * doesn't say which OSDs have the good copies.
 */
export function findCephDamage({ status }: CephMap): string | undefined {
  const group = status.groupStates.find(({ state }) => /inconsistent|unfound|incomplete|down|stale|unknown/.test(state));
  if (group !== undefined) return `${counted(group.count, 'PG')} ${group.state}`;
  return status.checks.find(({ check }) => DAMAGE_CODES.includes(check))?.summary;
}

/** If a storage's definition is hidden, only its type is known, so its pool is assumed to have the storage's name. */
function withAssumedPool(storage: CephStorage): CephStorage {
  const isHidden = storage.enabled === undefined;
  return isHidden ? { ...storage, ceph: cephPlaceOf({ type: storage.plugin, pool: storage.storage }) } : storage;
}

function predictPoolStall(ceph: CephMap, pool: CephPool, node: string): Omit<CephStall, 'storages'> | undefined {
  const osds = osdsUnder(ceph, pool);
  const mayHoldPoolData = osds === undefined || osds.some((osd) => osd.host === node && holdsData(osd));
  if (!mayHoldPoolData) return undefined;
  const { name, minSize = 1 } = pool;
  const copies = copiesLeft(ceph, pool, node);
  if (copies === undefined) return { isCertain: false, why: `the copies of Ceph pool ${name} can't be counted` };
  const fewest = Math.min(copies, ...degradedCopiesLeft(ceph, pool, node));
  if (fewest < minSize) {
    const pieces = pool.type === 'erasure' ? counted(fewest, 'chunk') : counted(fewest, 'copy', 'copies');
    return { isCertain: osds !== undefined, why: `Ceph pool ${name} would have ${pieces} left, with min_size ${minSize}` };
  }
  // Enough copies are left, but there may be none to spare. The pool is then at risk while Ceph restores missing copies, unless
  // an OSD is down in this node's own failure domain: the missing copy is then the one that would be lost anyway.
  const nodeDomains = byDomain(ceph, pool, osds ?? []).filter((domain) => domain.some(({ host }) => host === node));
  const areOwnOsdsUp = !nodeDomains.flat().some(isDownButIn);
  const isRestoring = copies === minSize && areOwnOsdsUp && mayHaveState(ceph, pool, 'degraded');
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
  const { parts: degradedPools, isCut: isListIncomplete } = degradedParts(ceph) ?? { parts: [], isCut: true };
  return isListIncomplete || degradedPools.length === 0 || degradedPools.some(({ name }) => name === pool.name);
}
