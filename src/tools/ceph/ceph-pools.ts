/** What get_ceph_status says about pools, OSDs and daemons, and about the storages and guests on each pool. */

import { greatest } from 'd3-array';
import { counted, formatBytes, wholePercent } from '../../answer/units.ts';
import { attemptReading } from '../../api/attempt.ts';
import { coverageOf, type Reading, withGaps } from '../../api/reading.ts';
import { describeRuleShortage, osdUsage } from '../../health/ceph/ceph-parts.ts';
import { describePoolCopies, poolRisks } from '../../models/placement/ceph-risks.ts';
import { CEPH_FULL_RATIO, freeSpaceInPool, tightestTakeover } from '../../models/storage/ceph-room.ts';
import { hasExternalMonitors, readGuestsForCeph, storagesOnPools } from '../../models/storage/ceph-storages.ts';
import { guestsOnStorages, type StorageMap } from '../../models/storage-map/storage-map.ts';
import type { Call } from '../../pve/api/call.ts';
import type { CephMap } from '../../pve/ceph-map/ceph-map.ts';
import { affectedCephParts } from '../../pve/ceph-map/check-parts.ts';
import type { CephOsd, CephPool } from '../../pve/ceph-map/parse-ceph.ts';
import { stoppagesOf } from '../../pve/ceph-map/stoppages.ts';
import { type Inventory, isOnline } from '../../pve/inventory/inventory.ts';
import { guestCoverage } from '../../pve/inventory/inventory-gaps.ts';
import { readStorageDefinitions } from '../../pve/storage/read-storage.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import type { DeadDaemon } from './ceph-lines.ts';

/** More OSDs than this are counted instead of named. */
const MAX_NAMED_OSDS = 24;
/** From this usage on, a note mentions the fullest OSD, and how full an OSD's failure would leave the others of its node. */
const MIN_USAGE_FOR_NOTE = 0.75;

interface PoolUsers extends Pick<StorageMap, 'definitions' | 'configs'> {
  /** True if no storage or guest is hidden or unread. */
  readonly isComplete: boolean;
}

/**
 * Finds the storages and guests that use the pools. Reads the guests' configurations only if a pool with a storage has a
 * problem.
 */
export function readPoolUsers(call: Call, inventory: Inventory, map: CephMap): Promise<Reading<PoolUsers | undefined>> {
  return attemptReading(async () => {
    const { data: definitions, ...definitionGaps } = await readStorageDefinitions(call);
    const withProblems = (map.pools ?? []).filter((pool) => poolProblems(map, pool).length > 0);
    const seesAll = coverageOf(definitionGaps) === 'complete' && !hasExternalMonitors(definitions);
    if (storagesOnPools(definitions, withProblems).length === 0)
      return withGaps({ definitions, configs: [], isComplete: seesAll }, definitionGaps);
    const [{ data: configs, ...gaps }, guestGaps] = await Promise.all([readGuestsForCeph(call, inventory), guestCoverage(call)]);
    const isComplete = seesAll && coverageOf(guestGaps) === 'complete' && coverageOf(gaps) === 'complete';
    return withGaps({ definitions, configs, isComplete }, definitionGaps, gaps, guestGaps);
  });
}

/** Lists what Ceph's health checks say about a pool, what its placement rule lacks, and its risky settings. */
function poolProblems(map: CephMap, pool: CephPool): readonly string[] {
  const reported = map.status.checks.flatMap((check) => {
    const { parts } = affectedCephParts(check, map.pools);
    const detailLine = parts.find(({ kind, name }) => kind === 'pool' && name === pool.name)?.lines[0];
    if (detailLine === undefined) return [];
    // A line about a single placement group (PG) is replaced by the check's code, such as `PG_DEGRADED`.
    return detailLine.startsWith('pg ') ? check.check : detailLine.replace(`pool '${pool.name}' is `, '');
  });
  const hasPgProblem = reported.some((problem) => problem.startsWith('PG_'));
  const ruleShortage = hasPgProblem ? describeRuleShortage(map, pool) : undefined;
  return [...reported, ...(ruleShortage === undefined ? [] : [ruleShortage]), ...poolRisks([pool]).map(({ text }) => text)];
}

export function poolRows(map: CephMap, users: PoolUsers | undefined) {
  return map.pools?.map((pool) => {
    const problems = poolProblems(map, pool);
    // Ask whether I/O would stop for a storage that lies wholly on this pool.
    const isStopped = stoppagesOf(map, { kind: 'rbd', pool: pool.name, dataPool: pool.name }).some(({ isCertain }) => isCertain);
    const storages = storagesOnPools(users?.definitions ?? [], [pool]);
    const vmids = users === undefined ? [] : guestsOnStorages(users, storages).map(({ guest }) => guest.vmid);
    const noGuestsText = users?.isComplete === true ? 'none' : undefined;
    return {
      ...pool,
      pool: pool.name,
      full: pool.usedShare,
      copies: copiesText(pool),
      pgs: pool.groups,
      pgs_optimal: pool.wantedGroups === pool.groups ? undefined : pool.wantedGroups,
      application: pool.applications,
      problem: problems.join('; ') || undefined,
      free: isStopped ? 0 : freeSpaceInPool(map, pool, CEPH_FULL_RATIO)?.bytes,
      storages: nonEmpty(storages),
      guests: problems.length === 0 ? undefined : vmids.join(', ') || noGuestsText,
    };
  });
}

function copiesText(pool: CephPool): string | undefined {
  if (pool.size === undefined) return undefined;
  return `${pool.type === 'erasure' ? describePoolCopies(pool) : pool.size}, min ${pool.minSize ?? '?'}`;
}

export function osdsByNode(map: CephMap | undefined): readonly string[] | undefined {
  const byHost = [...groupBy(map?.osds ?? [], ({ host = 'no node' }) => host)];
  const isLarge = (map?.osds?.length ?? 0) > MAX_NAMED_OSDS;
  return nonEmpty(
    byHost.map(([host, osds]) => {
      const downCount = osds.filter(({ up }) => up === false).length;
      if (isLarge) return `${host}: ${counted(osds.length, 'OSD')}${downCount === 0 ? '' : ` (${downCount} DOWN)`}`;
      return `${host}: ${osds.map((osd) => `osd.${osd.id}${stateSuffix(osd)}`).join(' ')}`;
    }),
  );
}

function stateSuffix(osd: CephOsd): string {
  if (osd.up === false) return ' (DOWN)';
  return osd.in === false ? ' (OUT)' : '';
}

/** Returns the daemons that are down although their node is online. Monitors are usually named after their nodes. */
export function deadDaemons({ status, osds = [] }: CephMap, { nodes }: Inventory): readonly DeadDaemon[] {
  const monitors = status.monitors.filter((name) => !status.inQuorum.includes(name));
  const areAllMdsDown = status.checks.some(({ check }) => check === 'MDS_ALL_DOWN');
  return [
    ...monitors.map((name) => ({ kind: 'mon', name, node: name })),
    ...osds.filter(({ up }) => up === false).map(({ id, host = '' }) => ({ kind: 'osd', name: String(id), node: host })),
    // Ceph no longer knows where dead managers and metadata servers ran. They usually run beside the monitors.
    ...(status.managerAvailable === false ? status.monitors.map((name) => ({ kind: 'mgr', name, node: name })) : []),
    ...(areAllMdsDown ? status.monitors.map((name) => ({ kind: 'mds', name, node: name })) : []),
  ].filter(({ node }) => isOnline(nodes, node));
}

export function roomNotes(map: CephMap | undefined): readonly string[] {
  if (map === undefined) return [];
  const notes: string[] = [];
  const fullest = greatest(map.osds ?? [], ({ usedShare }) => usedShare ?? 0);
  if (fullest !== undefined && (fullest.usedShare ?? 0) >= MIN_USAGE_FOR_NOTE) {
    const roomLeft = formatBytes(Math.max(0, CEPH_FULL_RATIO * (fullest.size ?? 0) - (fullest.used ?? 0)));
    notes.push(
      `The fullest OSD counts: osd.${fullest.id} is ${osdUsage(map, String(fullest.id))}. By default, its pools stop taking writes at ${wholePercent(CEPH_FULL_RATIO)}, after ${roomLeft} more on it.`,
    );
  }
  const worstOsdFailure = tightestTakeover(map);
  if (worstOsdFailure !== undefined && worstOsdFailure.share >= MIN_USAGE_FOR_NOTE) {
    const { osd, share } = worstOsdFailure;
    notes.push(
      `If osd.${osd.id} fails, its data can only go to the other OSDs of ${osd.host}, and would take ${wholePercent(share)} of their space with their own.`,
    );
  }
  return notes;
}
