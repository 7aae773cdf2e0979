import { createSimulatedClock } from 'fake-proxmox/simulated-clock.ts';
import type { Clock } from '../../src/util/time/clock.ts';

/** A clock that shows the given date, in epoch milliseconds, and on which no time limit runs out by itself. */
export function clockShowing(now: () => number): Clock {
  return { ...createSimulatedClock(0), now };
}
