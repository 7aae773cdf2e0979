/**
 * Works out from Ceph's health checks whether a storage's I/O has stopped. Proxmox VE doesn't show that: it calls the
 * storage active as long as the monitors answer. Findings, placement and the guard against hanging requests all use this
 * file.
 *
 * A PG is a placement group: a slice of a pool, which serves I/O only while it is active.
 */

import { sum } from 'd3-array';
import { type CephMap, type CephPlace, isOnPool, mayBeSame } from './ceph-map.ts';
import { affectedCephParts, storageMayDependOn } from './check-parts.ts';
import type { CephCheck } from './parse-ceph.ts';

/** A reason why writes to a storage, and perhaps reads, have stopped. */
export interface Stoppage {
  /** For example, `Ceph pool archive has reached its quota`. */
  readonly why: string;
  /** False if Ceph doesn't say whether this storage is among those affected. */
  readonly isCertain: boolean;
  readonly stopsReads: boolean;
  /** True if some of the storage's data can still be written. */
  readonly isPartial?: boolean;
}

export const NO_QUORUM: Stoppage = { why: "Ceph's monitors don't answer", isCertain: true, stopsReads: true };
const INACTIVE_SOMEWHERE: Stoppage = {
  why: 'Ceph has inactive PGs, which may be in its pool',
  isCertain: false,
  stopsReads: true,
};

/**
 * Returns a storage's stoppages, the certain ones first. A muted check stops I/O just the same.
 *
 * @param place the pools or the file system in which the storage keeps its data
 * @param checks limits the result to these checks; by default, the whole status is considered
 */
export function stoppagesOf(map: CephMap, place: CephPlace, checks?: readonly CephCheck[]): readonly Stoppage[] {
  const stoppages = (checks ?? map.status.checks).flatMap((check) => JUDGES.get(check.check)?.(check, place, map) ?? []);
  if (checks === undefined && hasUnreportedInactive(map)) stoppages.push(INACTIVE_SOMEWHERE);
  return [...stoppages.filter(({ isCertain }) => isCertain), ...stoppages.filter(({ isCertain }) => !isCertain)];
}

type Judge = (check: CephCheck, place: CephPlace, map: CephMap) => readonly Stoppage[];

/** The checks that can stop I/O, by their code. */
const JUDGES: ReadonlyMap<string, Judge> = new Map([
  ['OSDMAP_FLAGS', judgePauseFlags],
  ['POOL_FULL', judgeFullPools],
  ['PG_AVAILABILITY', judgeInactivePgs],
  ['MDS_ALL_DOWN', fileSystemJudge({ why: 'CephFS has no active metadata server', isCertain: true, stopsReads: true })],
  ['FS_DEGRADED', fileSystemJudge({ why: 'CephFS is degraded', isCertain: false, stopsReads: true })],
  ['MDS_LAGGY', fileSystemJudge({ why: "a metadata server of CephFS doesn't respond", isCertain: false, stopsReads: true })],
  ['MDS_READ_ONLY', fileSystemJudge({ why: 'CephFS has a read-only metadata server', isCertain: false, stopsReads: false })],
]);

function judgePauseFlags({ summary }: CephCheck): readonly Stoppage[] {
  if (!/\bpause(?:rd|wr)\b/.test(summary)) return [];
  return [{ why: 'Ceph is paused', isCertain: true, stopsReads: summary.includes('pauserd') }];
}

/**
 * Counts only the pools that the check calls full. It can also list one that is only close to its quota, as `pool 'a' has 9
 * GiB (max 10 GiB)`.
 */
function judgeFullPools(check: CephCheck, place: CephPlace, map: CephMap): readonly Stoppage[] {
  const { parts: namedPools } = affectedCephParts(check, map.pools);
  if (namedPools.length === 0)
    return [{ why: 'a pool of Ceph is full, which may be its own', isCertain: false, stopsReads: false }];
  const fullPools = namedPools.filter(
    (part) => storageMayDependOn(map, place, part) && part.lines.some((line) => line.includes("' is full")),
  );
  return fullPools.map(({ name, lines }) => ({
    why: `Ceph pool ${name} ${/\(.*quota/.test(lines.join()) ? 'has reached its quota' : 'is full'}`,
    isCertain: place.kind === 'rbd' || arePoolsKnown(map, place),
    stopsReads: false,
  }));
}

/**
 * Whether PGs are inactive although no health check says so yet, which can take a minute. `peering` is ignored, because it
 * passes by itself.
 */
function hasUnreportedInactive({ status }: CephMap): boolean {
  if (status.checks.some(({ check }) => check === 'PG_AVAILABILITY')) return false;
  return status.groupStates.some(({ state }) => /\b(?:peered|down|incomplete)\b/.test(state));
}

function judgeInactivePgs(check: CephCheck, place: CephPlace, map: CephMap): readonly Stoppage[] {
  const inactiveStates = map.status.groupStates.filter(({ state }) => !/^active\b/.test(state));
  const inactivePgs = sum(inactiveStates, (state) => state.count);
  const totalPgs = map.status.groups;
  if (inactivePgs === totalPgs) return [{ why: 'Ceph has no active PG', isCertain: true, stopsReads: true }];
  if (!arePoolsKnown(map, place)) return [INACTIVE_SOMEWHERE];

  // The check has a line for each inactive PG, which shows its pool.
  const { parts: namedPools, isCut } = affectedCephParts(check, map.pools);
  const affectedPool = namedPools.find((part) => storageMayDependOn(map, place, part));
  if (affectedPool !== undefined) {
    const pgsInPool = map.pools?.find(({ name }) => name === affectedPool.name)?.groups;
    const isPartial = affectedPool.lines.length !== pgsInPool;
    return [{ why: `Ceph pool ${affectedPool.name} has inactive PGs`, isCertain: true, stopsReads: true, isPartial }];
  }
  // The storage's pools aren't named, which clears it only if the list is complete.
  const listsEveryInactivePg = !isCut && namedPools.length > 0 && check.details.length >= inactivePgs;
  return listsEveryInactivePg ? [] : [INACTIVE_SOMEWHERE];
}

/** Returns a judge that applies the stoppage to a CephFS storage, unless the check names only other file systems. */
function fileSystemJudge(stoppage: Stoppage): Judge {
  return (check, place, map) => {
    if (place.kind !== 'cephfs') return [];
    const namedFileSystems = affectedCephParts(check).parts.filter(({ kind }) => kind === 'fs');
    if (namedFileSystems.length > 0 && !namedFileSystems.some((part) => storageMayDependOn(map, place, part))) return [];
    const isFileSystemKnown = place.fileSystem !== undefined || arePoolsKnown(map, place);
    return [{ ...stoppage, isCertain: stoppage.isCertain && isFileSystemKnown }];
  };
}

/** Whether a storage's pools are known. A CephFS storage that names no file system can be on any of several. */
function arePoolsKnown({ pools = [] }: CephMap, place: CephPlace): boolean {
  const storagePools = pools.filter((pool) => isOnPool(place, pool));
  const [firstPool] = storagePools;
  if (firstPool === undefined) return false;
  if (place.kind === 'rbd') return true;
  return storagePools.every(({ fileSystem }) => mayBeSame(fileSystem, firstPool.fileSystem));
}
