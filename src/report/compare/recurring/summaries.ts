/**
 * Ends a *summary* and the recurring fault that it sums up in one message. "Backup job fails often" is a summary: its check
 * `sumsUp` the repeated findings of "Backup job failing". Whichever of the two goes first waits for the other.
 */

import type { SavedFinding } from '../../../findings/health-run.ts';
import type { PairedRuns } from '../paired-runs.ts';

export function isSummary({ check }: SavedFinding, { checkById }: PairedRuns): boolean {
  return checkById.get(check)?.sumsUp !== undefined;
}

/**
 * Returns the findings that have gone, but stay open because they wait for their counterpart.
 *
 * @param away the announced findings that have gone
 * @param recurring the part of `away` that comes and goes
 * @param recentlySeen the part of `recurring` that stays open anyway, because it may still return
 */
export function selectWaiting(
  { away, recurring, recentlySeen }: Record<'away' | 'recurring' | 'recentlySeen', readonly SavedFinding[]>,
  runs: PairedRuns,
): readonly SavedFinding[] {
  const isOpenSummary = (finding: SavedFinding): boolean => isSummary(finding, runs) && finding.accepted !== true;
  const sumsUp = (summary: SavedFinding, fault: SavedFinding): boolean =>
    runs.checkById.get(summary.check)?.sumsUp === fault.check && summary.on === fault.on && summary.node === fault.node;

  // The job no longer "fails often", but its last failure was only three days ago.
  const waitingSummaries = away.filter(isOpenSummary).filter((summary) => recentlySeen.some((fault) => sumsUp(summary, fault)));
  // The job's last failure was eight days ago, but it still "fails often".
  const openSummaries = [...runs.now.findings, ...recentlySeen, ...waitingSummaries].filter(isOpenSummary);
  const waitingFaults = recurring.filter((fault) => openSummaries.some((summary) => sumsUp(summary, fault)));
  return [...waitingSummaries, ...waitingFaults];
}
