/** Compares two health checks. What one of them couldn't see is never new, and never resolved. */

import { requirementText } from '../api/requirement.ts';
import { DAY } from '../time/durations.ts';
import type { CheckInfo } from './check.ts';
import { compareVisibility, hadPrivilege, hasLostVisibility, type VisibilityChange, visibilityOf } from './compare-visibility.ts';
import type { CarriedFinding, CurrentFinding, HealthRun, SavedEntry, SavedFinding } from './health-run.ts';
import { type EarlierRelease, type KeyOf, pairFindings } from './pair-findings.ts';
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
  readonly finding: CurrentFinding;
  /** The earlier severity, if it was another. */
  readonly was?: Severity | undefined;
}

export interface Comparison extends VisibilityChange {
  readonly since: number;
  readonly isSameRelease: boolean;
  readonly changes: readonly FindingChange[];
  /** New entries that accept no finding today. They will silence one without a word. */
  readonly idleEntries: readonly SavedEntry[];
  /** The open critical findings that aren't news, and how long ago each was last announced, in seconds. */
  readonly unannounced: ReadonlyMap<CurrentFinding, number>;
  /** For the next comparison, so that a finding isn't new when it can be checked again. */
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
  nodeOf(finding: SavedFinding): string | undefined;
}

export function compareFindings(before: HealthRun, now: HealthRun, { checks, nodeOf }: ComparisonContext): Comparison {
  const checkById = new Map(checks.map((check) => [check.id, check]));
  const isSameRelease = before.release === now.release;
  const denied = (now.denied ?? []).map(requirementText);
  const neverHeld = (now.denied ?? []).filter((needs) => !hadPrivilege(before, needs)).map(requirementText);
  const [then, today] = [visibilityOf(before, neverHeld), visibilityOf(now)];
  const earlier = [
    ...before.findings.map((finding) => ({ ...finding, seenAt: before.asOf, despite: then.limitsOf(finding) })),
    ...before.carried,
  ];
  const keyOf: KeyOf = (check, name, fault = '') => `${checkById.get(check)?.forecasts ?? check}\n${name}\n${fault}`;
  const { kept, appeared, unshown, gone } = pairFindings(earlier, now.findings, earlierReleaseOf(before, now), keyOf);
  const newEntries = entriesAdded(before, now);
  const newKeys = new Set(newEntries.map(({ key }) => key));
  const isByNewEntry = ({ acceptedBy = '' }: CurrentFinding): boolean => newKeys.has(acceptedBy);
  const applied = new Set(before.entries?.flatMap(({ key, isSuspended }) => (isSuspended === true ? [] : key)));
  const stillOpen = new Set(now.findings.flatMap(({ check, on, accepted }) => (accepted === true ? [] : `${check} ${on}`)));
  // The API leaves out what a token can't see without saying so.
  const lacksMore = ({ despite }: CarriedFinding): boolean => denied.some((privilege) => !despite.includes(privilege));
  const isUnchecked = (old: CarriedFinding): boolean => lacksMore(old) || !today.wouldFind(old, nodeOf(old));

  function kindOfAppeared(finding: CurrentFinding): ChangeKind | undefined {
    if (finding.accepted === true) return isByNewEntry(finding) ? 'accepted' : undefined;
    return then.missed(finding.check, nodeOf(finding)) ? 'first_seen' : 'new';
  }

  function kindOfKept(old: CarriedFinding, finding: CurrentFinding): ChangeKind | undefined {
    const isBetter = isWorse(old, finding) && isSameRelease && !isUnchecked(old);
    if (finding.accepted === true) return kindOfAccepted(old, finding, isBetter);
    if (isWorse(finding, old)) return isSameRelease ? 'worse' : 'regraded';
    if (old.accepted === true) return 'new';
    return isBetter ? 'better' : undefined;
  }

  function kindOfAccepted(old: CarriedFinding, finding: CurrentFinding, isBetter: boolean): ChangeKind | undefined {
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
    if (isUnchecked(old)) return 'unchecked';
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
  const carried = [...gone, ...milder].filter((old) => isSameRelease && isUnchecked(old) && now.asOf - old.seenAt < CARRIED_FOR);
  const stillCritical = kept.filter((pair) => pair.every(isOpenCritical));
  const usedKeys = new Set(now.findings.map(({ acceptedBy }) => acceptedBy));
  return {
    since: before.asOf,
    isSameRelease,
    changes: changes.sort((a, b) => rankOf(a.finding.severity) - rankOf(b.finding.severity)),
    idleEntries: newEntries.filter(({ key }) => !usedKeys.has(key)),
    ...compareVisibility(before, now, isSameRelease),
    unannounced: new Map(stillCritical.map(([{ untoldFor = 0, seenAt }, finding]) => [finding, untoldFor + now.asOf - seenAt])),
    carried: carried.sort((a, b) => rankOf(a.severity) - rankOf(b.severity)).slice(0, MAX_CARRIED),
  };
}

function earlierReleaseOf(before: HealthRun, now: HealthRun): EarlierRelease {
  if (before.release === now.release) return 'same';
  return before.release === undefined ? 'unrecorded' : 'other';
}

function entriesAdded({ entries: old }: HealthRun, { entries = [] }: HealthRun): readonly SavedEntry[] {
  if (old === undefined) return [];
  const keys = new Set(old.map(({ key }) => key));
  return entries.filter(({ key }) => !keys.has(key));
}

function changeOf(kind: ChangeKind | undefined, finding: CurrentFinding, was?: Severity): readonly FindingChange[] {
  return kind === undefined ? [] : [{ kind, finding, was: was === finding.severity ? undefined : was }];
}

function isWorse(finding: SavedFinding, than: SavedFinding): boolean {
  return rankOf(finding.severity) < rankOf(than.severity);
}

function isOpenCritical({ severity, accepted }: SavedFinding): boolean {
  return severity === 'critical' && accepted !== true;
}

/** Whether somebody should hear of it. Info findings come and go, so they are listed only beside something else. */
export function hasChanged(comparison: Comparison): boolean {
  if (hasLostVisibility(comparison) || comparison.seenAgain.length > 0 || comparison.idleEntries.length > 0) return true;
  return comparison.changes.some(({ kind, finding, was }) => {
    if (kind === 'accepted') return true;
    // The loss of visibility was reported when it happened.
    if (kind === 'unchecked') return false;
    return finding.severity !== 'info' || was !== undefined;
  });
}

/** Whether there is a new or worse alarm, or less can be seen. After an upgrade, a warning counts only if it is certainly new. */
export function hasWorsened(comparison: Comparison): boolean {
  if (hasLostVisibility(comparison)) return true;
  return comparison.changes.some(({ kind, finding: { severity } }) => {
    if (!BAD_NEWS.includes(kind) || severity === 'info') return false;
    return severity === 'critical' || kind === 'new' || comparison.isSameRelease;
  });
}
