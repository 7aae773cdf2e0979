/** The questions about a finding's kind and severity that several steps of the comparison ask. */

import type { SavedFinding } from '../../findings/health-run.ts';
import { rankOf } from '../../findings/severity.ts';
import { isLoggedState } from './lasting-states.ts';
import type { PairedRuns } from './paired-runs.ts';

/** Whether the finding is about something that happened, such as a failed task. That goes with time rather than by a repair. */
export function isEvent(finding: SavedFinding, { checkById }: PairedRuns): boolean {
  return checkById.get(finding.check)?.resolves === 'silently' && !isLoggedState(finding);
}

export function isWorse(finding: SavedFinding, than: SavedFinding): boolean {
  return rankOf(finding.severity) < rankOf(than.severity);
}

export function isOpenCritical({ severity, accepted }: SavedFinding): boolean {
  return severity === 'critical' && accepted !== true;
}

/** Identifies a finding by its check, object and fault. */
export function faultKey({ check, on, fault }: SavedFinding): string {
  return JSON.stringify([check, on, fault]);
}
