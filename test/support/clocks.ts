import { createSimulatedClock } from 'fake-proxmox/simulated-clock.ts';
import { type Clock, systemClock } from '../../src/util/time/clock.ts';

/** A shorter timer is a poll, or a limit that a test has set in order to reach it. */
const SHORTEST_LIMIT_MS = 500;
const { after } = systemClock;

/** For real sockets, on which the simulated clock can't wait: the date and polls go on, but no timer ends a wait. */
export const untimedClock: Clock = {
  ...systemClock,
  after: (ms, ...rest) => (ms < SHORTEST_LIMIT_MS ? after(ms, ...rest) : () => undefined),
};

/** A clock that shows the given date, in epoch milliseconds, and on which no time limit runs out by itself. */
export function clockShowing(now: () => number): Clock {
  return { ...createSimulatedClock(0), now };
}
