import { expect, test } from 'vitest';
import { isCpuRise } from './cpu-rise.ts';

test.each([
  ['cpu', 0.1, 0.4, true],
  ['cpu', 0.02, 0.12, false],
  ['cpu', 0.4, 0.7, false],
  ['memused', 0.1, 0.4, false],
])('%s from %d to %d is a rise of CPU use: %s', (name, before, after, expected) => {
  const series = { name, minChange: 0 };
  expect(isCpuRise({ kind: 'step', from: 0, to: 1, before, after, series, isSevere: false, isLessCache: false })).toBe(expected);
});
