import { type CurrentFinding, type SavedEntry, UNREAD_CHECK } from '../../findings/health-run.ts';
import type { Severity } from '../../findings/severity.ts';
import type { CarriedFinding } from '../runs.ts';
import { isAwayLongerThanUsual, isKnownAbsence } from './absences.ts';
import type { StatusLookup } from './finding-status.ts';
import { unreadKey } from './lasting-gaps.ts';
import { announcedSeverity, isEvent, isWorse, type PairedRuns, wasNeverAnnounced } from './paired-runs.ts';

/**
 * - `first_seen`: the earlier run couldn't have found it, so it may be old
 * - `regraded`, `no_longer_reported`: like `worse` and `resolved`, but another release made the earlier run and may have judged
 *   the same facts differently
 * - `no_longer_listed`: its disk, pool, storage or node has gone, whether it was removed or has died
 * - `unchecked`: it can't be checked now, and may still apply
 * - `held_back`: it is new or worse, but follows from a known problem or is being fixed
 */
export const CHANGE_KINDS = [
  'new',
  'worse',
  'first_seen',
  'regraded',
  'no_longer_listed',
  'accepted',
  'resolved',
  'no_longer_reported',
  'better',
  'unchecked',
  'held_back',
] as const;
export type ChangeKind = (typeof CHANGE_KINDS)[number];

export interface FindingChange {
  readonly kind: ChangeKind;
  readonly finding: CurrentFinding;
  /** The earlier severity, if it was another. */
  readonly was?: Severity | undefined;
}

/** Returns the changes among today's findings, before any is held back. The helpers return undefined for no change. */
export function classifyCurrentFindings(runs: PairedRuns, newEntries: readonly SavedEntry[]): readonly FindingChange[] {
  const { before, now, isSameRelease, visibleBefore, nodeOf } = runs;
  const newEntryKeys = new Set(newEntries.map(({ key }) => key));
  const isAcceptedByNewEntry = ({ acceptedBy = '' }: CurrentFinding): boolean => newEntryKeys.has(acceptedBy);
  const earlierEntryKeys = new Set(before.entries?.flatMap(({ key, isSuspended }) => (isSuspended === true ? [] : key)));
  const isBackupListBack = (before.unlisted ?? []).some((storage) => !now.unlisted?.includes(storage));

  /** Whether the earlier run could have overlooked the finding, so that it may not be new. */
  function mayHaveBeenMissed(finding: CurrentFinding): boolean {
    if (!isSameRelease && mayPredate(finding, before.asOf)) return true;
    if (isBackupListBack && now.logged?.finds.includes(finding.check)) return true;
    return visibleBefore.missed(finding.check, nodeOf(finding));
  }

  function kindOfAppeared(finding: CurrentFinding): ChangeKind | undefined {
    if (finding.accepted === true) return isAcceptedByNewEntry(finding) ? 'accepted' : undefined;
    if (finding.check === UNREAD_CHECK) {
      const wasGapAnnounced = before.told?.includes(unreadKey(finding));
      return wasGapAnnounced ? 'held_back' : 'new';
    }
    if (isKnownAbsence(finding, before)) return undefined;
    return mayHaveBeenMissed(finding) ? 'first_seen' : 'new';
  }

  function kindOfKept(old: CarriedFinding, finding: CurrentFinding): ChangeKind | undefined {
    if (wasNeverAnnounced(old)) return kindOfAppeared(finding);
    const isBetter = isWorse(old, finding) && isSameRelease && !isEvent(old, runs);
    if (finding.accepted === true) return kindOfAccepted(old, finding, isBetter);
    if (isWorse(finding, old)) return isSameRelease ? 'worse' : 'regraded';
    if (old.accepted === true || hasRecurred(old, finding) || isAwayLongerThanUsual(finding, before)) return 'new';
    return isBetter ? 'better' : undefined;
  }

  function kindOfAccepted(old: CarriedFinding, finding: CurrentFinding, isBetter: boolean): ChangeKind | undefined {
    const wasOpen = old.accepted !== true;
    if (isAcceptedByNewEntry(finding)) return wasOpen || isWorse(finding, old) ? 'accepted' : undefined;
    if (!wasOpen) return undefined;
    // A milder finding may just have fallen back to the severity at which it was accepted.
    if (isWorse(old, finding)) return isBetter ? 'better' : undefined;
    // An old entry for a tag accepts the finding once its guest gets that tag. Earlier releases saved no entries, so any of
    // today's may be new.
    const isNewlyTagged = finding.isByTag === true && earlierEntryKeys.has(finding.acceptedBy ?? '');
    return isNewlyTagged || before.entries === undefined ? 'accepted' : undefined;
  }

  return [
    ...runs.appeared.flatMap((finding) => toChanges(kindOfAppeared(finding), finding)),
    ...runs.unshown.flatMap((finding) => toChanges(finding.accepted === true ? undefined : 'first_seen', finding)),
    ...runs.kept.flatMap(([old, finding]) => toChanges(kindOfKept(old, finding), finding, announcedSeverity(old))),
  ];
}

/** Drops `better` for the findings that can't be fully checked, because they may only have lost some of their evidence. */
export function withoutUnprovenImprovements(
  changes: readonly FindingChange[],
  { kept }: PairedRuns,
  statusOf: StatusLookup,
): readonly FindingChange[] {
  const unprovenPairs = kept.filter(([old, finding]) => isWorse(old, finding) && statusOf(old).state === 'not checked');
  const unproven = new Set(unprovenPairs.map(([, finding]) => finding));
  return changes.filter(({ kind, finding }) => kind !== 'better' || !unproven.has(finding));
}

/** Returns the changes for the earlier findings that today's run doesn't have. */
export function classifyGoneFindings(runs: PairedRuns, statusOf: StatusLookup): readonly FindingChange[] {
  return runs.gone.flatMap((old) => {
    if (old.accepted === true || wasNeverAnnounced(old) || isEvent(old, runs)) return [];
    const { state, why } = statusOf(old);
    if (state === 'open') return [];
    if (state === 'not checked') return toChanges('unchecked', why === 'reset' ? { ...old, wasReset: true } : old);
    if (state === 'no longer listed') return toChanges('no_longer_listed', old);
    return toChanges(runs.isSameRelease ? 'resolved' : 'no_longer_reported', old);
  });
}

/**
 * Whether the finding may have begun before that time. A state that is logged again at each boot may be much older than its
 * first line.
 */
function mayPredate({ state: loggedFault, at: eventTime }: CurrentFinding, time: number): boolean {
  if (loggedFault !== undefined) return !loggedFault.isOnset || loggedFault.since < time;
  return eventTime !== undefined && eventTime < time;
}

/** Whether a state from the journal has begun anew since it was last seen. It has then ended in between, and is a new fault. */
function hasRecurred({ seenAt }: CarriedFinding, { state: loggedFault }: CurrentFinding): boolean {
  return loggedFault?.isOnset === true && loggedFault.since > seenAt;
}

/** Returns one change, or none if there is no kind. */
function toChanges(kind: ChangeKind | undefined, finding: CurrentFinding, was?: Severity): readonly FindingChange[] {
  if (kind === undefined) return [];
  return [{ kind, finding, was: was === finding.severity ? undefined : was }];
}
