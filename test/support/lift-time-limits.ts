import { afterAll, vi } from 'vitest';
import { systemClock } from '../../src/util/time/clock.ts';
import { untimedClock } from './clocks.ts';

/** For the rest of the file, commands and HTTPS harnesses wait for their answers however busy the machine is. */
export function liftTimeLimits(): void {
  const spy = vi.spyOn(systemClock, 'after').mockImplementation(untimedClock.after);
  afterAll(() => spy.mockRestore());
}
