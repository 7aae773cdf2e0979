import { onTestFinished, vi } from 'vitest';
import { systemClock } from '../../src/util/time/clock.ts';
import { LIMIT_MS } from '../../src/util/time/limits.ts';

/** Anything shorter is a poll, which must still take its time. */
const PAUSE_MS = 10_000;

/**
 * For the rest of the test, a report's pauses between its looks, and before it sends again, take no time.
 *
 * @param meanwhile what happens during each pause
 * @returns the pauses so far, in milliseconds
 */
export function skipPauses(meanwhile: (ms: number) => void = () => undefined): readonly number[] {
  const pauses: number[] = [];
  const { sleep } = systemClock;
  const spy = vi.spyOn(systemClock, 'sleep').mockImplementation(async (ms) => {
    if (ms < PAUSE_MS && !LIMIT_MS.beforeResend.some((pause) => pause === ms)) return sleep(ms);
    pauses.push(ms);
    return meanwhile(ms);
  });
  onTestFinished(() => spy.mockRestore());
  return pauses;
}
