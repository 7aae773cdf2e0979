import { expect, test } from 'vitest';
import { clockDifference } from './clock-difference.ts';

test.each([
  ['a clock that is ahead', 600.4, 50, 600],
  ['a clock that is behind', -2.2, 50, -2],
  ['a difference within the rounding error', -0.9, 50, 0],
  ['a difference that a slow request could explain', 1.8, 2_000, 0],
  ['a request too slow to show that the clocks agree', 6, 12_000, undefined],
  ['a difference that even such a request shows', 47, 12_000, 47],
])('%s', (_, seconds, tookMs, shown) => {
  expect(clockDifference(seconds, tookMs)).toBe(shown);
});
