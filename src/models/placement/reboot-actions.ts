/** What can become of a guest when its node reboots. */

import type { Obstacle } from './verdict.ts';

/**
 * What HA does with its guests when their node reboots.
 * - `migrate`: moves them away first; the shutdown waits until all have left
 * - `failover`: stops them, and recovers them elsewhere if the node stays away for about two minutes
 * - `freeze`, `conditional` (the default): stops them, and starts them again when the node is back
 */
export type ShutdownPolicy = 'migrate' | 'failover' | 'freeze' | 'conditional';

/**
 * Most urgent first.
 * - `stop it first`: HA would try to move it, and get stuck or harm it
 * - `shut down`: it has to stay
 * - `maintenance mode`: HA would or may undo a migration by hand, but moves it once its node is in that mode
 */
export const ACTIONS = [
  'stop it first',
  "can't tell",
  'shut down',
  'migrate offline',
  'migrate live',
  'maintenance mode',
  'HA restarts it elsewhere',
  'HA moves it',
  'starts at boot',
] as const;
type Action = (typeof ACTIONS)[number];

/** Where a guest goes, and how. */
export interface Plan {
  readonly action: Action;
  /** The node that it moves to. */
  readonly to: string | undefined;
  /** What rules out a better action, or what the risk is. */
  readonly obstacles: readonly Obstacle[];
  /** Whether HA acts on it during the reboot. */
  readonly isHaActing: boolean;
}

export function isMigratedByHand({ action }: Pick<Plan, 'action'>): boolean {
  return action === 'migrate live' || action === 'migrate offline';
}

export function needsMaintenanceMode({ action }: Pick<Plan, 'action'>): boolean {
  return action === 'maintenance mode';
}
