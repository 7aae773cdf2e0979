import { once } from 'node:events';
import { createSimulatedClock } from 'fake-proxmox/simulated-clock.ts';
import { expect, test, vi } from 'vitest';
import { retryUntilSettled } from './retry.ts';

/** Returns the seconds at which the looks began, for a state that ends at `ends` and looks that take `takes`. */
async function looksAt(ends: number, takes: number): Promise<readonly number[]> {
  const clock = createSimulatedClock(0);
  const starts: number[] = [];
  const look = async (): Promise<number> => {
    const start = clock.now() / 1000;
    starts.push(start);
    await clock.sleep(takes * 1000);
    return start;
  };
  expect(await retryUntilSettled(clock, look, (start) => start < ends, 300_000)).toBe(starts.at(-1));
  return starts;
}

test.each([
  ['nothing may pass', 0, 5, [0]],
  ['it passes after two minutes', 120, 5, [0, 35, 130]],
  ['it lasts', 9_999, 5, [0, 35, 130, 285]],
  ['it lasts, and a look takes a minute', 9_999, 60, [0, 90, 180]],
  ['the first look took most of the time', 9_999, 200, [0]],
])('the looks end within five minutes if %s', async (_, ends, takes, starts) => {
  expect(await looksAt(ends, takes)).toEqual(starts);
});

test.each<[string, (signal: AbortSignal) => string]>([
  ['returns what it has', () => 'half'],
  [
    'throws',
    (signal) => {
      throw signal.reason;
    },
  ],
])('a later look is cancelled when the time is up, and the one before it stands if it %s', async (_, end) => {
  const clock = createSimulatedClock(0);
  const look = async (signal?: AbortSignal): Promise<string> => {
    if (clock.now() === 0) return 'whole';
    if (signal === undefined) return 'late';
    await clock.run(once(signal, 'abort'));
    return end(signal);
  };
  expect(await retryUntilSettled(clock, look, () => true, 300_000)).toBe('whole');
});

test("a later look that fails while there is time isn't taken for one that was cancelled", async () => {
  const clock = createSimulatedClock(0);
  const look = vi.fn<() => Promise<string>>().mockResolvedValueOnce('whole').mockRejectedValue(new RangeError());
  await expect(retryUntilSettled(clock, look, () => true, 300_000)).rejects.toThrow(RangeError);
});
