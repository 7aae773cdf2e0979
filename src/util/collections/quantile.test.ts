import { expect, test } from 'vitest';
import { median, quantile } from './quantile.ts';

test('quantiles are interpolated between values', () => {
  expect(quantile([1, 2, 3, 4], 0.5)).toBe(2.5);
  expect(quantile([5], 0.95)).toBe(5);
  expect(quantile([], 0.5)).toBe(0);
  expect(median([3, 1, 2])).toBe(2);
});
