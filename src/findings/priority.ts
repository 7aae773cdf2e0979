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
import { bySeverity, STAKES, type Stake } from './severity.ts';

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

/** A guest runs from its replica. This must be read before the advice to bring its node back, which overwrites the newer data. */
const RUNS_FROM_REPLICA_PRIORITY = -1;

/** Without quorum every guest is at stake, and nothing else can be repaired. */
const NO_QUORUM_PRIORITY = 0;

/** Outages rank from here by their reach: after all data at stake (up to 191), and before any copy (from 200). */
const OUTAGE_PRIORITY = 192;

/**
 * In an answer about one guest, a missing safeguard that it shares with others ranks after all of its own faults: the cluster has
 * no backup job, say, or the jobs' storage is full.
 */
export const SHARED_RISK_PRIORITY = 100 * (STAKES.length + 1);

/** Compares checks by the worst that they can find. */
export function byWorstFinding(a: CheckInfo, b: CheckInfo): number {
  return bySeverity(a, b) || STAKES.indexOf(a.stake) - STAKES.indexOf(b.stake);
}

/** Returns a function that gives each finding its priority, judging a guest by all of its findings in `all`. Lowest comes first. */
export function prioritiesAmong(
  all: readonly CheckFinding[],
  stoppedGuests: ReadonlySet<number>,
): (result: CheckFinding) => number {
  const brokenSafeguards = findBrokenSafeguards(all);
  const outages = findOutages(all);

  function ordinaryPriority(result: CheckFinding): number {
    const reach = reachOf(result, brokenSafeguards, stoppedGuests);
    const stake = stakeToRankBy(result, reach, { isAnyGuestDown: outages.size > 0 });
    // The units stay free, because `runChecks` uses them to put a cause before its effects.
    const byStake = 100 * (STAKES.indexOf(stake) + 1) + 10 * reach;
    if (!outages.has(result)) return byStake;
    // An outage that already ranks as data at stake keeps that place. `idle` is capped, so that it stays below 200.
    const asOutage = OUTAGE_PRIORITY + Math.min(reach, REACH.guest);
    return Math.min(byStake, asOutage);
  }

  return (result) => {
    const { check, finding, severity } = result;
    if (check.id === CHECK.guestRunsFromReplica) return RUNS_FROM_REPLICA_PRIORITY;
    const isClusterEmergency = check.area === 'cluster' && severity === 'critical' && stakeOf(result) !== 'other';
    if (isClusterEmergency) return NO_QUORUM_PRIORITY;
    // A check of the whole cluster was run for VM 101 alone, and reports a problem that 101 shares with the other guests.
    const isGuestsShare = check.runsForOneGuest && vmidsOf(finding.on).length > 0;
    return isGuestsShare ? SHARED_RISK_PRIORITY : ordinaryPriority(result);
  };
}

function stakeOf({ finding, check }: CheckFinding): Stake {
  return finding.stake ?? check.stake;
}

function stakeToRankBy(result: CheckFinding, reach: number, { isAnyGuestDown }: { readonly isAnyGuestDown: boolean }): Stake {
  const stake = stakeOf(result);
  // During an outage, a critical finding that only puts data at risk, such as a worn disk, ranks no higher than a missing copy.
  if (isAnyGuestDown && result.severity === 'critical' && isOnlyRisk(result)) return stake === 'data' ? 'copy' : stake;
  // A missing copy ranks like lost data if the guest has lost both its backup and another safeguard.
  return stake === 'copy' && reach === REACH.unprotected ? 'data' : stake;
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
  const runningGuests = vmids.filter((vmid) => !stoppedGuests.has(vmid));
  if (runningGuests.length === 0) return REACH.idle;
  // If this finding breaks a safeguard, look for those of its guests that have lost another one too.
  const brokenAreasPerGuest = breaksSafeguard(result) ? runningGuests.flatMap((vmid) => brokenSafeguards.get(vmid) ?? []) : [];
  const withSeveralBroken = brokenAreasPerGuest.filter((areas) => areas.size > 1);
  if (withSeveralBroken.some((areas) => areas.has('backups'))) return REACH.unprotected;
  if (runningGuests.length > 1) return REACH.shared;
  return withSeveralBroken.length > 0 ? REACH.weakened : REACH.guest;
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

function breaksSafeguard({ check, severity }: CheckFinding): boolean {
  return severity !== 'info' && SAFEGUARDS.has(check.area);
}
