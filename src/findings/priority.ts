/**
 * Orders findings of equal severity: first by their stake, which is what would be lost (data, a copy of it, a service, ...), and
 * then by their reach, which is how much they affect. A guest that is down ranks between lost data and a missing copy.
 */

import { causesAmong } from './causes.ts';
import type { Area, CheckFinding, CheckInfo } from './check.ts';
import { CHECK } from './check-ids.ts';
import { vmidsOf } from './finding.ts';
import { rankOf, STAKES, type Stake } from './severity.ts';

/** The areas that protect a guest against the loss of its data or service. */
const SAFEGUARDS: ReadonlySet<Area> = new Set<Area>(['backups', 'replication', 'ha']);

/** How much a finding affects, most first. It orders findings with the same stake. */
const REACH = {
  /** A guest that has lost its backup and another safeguard. */
  unprotected: 0,
  cluster: 1,
  /** A node, a storage or another object that several guests depend on. */
  shared: 2,
  /** A guest that has lost replication and HA, but still has its backup. */
  weakened: 3,
  guest: 4,
  /** Guests that are off, so nothing new would be lost. */
  idle: 9,
} as const;

/** Outages rank from here by their reach: after all data at stake (up to 191), and before any copy (from 200). */
const OUTAGE_PRIORITY = 192;

/**
 * In an answer about one guest, a missing safeguard that it shares with others ranks after all of its own faults: the cluster has
 * no backup job, say, or the jobs' storage is full.
 */
export const SHARED_RISK_PRIORITY = 100 * (STAKES.length + 1);

/** Compares checks by the worst that they can find. */
export function bySeverity(a: CheckInfo, b: CheckInfo): number {
  return rankOf(a.severity) - rankOf(b.severity) || STAKES.indexOf(a.stake) - STAKES.indexOf(b.stake);
}

/** Returns a function that gives each finding its priority, judging a guest by all of its findings in `all`. Lowest comes first. */
export function prioritiesAmong(
  all: readonly CheckFinding[],
  stoppedGuests: ReadonlySet<number>,
): (result: CheckFinding) => number {
  const brokenSafeguards = findBrokenSafeguards(all);
  const outages = findOutages(all);

  return (result) => {
    const stake = result.finding.stake ?? result.check.stake;
    // The advice for an offline node is to bring it back, which overwrites the newer data. So this must be read first.
    if (result.check.id === CHECK.guestRunsFromReplica) return -1;
    // Without quorum every guest is at stake, and nothing else can be repaired.
    if (result.check.area === 'cluster' && stake !== 'other' && result.severity === 'critical') return 0;
    if (result.check.runsForOneGuest && vmidsOf(result.finding.on).length > 0) return SHARED_RISK_PRIORITY;
    const reach = reachOf(result, brokenSafeguards, stoppedGuests);
    const yieldsToOutage = outages.size > 0 && result.severity === 'critical' && isOnlyRisk(result);
    const rankedStake = yieldsToOutage ? atMostCopy(stake) : effectiveStake(stake, reach);
    // The hundreds rank the stake, and the tens the reach: data at stake on one guest gives 140. `runChecks` uses the units
    // to put a cause before its effects.
    const priority = 100 * (STAKES.indexOf(rankedStake) + 1) + 10 * reach;
    return outages.has(result) ? Math.min(priority, OUTAGE_PRIORITY + Math.min(reach, REACH.guest)) : priority;
  };
}

/** For each VMID, the areas among `SAFEGUARDS` in which that guest has a warning or a critical finding. */
type BrokenSafeguards = ReadonlyMap<number, ReadonlySet<Area>>;

function findBrokenSafeguards(all: readonly CheckFinding[]): BrokenSafeguards {
  const areasByVmid = new Map<number, Set<Area>>();
  for (const { check, finding } of all.filter(breaksSafeguard))
    for (const vmid of vmidsOf(finding.on)) areasByVmid.set(vmid, (areasByVmid.get(vmid) ?? new Set<Area>()).add(check.area));
  return areasByVmid;
}

function reachOf(result: CheckFinding, brokenSafeguards: BrokenSafeguards, stoppedGuests: ReadonlySet<number>): number {
  const vmids = vmidsOf(result.finding.on);
  if (vmids.length === 0) return result.check.about === 'cluster' ? REACH.cluster : REACH.shared;
  const inUse = vmids.filter((vmid) => !stoppedGuests.has(vmid));
  if (inUse.length === 0) return REACH.idle;
  // If this finding breaks a safeguard, look for those of its guests that have lost another one too.
  const lossesByGuest = breaksSafeguard(result) ? inUse.flatMap((vmid) => brokenSafeguards.get(vmid) ?? []) : [];
  const multipleLosses = lossesByGuest.filter((areas) => areas.size > 1);
  if (multipleLosses.some((areas) => areas.has('backups'))) return REACH.unprotected;
  if (inUse.length > 1) return REACH.shared;
  return multipleLosses.length > 0 ? REACH.weakened : REACH.guest;
}

/** Returns the critical findings that a guest is down or hangs, and all their causes. */
function findOutages(all: readonly CheckFinding[]): ReadonlySet<CheckFinding> {
  const outages = new Set(all.filter(stopsGuests));
  const causesOf = causesAmong(all);
  // A set's iterator also visits what is added meanwhile.
  for (const outage of outages) for (const cause of causesOf(outage)) outages.add(cause);
  return outages;
}

function stopsGuests({ check, finding, severity }: CheckFinding): boolean {
  if (severity !== 'critical') return false;
  if (check.meansGuestIsDown || finding.hindersIo) return true;
  // Ceph's pools and thin pools exist to hold guests' disks, whereas a storage may hold only backups.
  const isOfPool = check.area === 'ceph' || (check.area === 'storage' && finding.on.storage === undefined);
  return isOfPool && finding.stopsWrites === 'all';
}

const FUTURE_DISK_FAULTS: readonly string[] = [CHECK.diskWornOut, CHECK.zfsPoolFillingUp];

/** Whether a finding puts data at risk without damaging any yet, as a guest's stale replica does. */
function isOnlyRisk(result: CheckFinding): boolean {
  const { check, finding } = result;
  if (FUTURE_DISK_FAULTS.includes(check.id)) return finding.stopsWrites === undefined;
  return breaksSafeguard(result) && vmidsOf(finding.on).length > 0;
}

function atMostCopy(stake: Stake): Stake {
  return stake === 'data' ? 'copy' : stake;
}

function breaksSafeguard({ check, severity }: CheckFinding): boolean {
  return severity !== 'info' && SAFEGUARDS.has(check.area);
}

/** A missing copy is as bad as lost data if no other copy would do. */
function effectiveStake(stake: Stake, reach: number): Stake {
  return stake === 'copy' && reach === REACH.unprotected ? 'data' : stake;
}
