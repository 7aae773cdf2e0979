/** Decides whether a check can read less today than in the earlier run, by comparing its gaps in the two runs. */
import type { GapReason, IncompleteCheck } from '../../findings/health-run.ts';
import type { CurrentRun } from '../runs.ts';
import { type Visibility, visibilityOf } from './run-visibility.ts';

/** What today's gaps are measured against. */
export interface Baseline {
  readonly visibleBefore: Visibility;
  /** False if another release of mcp-proxmox made the earlier run. */
  readonly isSameRelease: boolean;
  /** False for data that the token was never allowed to read. */
  isLoss(reason: GapReason): boolean;
}

/** @param check the id of a check that ran in the earlier run */
export function readsLessThanBefore(
  check: string,
  visibleNow: Visibility,
  { visibleBefore, isSameRelease, isLoss }: Baseline,
): boolean {
  const hasStoppedRunning = !visibleNow.ran(check);
  const gap = visibleNow.gapOf(check);
  // After an upgrade, a check that stops without a gap may simply have been removed, which is no loss.
  if (gap === undefined) return hasStoppedRunning && isSameRelease;

  const losses = gap.reasons.filter(isLoss);
  const lacksOnlyForbiddenData = gap.reasons.length > 0 && losses.length === 0;
  if (lacksOnlyForbiddenData) return false;
  if (hasStoppedRunning) return true;

  // The check ran on part of its data. After an upgrade that proves no loss, because it may now ask for more.
  return isSameRelease && hasGapGrown(visibleBefore.gapOf(check), gap, losses);
}

/** Compares the gaps by their reasons if both have some, and otherwise by their nodes. */
function hasGapGrown(oldGap: IncompleteCheck | undefined, gap: IncompleteCheck, losses: readonly GapReason[]): boolean {
  if (oldGap === undefined) return true;
  if (oldGap.reasons.length === 0 || losses.length === 0) return coversMoreNodes(oldGap, gap);
  const oldIds = new Set(oldGap.reasons.map(({ id }) => id));
  return losses.some((loss) => !oldIds.has(loss.id) && !mayBeOnRecoveredHost(loss, oldGap, gap));
}

function coversMoreNodes(oldGap: IncompleteCheck, gap: IncompleteCheck): boolean {
  const coversAnyNode = ({ nodes }: IncompleteCheck): boolean => nodes.length === 0;
  if (coversAnyNode(oldGap)) return false;
  return coversAnyNode(gap) || gap.nodes.some((node) => !oldGap.nodes.includes(node));
}

/**
 * Whether the missing data may be on a host that was wholly unreadable before, and no longer is. Such data was missing then too, so
 * it is no new loss.
 */
function mayBeOnRecoveredHost(
  { host, isExact: isLocationKnown }: GapReason,
  oldGap: IncompleteCheck,
  gap: IncompleteCheck,
): boolean {
  const hasEnded = (old: GapReason): boolean => gap.reasons.every(({ id }) => id !== old.id);
  const endedOutages = oldGap.reasons.filter((old) => old.isWholeHost === true && hasEnded(old));
  return endedOutages.some((outage) => !isLocationKnown || outage.host === host);
}

/**
 * Returns the new gaps that no finding, such as "Node offline", accounts for.
 *
 * @param lostChecks the ids of the checks that read less than before
 */
export function findUnexplainedGaps(
  lostChecks: readonly string[],
  now: CurrentRun,
  visibleNow: Visibility,
  baseline: Baseline,
): readonly IncompleteCheck[] {
  // Repeat the comparison as if today's run had only its unexplained gaps.
  const onlyUnexplained = visibilityOf({ ...now, mainDataGaps: now.unexplained ?? now.mainDataGaps });
  return lostChecks.flatMap((check) => {
    const hasStoppedWithoutReason = visibleNow.gapOf(check) === undefined;
    if (hasStoppedWithoutReason) return { check, nodes: [], reasons: [] };
    const gap = onlyUnexplained.gapOf(check);
    if (gap === undefined || !readsLessThanBefore(check, onlyUnexplained, baseline)) return [];
    const oldIds = new Set(baseline.visibleBefore.gapOf(check)?.reasons.map(({ id }) => id));
    return { ...gap, reasons: gap.reasons.filter((reason) => baseline.isLoss(reason) && !oldIds.has(reason.id)) };
  });
}
