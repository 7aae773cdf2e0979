/**
 * Chooses the earlier findings to carry over into today's saved run. Most are findings that can't be checked today, and would
 * otherwise be announced as new once they can be.
 */

import { rankOf } from '../../findings/severity.ts';
import { DAY } from '../../util/time/durations.ts';
import type { CarriedFinding, CurrentRun } from '../runs.ts';
import type { StatusLookup } from './finding-status.ts';
import { isOpenCritical, isWorse, type PairedRuns } from './paired-runs.ts';

/** How long a finding that can't be checked is remembered, in seconds. */
const MAX_CARRIED_AGE_S = 30 * DAY;
/** Keeps a report small enough to be read again. The most severe findings are remembered. */
const MAX_CARRIED = 10_000;

export function selectFindingsToCarry(runs: PairedRuns, statusOf: StatusLookup): readonly CarriedFinding[] {
  const { now, kept, gone, isSameRelease, checkById } = runs;
  const nowMilder = kept.flatMap(([old, finding]) => (finding.accepted !== true && isWorse(old, finding) ? [old] : []));
  // Another release may have graded a finding differently, or have had checks that this one lacks.
  const comparable = isSameRelease ? [...gone, ...nowMilder] : gone.filter(({ check }) => checkById.has(check));
  const notChecked = comparable.filter((old) => statusOf(old).state === 'not checked');
  // An OSD that hovers around a limit is news once. A critical finding is news whenever it returns.
  const likelyToReturn = gone.filter((old) => statusOf(old).why === 'still raised' && old.severity !== 'critical');
  const unexpired = [...notChecked, ...likelyToReturn].filter((old) => isWorthCarrying(old, now));
  // A finding that is milder only by task logs never expires, or it would be "worse" on the day that a list shows it again.
  const milderByLogs = nowMilder.filter((old) => statusOf(old).why === 'only logs');
  const carried = [...new Set([...unexpired, ...milderByLogs])];
  return carried.sort((a, b) => rankOf(a.severity) - rankOf(b.severity)).slice(0, MAX_CARRIED);
}

/** Carried findings expire, except a disk's critical ones: a failing disk hasn't recovered just because it stops reporting. */
function isWorthCarrying(old: CarriedFinding, { asOf }: CurrentRun): boolean {
  return asOf - old.seenAt < MAX_CARRIED_AGE_S || (old.device !== undefined && isOpenCritical(old));
}
