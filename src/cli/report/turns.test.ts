import { createSimulatedClock } from 'fake-proxmox/simulated-clock.ts';
import { expect, test } from 'vitest';
import { createTurns } from './turns.ts';

/** Returns the second at which each job began. A job is its number of steps, and the milliseconds that each takes. */
function startsOf(...jobs: (readonly [number, number])[]): Promise<readonly number[]> {
  const clock = createSimulatedClock(0);
  const takeTurn = createTurns(clock);
  const starts = jobs.map(([steps, ms]) =>
    takeTurn(async (noteStep) => {
      const start = clock.now() / 1000;
      for (let step = 0; step < steps; step += 1) await clock.sleep(ms).then(noteStep);
      return start;
    }),
  );
  return clock.run(Promise.all(starts));
}

test('a job that makes progress keeps its turn', async () => {
  expect(await startsOf([90, 100], [1, 1_000], [1, 1])).toEqual([0, 9, 10]);
});

test('a job that hangs or crawls goes on beside the next', async () => {
  expect(await startsOf([1, 300_000], [60, 1_500], [1, 1])).toEqual([0, 2, 4]);
});

test('a job that fails ends only its own turn', async () => {
  const takeTurn = createTurns(createSimulatedClock(0));
  const results = await Promise.allSettled([takeTurn(() => Promise.reject(new Error('no'))), takeTurn(async () => 1)]);
  expect(results.map(({ status }) => status)).toEqual(['rejected', 'fulfilled']);
});
