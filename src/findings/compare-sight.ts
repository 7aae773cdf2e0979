/** Compares what two health checks could see. */

import { requirementText } from '../api/requirement.ts';
import { deniedOnlyIn, had } from './compare-privileges.ts';
import type { CarriedFinding, IncompleteCheck, KnownFinding, Reason, Run } from './run-record.ts';

export interface SightChange {
  /** The nodes that have stopped answering, e.g. `pve2 is not responding`. */
  readonly newlyUnanswered: readonly string[];
  readonly lostSight: readonly string[];
  readonly lostPrivileges: readonly string[];
  /** Ids of the checks that see less than they did. */
  readonly lostChecks: readonly string[];
  readonly seenAgain: readonly string[];
}

export function compareSight(before: Run, now: Run, isSameRelease: boolean): SightChange {
  const [then, today] = [sightOf(before), sightOf(now)];
  const lostChecks = before.judged.filter((check) => seesLess(check, then, today, isSameRelease));
  // What is wholly out of sight no longer says what is missing inside it, and says so again when it is back.
  const isBlinder = lostChecks.length > 0;
  const places = isBlinder ? [] : added(now.unseen, before.unseen);
  const privileges = isBlinder ? [] : deniedOnlyIn(before, now);
  return {
    newlyUnanswered: added(before.unanswered, now.unanswered),
    lostSight: [...added(before.unseen, now.unseen), ...emptied(before, now).map((place) => `the backups in ${place}`)],
    lostPrivileges: deniedOnlyIn(now, before),
    lostChecks,
    seenAgain: [...places, ...privileges.map((privilege) => `what needs ${privilege}`)],
  };
}

export function hasLostSight({ newlyUnanswered, lostSight, lostPrivileges, lostChecks }: SightChange): boolean {
  return newlyUnanswered.length + lostSight.length + lostPrivileges.length + lostChecks.length > 0;
}

/** A namespace whose own mount has gone looks empty, without any error. */
function emptied(before: Run, now: Run): readonly string[] {
  return added(now.holding, before.holding).filter((place) => isListed(place, now));
}

/** A mount most often goes missing when its server restarts, so what a datastore held is remembered while it is out of sight. */
export function holdingToKeep(now: Run, before: Run | undefined): readonly string[] {
  const unlisted = (before?.holding ?? []).filter((place) => !isListed(place, now));
  return [...new Set([...(now.holding ?? []), ...unlisted])];
}

function isListed(place: string, { listed = [] }: Run): boolean {
  return listed.some((datastore) => `${place}/`.startsWith(`${datastore}/`));
}

/** What one run could see. */
export interface Sight {
  ran(check: string): boolean;
  gapOf(check: string): IncompleteCheck | undefined;
  limitsOf(finding: KnownFinding): readonly string[];
  /** False for a privilege that the token lacked in this run too, whether or not a read needed it. */
  couldLose(reason: Reason): boolean;
  /** Whether the check certainly didn't look there. If in doubt, a finding is new rather than old. */
  missed(check: string, node: string | undefined): boolean;
  /** Whether the run would have the finding if it still applied. If in doubt, a finding is open rather than resolved. */
  wouldFind(finding: CarriedFinding, node: string | undefined): boolean;
}

/** @param lacked privileges that the token lacked, besides those that the run missed */
export function sightOf(run: Run, lacked: readonly string[] = []): Sight {
  const ran = new Set(run.judged);
  const holding = new Set(run.holding);
  const gaps = new Map(run.incomplete.map((gap) => [gap.check, gap]));
  const denied = [...new Set([...(run.denied ?? []).map(requirementText), ...lacked])];
  const limits = new Map(
    run.incomplete.map(({ check, reasons }) => [
      check,
      [...reasons.map(({ isExact, id, words }) => (isExact ? id : words)), ...denied],
    ]),
  );
  return {
    ran: (check) => ran.has(check),
    gapOf: (check) => gaps.get(check),
    limitsOf: ({ check }) => limits.get(check) ?? denied,
    couldLose: ({ needs }) => needs === undefined || had(run, needs),
    missed: (check, node) => !ran.has(check) || (node !== undefined && gaps.get(check)?.nodes.includes(node) === true),
    wouldFind(finding, node) {
      const gap = gaps.get(finding.check);
      if (!ran.has(finding.check)) return false;
      if (finding.within !== undefined && !holding.has(finding.within)) return false;
      if (gap === undefined) return true;
      if (node !== undefined && gap.nodes.length > 0 && !gap.nodes.includes(node)) return true;
      // A guest can have moved to where the check has never looked.
      if (finding.node !== undefined && node !== finding.node) return false;
      // What didn't hide the finding then doesn't hide it now.
      const wasThere = ({ id, words }: Reason): boolean => finding.despite.includes(id) || finding.despite.includes(words);
      return gap.reasons.length > 0 && gap.reasons.every(wasThere);
    },
  };
}

/** Another release may have dropped a check, or may read more for it, without anything having changed. */
function seesLess(check: string, then: Sight, today: Sight, isSameRelease: boolean): boolean {
  const [old, gap] = [then.gapOf(check), today.gapOf(check)];
  if (gap === undefined) return isSameRelease && !today.ran(check);
  const losses = gap.reasons.filter(then.couldLose);
  if (gap.reasons.length > 0 && losses.length === 0) return false;
  if (!today.ran(check)) return true;
  if (!isSameRelease) return false;
  if (old === undefined) return true;
  const oldIds = new Set(old.reasons.map(({ id }) => id));
  if (oldIds.size > 0 && losses.length > 0) return losses.some((loss) => !oldIds.has(loss.id) && !cameBackWith(loss, old, gap));
  return old.nodes.length > 0 && (gap.nodes.length === 0 || gap.nodes.some((node) => !old.nodes.includes(node)));
}

/** A host that is back shows again what can't be read on it. That was out of sight all along. */
function cameBackWith({ host, isExact }: Reason, old: IncompleteCheck, gap: IncompleteCheck): boolean {
  const back = old.reasons.filter(({ id, isWholeHost }) => isWholeHost === true && gap.reasons.every((now) => now.id !== id));
  return back.some((reason) => !isExact || reason.host === host);
}

/** What only `now` has. Nothing if one of them isn't known. */
function added(before: readonly string[] | undefined, now: readonly string[] | undefined): readonly string[] {
  if (before === undefined || now === undefined) return [];
  const old = new Set(before);
  return now.filter((name) => !old.has(name));
}
