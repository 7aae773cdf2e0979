/** Whether a node's clock is off. */

import type { ThresholdName } from '../../config/health-thresholds.ts';
import type { NodeClock } from '../../pve/nodes/read-node-status.ts';

export interface ClockFault {
  /** In seconds; negative if the clock is behind. */
  readonly ahead: number;
  readonly of: 'entry node' | 'this machine';
}

type ThresholdLookup = (name: ThresholdName) => number;

/** The clock of this program's own machine is trusted less than that of another node. */
export function clockFault({ ahead = 0, aheadOfEntry = 0 }: NodeClock, threshold: ThresholdLookup): ClockFault | undefined {
  if (Math.abs(aheadOfEntry) >= threshold('clock-warning')) return { ahead: aheadOfEntry, of: 'entry node' };
  return Math.abs(ahead) >= threshold('clock-critical') ? { ahead, of: 'this machine' } : undefined;
}

/** False too if the clock wasn't read. */
export function isOnTime(clock: NodeClock | undefined, threshold: ThresholdLookup): boolean {
  return clock?.ahead !== undefined && clockFault(clock, threshold) === undefined;
}
