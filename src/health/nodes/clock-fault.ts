/** Whether a node's clock is off. */

import type { ThresholdName } from '../../config/health-thresholds.ts';
import type { NodeClock } from '../../pve/nodes/read-node-status.ts';
import { MINUTE } from '../../util/time/durations.ts';

export interface ClockFault {
  /** In seconds; negative if the clock is behind. */
  readonly ahead: number;
  /** The clock that it was compared with. The entry node is the one that this server is connected to. */
  readonly of: 'entry node' | 'this machine';
}

export type ThresholdLookup = (name: ThresholdName) => number;

/** A smaller difference from this machine alone raises no alarm, because a laptop's clock can be a minute or two off. */
export const THIS_MACHINE_TOLERANCE_S = 5 * MINUTE;

/** This machine's clock sides with one of two clocks only if it is this many times nearer to it than they are to each other. */
const MIN_TIMES_NEARER = 4;

/**
 * Returns how far a node's clock is off, or undefined if it is within the thresholds. This machine's clock is trusted less
 * than the entry node's, so it takes the critical threshold.
 */
export function clockFault(clock: NodeClock, threshold: ThresholdLookup): ClockFault | undefined {
  const { ahead = 0, aheadOfEntry = 0 } = clock;
  const differsFromEntry = Math.abs(aheadOfEntry) >= threshold('clock-warning');
  if (differsFromEntry && findSideOfThisMachine(clock) !== 'node') return { ahead: aheadOfEntry, of: 'entry node' };
  return Math.abs(ahead) >= threshold('clock-critical') ? { ahead, of: 'this machine' } : undefined;
}

/** Takes a node's clock that differs from the entry node's, and returns which of the two this machine's is near, if either. */
export function findSideOfThisMachine({ ahead, aheadOfEntry = 0 }: NodeClock): 'node' | 'entry node' | undefined {
  if (ahead === undefined) return undefined;
  const isNear = (seconds: number): boolean =>
    Math.abs(seconds) < THIS_MACHINE_TOLERANCE_S && Math.abs(seconds) * MIN_TIMES_NEARER <= Math.abs(aheadOfEntry);
  if (isNear(ahead)) return 'node';
  return isNear(ahead - aheadOfEntry) ? 'entry node' : undefined;
}

/** Whether the clock was read and is right. */
export function isOnTime(clock: NodeClock | undefined, threshold: ThresholdLookup): boolean {
  return clock?.ahead !== undefined && clockFault(clock, threshold) === undefined;
}
