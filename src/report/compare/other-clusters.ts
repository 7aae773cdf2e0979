/**
 * A report leaves out the backup server's findings that are known to be other clusters'. But it may have announced one before
 * it knew that, as while that cluster was down, or before it was configured. It then keeps that alarm until it ends.
 */

import type { CurrentFinding, SavedFinding } from '../../findings/health-run.ts';
import type { CurrentRun, SavedRun } from '../runs.ts';
import { announcedSeverity } from './paired-runs.ts';

interface Handover {
  /** The earlier run, without what it had of today's findings of other clusters and never announced. */
  readonly before: SavedRun | undefined;
  /** Today's findings of other clusters that this report has announced. */
  readonly kept: readonly CurrentFinding[];
}

export function keepAnnouncedAlarms(before: SavedRun | undefined, { ofOtherClusters = [] }: CurrentRun): Handover {
  if (before === undefined || ofOtherClusters.length === 0) return { before, kept: [] };
  const earlier = [...before.findings, ...before.carried, ...(before.owedAllClears ?? [])];
  const announcedKeys = new Set(earlier.filter(isAnnouncedAlarm).map(keyOf));
  const kept = ofOtherClusters.filter((finding) => announcedKeys.has(keyOf(finding)));

  // The others are forgotten in silence, or they would count as resolved.
  const forgottenKeys = new Set(ofOtherClusters.map(keyOf).filter((key) => !announcedKeys.has(key)));
  const isRemembered = (old: SavedFinding): boolean => !forgottenKeys.has(keyOf(old));
  return {
    before: { ...before, findings: before.findings.filter(isRemembered), carried: before.carried.filter(isRemembered) },
    kept: kept.map((finding) => ({ ...finding, isRemembered: finding.accepted !== true })),
  };
}

function isAnnouncedAlarm(old: SavedFinding): boolean {
  const severity = announcedSeverity(old);
  return old.accepted !== true && severity !== undefined && severity !== 'info';
}

function keyOf({ check, on, fault }: SavedFinding): string {
  return JSON.stringify([check, on, fault]);
}
