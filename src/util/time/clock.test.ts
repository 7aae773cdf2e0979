import { expect, onTestFinished, test } from 'vitest';
import { abortAfter, systemClock, waitAtMost } from './clock.ts';

/** Those that keep the program from ending. */
const countTimers = (): number => process.getActiveResourcesInfo().filter((kind) => kind === 'Timeout').length;

test.each([
  [false, 1],
  [true, 0],
])('with inBackground %s, %i more timers keep the program running', (inBackground, more) => {
  const before = countTimers();
  onTestFinished(systemClock.after(60_000, () => undefined, { inBackground }));
  expect(countTimers() - before).toBe(more);
});

test("a signal's time limit doesn't keep the program running", () => {
  const before = countTimers();
  abortAfter(systemClock, 60_000);
  expect(countTimers()).toBe(before);
});

test('a wait that has ended leaves no timer, whether its work succeeded or failed', async () => {
  const before = countTimers();
  const works = [Promise.resolve('done'), Promise.reject(new Error('failed'))];
  await Promise.allSettled(works.map((work) => waitAtMost(systemClock, 60_000, work)));
  expect(countTimers()).toBe(before);
});
