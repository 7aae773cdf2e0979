/**
 * Makes sure that every alarm which was announced ends with a word. An alarm can go without an all-clear, as when another has
 * taken over from it, or its cause is still open. It is then saved, and gets its all-clear once nothing stands in the way.
 */

import type { SavedFinding } from '../../findings/health-run.ts';
import type { CarriedFinding, OwedAllClear } from '../runs.ts';
import { MAX_CARRIED } from './carry-findings.ts';
import { classifyGoneFindings, type FindingChange } from './classify-changes.ts';
import { NO_LONGER_LISTED, RESOLVED, type StatusLookup } from './finding-status.ts';
import { pairFindings } from './pair-findings.ts';
import { isEvent, type PairedRuns, wasAnnouncedAsAlarm } from './paired-runs.ts';

export interface Settlement {
  /** The all-clears that are due today. */
  readonly changes: readonly FindingChange[];
  /** The alarms that still have none, newest first. */
  readonly owed: readonly OwedAllClear[];
}

/**
 * @param carried the earlier findings that the next comparison will know anyway
 * @param heldBack today's findings whose announcement is postponed
 */
export function settleAllClears(
  runs: PairedRuns,
  statusOf: StatusLookup,
  carried: readonly CarriedFinding[],
  heldBack: ReadonlyMap<SavedFinding, unknown>,
): Settlement {
  const keyOf = ({ check, on, fault }: SavedFinding): string => runs.keyOf(check, on, fault);
  const toOwed = (old: OwedAllClear): OwedAllClear => {
    const { state, why, successor } = statusOf(old);
    const heldFor = old.heldFor ?? (state === 'open' ? why : undefined);
    return { ...old, recurrence: undefined, successor: successor && keyOf(successor), heldFor };
  };
  const statusNow = (old: OwedAllClear): ReturnType<StatusLookup> => {
    const status = statusOf(old);
    // The line that ended a state was seen on the day that its check passed, and may by now be too far back in the journal.
    if (status.why === 'end not logged' && old.heldFor !== undefined) return RESOLVED;
    // The alarm may have gone only because its backups have.
    if (status.state === 'resolved' && old.heldFor === 'backups lost') return NO_LONGER_LISTED;
    return status;
  };
  const hasEnded = (old: CarriedFinding): boolean => ['resolved', 'no longer listed'].includes(statusNow(old).state);

  const carriedKeys = new Set(carried.map(keyOf));
  const forgotten = runs.gone.filter((old) => needsAllClear(old, runs) && !carriedKeys.has(keyOf(old)));
  const owed = forgotten.filter((old) => ['open', 'not checked'].includes(statusOf(old).state)).map(toOwed);

  const openKeys = new Set([...runs.now.findings.filter(isAlarm), ...carried, ...owed].map(keyOf));
  const renamedKeys = new Map(runs.kept.map(([old, finding]) => [keyOf(old), keyOf(finding)]));
  const returns = new Map(pairFindings(runs.owedBefore, runs.now.findings, 'same', runs.keyOf).kept);
  const ended: CarriedFinding[] = [];
  const milder: FindingChange[] = [];

  /** Returns the alarm as it is to be saved, or undefined if it has had its word. */
  function settle(old: OwedAllClear): OwedAllClear | undefined {
    const returned = returns.get(old);
    // An alarm that is back is announced anew, and later ends like any other.
    if (returned !== undefined && isAlarm(returned)) return heldBack.has(returned) ? old : undefined;
    const successor = renamedKeys.get(old.successor ?? '') ?? old.successor;
    if (successor !== undefined && openKeys.has(successor)) return { ...old, successor };
    const hasImproved = returned !== undefined && allowsGoodNews(statusOf(old));
    if (hasImproved) milder.push({ kind: 'better', finding: returned, was: old.severity });
    else if (hasEnded(old)) ended.push(old);
    else return toOwed(old);
    return undefined;
  }

  // A successor comes before the alarm that it took over from, so a chain of them is settled in one pass.
  for (const old of runs.owedBefore) {
    const stillOwed = runs.checkById.has(old.check) ? settle(old) : undefined;
    if (stillOwed === undefined) continue;
    owed.push(stillOwed);
    openKeys.add(keyOf(stillOwed));
  }
  const changes = [...milder, ...classifyGoneFindings({ ...runs, gone: ended }, statusNow)];
  return { changes, owed: owed.slice(0, MAX_CARRIED) };
}

/** Whether a milder finding counts as better. It doesn't if its protection is off, or if it can't be checked. */
function allowsGoodNews({ state, why }: ReturnType<StatusLookup>): boolean {
  return why !== 'object gone' && state !== 'not checked';
}

function isAlarm({ severity }: SavedFinding): boolean {
  return severity !== 'info';
}

/** An announced alarm needs an all-clear, unless it is an event. That has no end, and only leaves the period that its check covers. */
function needsAllClear(old: CarriedFinding, runs: PairedRuns): boolean {
  return wasAnnouncedAsAlarm(old) && !isEvent(old, runs);
}
