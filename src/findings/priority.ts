/**
 * Orders findings of equal severity by giving each a number, of which the lowest comes first. The hundreds rank its *stake*,
 * which is what would be lost: data, a copy of it, a service, redundancy, or something else. The tens rank its *reach*, which is
 * how much it affects. Among critical findings:
 *
 *     0     the cluster has no quorum     an exception that goes before all stakes
 *     120   a node's disk is failing      data (100) that several guests share (20)
 *     196   a VM has crashed              an *outage*, which ranks between lost data and a missing copy
 *     240   a guest has no backup         a copy (200) of one guest (40)
 *
 * A guest's *safeguards* are its backups, its replication and HA.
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
    // A guest runs from its replica. This must be read before the advice to bring its node back, which overwrites the newer data.
    if (result.check.id === CHECK.guestRunsFromReplica) return -1;
    // Without quorum every guest is at stake, and nothing else can be repaired.
    if (result.check.area === 'cluster' && stake !== 'other' && result.severity === 'critical') return 0;
    // A check of the whole cluster reports one guest's part of the problem.
    if (result.check.runsForOneGuest && vmidsOf(result.finding.on).length > 0) return SHARED_RISK_PRIORITY;
    const reach = reachOf(result, brokenSafeguards, stoppedGuests);
    // During an outage, a critical finding that only puts data at risk, such as a worn disk, ranks like a missing copy.
    const yieldsToOutage = outages.size > 0 && result.severity === 'critical' && isOnlyRisk(result);
    const rankedStake = yieldsToOutage ? atMostCopy(stake) : effectiveStake(stake, reach);
    // The units stay free, because `runChecks` uses them to put a cause before its effects.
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
  // A pool that takes no writes stops guests, because Ceph's pools and thin pools exist to hold their disks. A storage may hold
  // only backups.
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

/** Ranks a missing copy like lost data if the guest has lost both its backup and another safeguard. */
function effectiveStake(stake: Stake, reach: number): Stake {
  return stake === 'copy' && reach === REACH.unprotected ? 'data' : stake;
}
