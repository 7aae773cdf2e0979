/** Compares two health checks. What one of them couldn't see is never new, and never resolved. */

import { requirementText } from '../api/requirement.ts';
import { DAY } from '../time/durations.ts';
import type { CheckInfo } from './check.ts';
import { had } from './compare-privileges.ts';
import { compareSight, hasLostSight, type SightChange, sightOf } from './compare-sight.ts';
import { type KeyOf, type Maker, pairFindings } from './pair-findings.ts';
import type { CarriedFinding, FreshFinding, KnownEntry, KnownFinding, Run } from './run-record.ts';
import { rankOf, type Severity } from './severity.ts';

/**
 * - `first_seen`: the earlier run couldn't have found it, so it may be old
 * - `regraded`, `no_longer_reported`: like `worse` and `resolved`, but another release made the earlier run and may have judged
 *   the same facts differently
 * - `unchecked`: it can't be checked now, and may still apply
 */
export const CHANGE_KINDS = [
  'new',
  'worse',
  'first_seen',
  'regraded',
  'accepted',
  'resolved',
  'no_longer_reported',
  'better',
  'unchecked',
] as const;
export type ChangeKind = (typeof CHANGE_KINDS)[number];

/** The changes that tell of an open finding for the first time at its severity. */
export const BAD_NEWS: readonly ChangeKind[] = ['new', 'worse', 'first_seen', 'regraded'];

export interface FindingChange {
  readonly kind: ChangeKind;
  readonly finding: FreshFinding;
  /** The earlier severity, if it was another. */
  readonly was?: Severity | undefined;
}

export interface Comparison extends SightChange {
  readonly since: number;
  readonly isSameRelease: boolean;
  readonly changes: readonly FindingChange[];
  /** New entries that accept no finding today. They will silence one without a word. */
  readonly idleEntries: readonly KnownEntry[];
  /** The open critical findings that aren't news, and how long ago each was last announced, in seconds. */
  readonly untold: ReadonlyMap<FreshFinding, number>;
  /** For the next comparison, so that a finding isn't new when it comes back into sight. */
  readonly carried: readonly CarriedFinding[];
}

/** How long a finding that can't be checked is remembered, in seconds. */
const CARRIED_FOR = 30 * DAY;
/** Keeps a report small enough to be read again. The most severe findings are remembered. */
const MAX_CARRIED = 10_000;

/** What a comparison must know besides the two runs. */
export interface ComparisonContext {
  readonly checks: readonly CheckInfo[];
  /** Finds the node that a finding's object is on now. */
  nodeOf(finding: KnownFinding): string | undefined;
}

export function compareFindings(before: Run, now: Run, { checks, nodeOf }: ComparisonContext): Comparison {
  const checkById = new Map(checks.map((check) => [check.id, check]));
  const isSameRelease = before.release === now.release;
  const denied = (now.denied ?? []).map(requirementText);
  const neverHeld = (now.denied ?? []).filter((needs) => !had(before, needs)).map(requirementText);
  const [then, today] = [sightOf(before, neverHeld), sightOf(now)];
  const earlier = [
    ...before.findings.map((finding) => ({ ...finding, seenAt: before.asOf, despite: then.limitsOf(finding) })),
    ...before.carried,
  ];
  const keyOf: KeyOf = (check, name, fault = '') => `${checkById.get(check)?.forecasts ?? check}\n${name}\n${fault}`;
  const { kept, appeared, unshown, gone } = pairFindings(earlier, now.findings, makerOf(before, now), keyOf);
  const newEntries = entriesAdded(before, now);
  const newKeys = new Set(newEntries.map(({ key }) => key));
  const isByNewEntry = ({ acceptedBy = '' }: FreshFinding): boolean => newKeys.has(acceptedBy);
  const applied = new Set(before.entries?.flatMap(({ key, isSuspended }) => (isSuspended === true ? [] : key)));
  const stillOpen = new Set(now.findings.flatMap(({ check, on, accepted }) => (accepted === true ? [] : `${check} ${on}`)));
  // The API leaves out what a token can't see without saying so.
  const lacksMore = ({ despite }: CarriedFinding): boolean => denied.some((privilege) => !despite.includes(privilege));
  const isOutOfSight = (old: CarriedFinding): boolean => lacksMore(old) || !today.wouldFind(old, nodeOf(old));

  function kindOfAppeared(finding: FreshFinding): ChangeKind | undefined {
    if (finding.accepted === true) return isByNewEntry(finding) ? 'accepted' : undefined;
    return then.missed(finding.check, nodeOf(finding)) ? 'first_seen' : 'new';
  }

  function kindOfKept(old: CarriedFinding, finding: FreshFinding): ChangeKind | undefined {
    const isBetter = isWorse(old, finding) && isSameRelease && !isOutOfSight(old);
    if (finding.accepted === true) return kindOfAccepted(old, finding, isBetter);
    if (isWorse(finding, old)) return isSameRelease ? 'worse' : 'regraded';
    if (old.accepted === true) return 'new';
    return isBetter ? 'better' : undefined;
  }

  function kindOfAccepted(old: CarriedFinding, finding: FreshFinding, isBetter: boolean): ChangeKind | undefined {
    const wasOpen = old.accepted !== true;
    if (isByNewEntry(finding)) return wasOpen || isWorse(finding, old) ? 'accepted' : undefined;
    if (!wasOpen) return undefined;
    // A milder finding may just have fallen back to the severity at which it was accepted.
    if (isWorse(old, finding)) return isBetter ? 'better' : undefined;
    const wasTagged = finding.isByTag === true && applied.has(finding.acceptedBy ?? '');
    return wasTagged || before.entries === undefined ? 'accepted' : undefined;
  }

  function kindOfGone(old: CarriedFinding): ChangeKind | undefined {
    if (old.accepted === true) return undefined;
    if (isOutOfSight(old)) return 'unchecked';
    const resolves = checkById.get(old.check)?.resolves;
    if (resolves === 'silently') return undefined;
    if (resolves === 'with its last fault' && stillOpen.has(`${old.check} ${old.on}`)) return undefined;
    return isSameRelease ? 'resolved' : 'no_longer_reported';
  }

  const changes = [
    ...appeared.flatMap((finding) => changeOf(kindOfAppeared(finding), finding)),
    ...unshown.flatMap((finding) => changeOf(finding.accepted === true ? undefined : 'first_seen', finding)),
    ...kept.flatMap(([old, finding]) => changeOf(kindOfKept(old, finding), finding, old.severity)),
    ...gone.flatMap((old) => changeOf(kindOfGone(old), old)),
  ];
  // A finding that seems milder may only have lost some of its evidence.
  const milder = kept.flatMap(([old, finding]) => (finding.accepted !== true && isWorse(old, finding) ? [old] : []));
  const carried = [...gone, ...milder].filter((old) => isSameRelease && isOutOfSight(old) && now.asOf - old.seenAt < CARRIED_FOR);
  const stillCritical = kept.filter((pair) => pair.every(isOpenCritical));
  const usedKeys = new Set(now.findings.map(({ acceptedBy }) => acceptedBy));
  return {
    since: before.asOf,
    isSameRelease,
    changes: changes.sort((a, b) => rankOf(a.finding.severity) - rankOf(b.finding.severity)),
    idleEntries: newEntries.filter(({ key }) => !usedKeys.has(key)),
    ...compareSight(before, now, isSameRelease),
    untold: new Map(stillCritical.map(([{ untoldFor = 0, seenAt }, finding]) => [finding, untoldFor + now.asOf - seenAt])),
    carried: carried.sort((a, b) => rankOf(a.severity) - rankOf(b.severity)).slice(0, MAX_CARRIED),
  };
}

function makerOf(before: Run, now: Run): Maker {
  if (before.release === now.release) return 'same';
  return before.release === undefined ? 'unrecorded' : 'other';
}

function entriesAdded({ entries: old }: Run, { entries = [] }: Run): readonly KnownEntry[] {
  if (old === undefined) return [];
  const keys = new Set(old.map(({ key }) => key));
  return entries.filter(({ key }) => !keys.has(key));
}

function changeOf(kind: ChangeKind | undefined, finding: FreshFinding, was?: Severity): readonly FindingChange[] {
  return kind === undefined ? [] : [{ kind, finding, was: was === finding.severity ? undefined : was }];
}

function isWorse(finding: KnownFinding, than: KnownFinding): boolean {
  return rankOf(finding.severity) < rankOf(than.severity);
}

function isOpenCritical({ severity, accepted }: KnownFinding): boolean {
  return severity === 'critical' && accepted !== true;
}

/** Whether somebody should hear of it. Info findings come and go, so they are listed only beside something else. */
export function hasChanged(comparison: Comparison): boolean {
  if (hasLostSight(comparison) || comparison.seenAgain.length > 0 || comparison.idleEntries.length > 0) return true;
  return comparison.changes.some(({ kind, finding, was }) => {
    if (kind === 'accepted') return true;
    // That it can't be checked was a change when sight was lost.
    if (kind === 'unchecked') return false;
    return finding.severity !== 'info' || was !== undefined;
  });
}

/** Whether there is a new or worse alarm, or less can be seen. After an upgrade, a warning counts only if it is certainly new. */
export function hasWorsened(comparison: Comparison): boolean {
  if (hasLostSight(comparison)) return true;
  return comparison.changes.some(({ kind, finding: { severity } }) => {
    if (!BAD_NEWS.includes(kind) || severity === 'info') return false;
    return severity === 'critical' || kind === 'new' || comparison.isSameRelease;
  });
}
