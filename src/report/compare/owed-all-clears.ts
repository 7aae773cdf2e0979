/**
 * Makes sure that the reader of the daily report hears of the end of every alarm that was announced. An *alarm* is a warning or a
 * critical finding, and its *all-clear* is the line that calls it resolved.
 *
 *     Monday      a disk on pve1 has errors                    announced as new
 *     Tuesday     that finding is gone, the pool is degraded   the pool is announced, and the disk gets no all-clear
 *     Wednesday   the pool is healthy                          both are announced as resolved
 *
 * On Tuesday an all-clear would mislead, because the pool's alarm may be the same problem. It is the disk alarm's *successor*. So
 * Tuesday's report saves the disk's alarm as *owed* an all-clear, and Wednesday's settles that. An alarm can also be owed one
 * because its cause is still open, or because it couldn't be checked for a long time.
 *
 * `old` is a finding of an earlier report, and `statusOf(old)` says whether it is resolved today, still open, or can't be
 * checked.
 */

import type { CurrentFinding, SavedFinding } from '../../findings/health-run.ts';
import { isAlarm } from '../../findings/severity.ts';
import type { CarriedFinding, OwedAllClear } from '../runs.ts';
import { wasAnnouncedAsAlarm } from './announced.ts';
import { MAX_CARRIED } from './carry-findings.ts';
import { classifyGoneFindings, type FindingChange } from './classify-changes.ts';
import { isEvent } from './finding-kinds.ts';
import { type FindingStatus, NO_LONGER_LISTED, RESOLVED, type StatusLookup } from './finding-status.ts';
import { pairFindings } from './pair-findings.ts';
import type { PairedRuns } from './paired-runs.ts';

export interface Settlement {
  /** The all-clears that are due today. */
  readonly changes: readonly FindingChange[];
  /** The alarms that still have none, newest first. */
  readonly owed: readonly OwedAllClear[];
}

/** What today's run shows about the alarms that were owed an all-clear already. */
interface Today {
  readonly runs: PairedRuns;
  readonly statusOf: StatusLookup;
  readonly heldBack: ReadonlyMap<SavedFinding, unknown>;
  /** For each of those alarms that is found again, today's finding. */
  readonly foundAgain: ReadonlyMap<CarriedFinding, CurrentFinding>;
  /** Maps a finding's key in the earlier run to its key today. They differ if, say, `/dev/sda` has become `/dev/sdb`. */
  readonly currentKeys: ReadonlyMap<string, string>;
}

/** What becomes of an alarm that was owed an all-clear. */
type Outcome =
  | { readonly kind: 'still owed'; readonly alarm: OwedAllClear }
  | { readonly kind: 'better'; readonly finding: CurrentFinding }
  | { readonly kind: 'ended' | 'announced again' };

/**
 * Returns the all-clears that are due today, and the alarms to save as still owed one.
 *
 * @param carried the earlier findings that are saved for the next report anyway, mostly because they can't be checked today
 * @param heldBack today's findings whose announcement is postponed
 */
export function settleAllClears(
  runs: PairedRuns,
  statusOf: StatusLookup,
  carried: readonly CarriedFinding[],
  heldBack: ReadonlyMap<SavedFinding, unknown>,
): Settlement {
  const today: Today = {
    runs,
    statusOf,
    heldBack,
    foundAgain: new Map(pairFindings(runs.owedBefore, runs.now.findings, 'same', runs.keyOf).inBothRuns),
    currentKeys: new Map(runs.inBothRuns.map(([old, finding]) => [runs.keyOf(old), runs.keyOf(finding)])),
  };
  const owed = [...listNewlyOwed(carried, today)];
  const notEnded = [...runs.now.findings.filter(isAlarm), ...carried, ...owed];
  const notEndedKeys = new Set(notEnded.map((finding) => runs.keyOf(finding)));
  const ended: CarriedFinding[] = [];
  const improvements: FindingChange[] = [];

  // The saved list has a successor before the alarm that it took over from, so a chain of them is settled in one pass.
  for (const old of runs.owedBefore) {
    const isCheckRemoved = !runs.checkById.has(old.check);
    if (isCheckRemoved) continue;
    const outcome = decideOutcome(old, notEndedKeys, today);
    if (outcome.kind === 'ended') ended.push(old);
    if (outcome.kind === 'better') improvements.push({ kind: 'better', finding: outcome.finding, was: old.severity });
    if (outcome.kind === 'still owed') {
      owed.push(outcome.alarm);
      notEndedKeys.add(runs.keyOf(outcome.alarm));
    }
  }
  const allClears = classifyGoneFindings({ ...runs, gone: ended }, (old) => statusOfOwed(old, statusOf));
  return { changes: [...improvements, ...allClears], owed: owed.slice(0, MAX_CARRIED) };
}

/** Returns the alarms that go today without an all-clear, and that the next report would otherwise not know of. */
function listNewlyOwed(carried: readonly CarriedFinding[], today: Today): readonly OwedAllClear[] {
  const { runs, statusOf } = today;
  const carriedKeys = new Set(carried.map((old) => runs.keyOf(old)));
  const notCarried = runs.gone.filter((old) => needsAllClear(old, runs) && !carriedKeys.has(runs.keyOf(old)));
  return notCarried.filter((old) => !hasEnded(statusOf(old))).map((old) => toOwed(old, today));
}

function decideOutcome(old: OwedAllClear, notEndedKeys: ReadonlySet<string>, today: Today): Outcome {
  const { statusOf, heldBack, foundAgain, currentKeys } = today;
  const finding = foundAgain.get(old);
  // The alarm is back. Once it has been announced again, it ends like any other.
  if (finding !== undefined && isAlarm(finding))
    return heldBack.has(finding) ? { kind: 'still owed', alarm: old } : { kind: 'announced again' };

  // The alarm that took over from it hasn't ended.
  const successor = currentKeys.get(old.successor ?? '') ?? old.successor;
  if (successor !== undefined && notEndedKeys.has(successor)) return { kind: 'still owed', alarm: { ...old, successor } };

  // Only an info is left of it.
  if (finding !== undefined && allowsGoodNews(statusOf(old))) return { kind: 'better', finding };

  return hasEnded(statusOfOwed(old, statusOf)) ? { kind: 'ended' } : { kind: 'still owed', alarm: toOwed(old, today) };
}

/** Returns the alarm as it is saved: with its successor's key, and the first reason for which it counted as open (`heldFor`). */
function toOwed(old: OwedAllClear, { runs, statusOf }: Today): OwedAllClear {
  const { state, why, successor } = statusOf(old);
  const heldFor = old.heldFor ?? (state === 'open' ? why : undefined);
  return { ...old, recurrence: undefined, successor: successor && runs.keyOf(successor), heldFor };
}

/** Corrects today's status by what was known on the day that the alarm went. */
function statusOfOwed(old: OwedAllClear, statusOf: StatusLookup): FindingStatus {
  const status = statusOf(old);
  // The journal showed on that day that a state, such as a degraded RAID, had ended. That line may by now be too old to be read.
  if (status.why === 'end not logged' && old.heldFor !== undefined) return RESOLVED;
  // An alarm about backups went on a day when backups vanished, and perhaps only for that reason.
  if (status.state === 'resolved' && old.heldFor === 'backups lost') return NO_LONGER_LISTED;
  return status;
}

function hasEnded({ state }: FindingStatus): boolean {
  return state === 'resolved' || state === 'no longer listed';
}

/**
 * Whether a milder finding counts as better. It doesn't if its firewall, job, HA or replication is off, or if it can't be
 * checked.
 */
function allowsGoodNews({ state, why }: FindingStatus): boolean {
  return why !== 'object gone' && state !== 'not checked';
}

/**
 * An announced alarm needs an all-clear, unless it is an *event*, such as a failed task. That only grows too old for its check.
 */
function needsAllClear(old: CarriedFinding, runs: PairedRuns): boolean {
  return wasAnnouncedAsAlarm(old) && !isEvent(old, runs);
}
