/** Tests for the cases in which a check has its data and no longer reports an earlier finding, and yet that proves no repair. */

import type { SavedFinding } from '../../findings/health-run.ts';
import type { CarriedFinding, CurrentRun } from '../runs.ts';
import { isLoggedState, judgeStateCourse } from './lasting-states.ts';

/** Whether the finding rested on error counters, such as a ZFS device's, that have been reset since it was seen. */
export function wasReset({ fadesWith, on, fault = '', seenAt }: CarriedFinding, { resets = [] }: CurrentRun): boolean {
  return fadesWith === 'reboot' && resets.some((reset) => reset.on === on && reset.at > seenAt && reset.faults.includes(fault));
}

/**
 * Whether the finding's node is now down, or its status daemon (pvestatd) doesn't report. Findings about guests, and
 * accepted ones, aren't held back for this reason.
 */
export function isOnSilentNode({ node, vmid, accepted }: SavedFinding, { notReporting: silentNodes = [] }: CurrentRun): boolean {
  const isAboutGuest = vmid !== undefined;
  return node !== undefined && silentNodes.includes(node) && !isAboutGuest && accepted !== true;
}

/** Whether the finding is a state that the journal logs only once, such as a degraded RAID, and nothing shows its end. */
export function lacksLoggedEnd(old: SavedFinding, now: CurrentRun): boolean {
  return isLoggedState(old) && judgeStateCourse(old, now) !== 'ended';
}
