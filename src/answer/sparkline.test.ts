import { describe, expect, it } from 'vitest';
import { digest, sparkline } from './sparkline.ts';

describe('sparkline', () => {
  it.each([
    ['rises from zero', [0, 1, 2, 3, 4, 5, 6, 7], 8, {}, '▁▂▃▄▅▆▇█'],
    ['gaps are not zeros', [0, undefined, null, Number.NaN, 7], 8, {}, '▁···█'],
    ['a slice shows its highest value', [0, 2, 7, 0, 0, 0], 3, {}, '▃█▁'],
    ['ignores gaps within a slice', [7, undefined, 0, 0], 2, {}, '█▁'],
    ['the scale starts at zero, so steady values are flat', [50, 51, 50], 3, {}, '███'],
    ['all zero', [0, 0], 2, {}, '▁▁'],
    ['negative values', [-7, 0], 2, {}, '▁█'],
    ['scales to a given range', [0, 0.5, 1], 3, { min: 0, max: 1 }, '▁▅█'],
    ['values outside the range are clamped', [-1, 2], 2, { min: 0, max: 1 }, '▁█'],
    ['only gaps', [undefined, undefined], 2, {}, '··'],
    ['no values', [], 10, {}, ''],
    ['zero width', [1, 2], 0, {}, ''],
  ])('%s', (_, values, width, range, line) => expect(sparkline(values, width, range)).toBe(line));

  it('has the requested width', () => {
    const values = Array.from({ length: 1440 }, (_, i) => Math.sin(i / 100));
    for (const width of [1, 7, 60, 1440]) expect(sparkline(values, width)).toHaveLength(width);
  });
});

describe('digest', () => {
  it('computes every statistic for a straight line', () => {
    expect(digest([1, 2, 3, 4, 5])).toEqual({ count: 5, gaps: 0, min: 1, avg: 3, p95: 5, max: 5, last: 5, trend: 1 });
  });

  it('counts gaps as time steps, not as values', () => {
    expect(digest([undefined, 2, null, 6, Number.NaN])).toEqual({
      count: 2,
      gaps: 3,
      min: 2,
      avg: 4,
      p95: 6,
      max: 6,
      last: 6,
      trend: 2,
    });
  });

  it('returns only counts if there are no values', () => {
    expect(digest([])).toEqual({ count: 0, gaps: 0 });
    expect(digest([undefined, null])).toEqual({ count: 0, gaps: 2 });
  });

  it('reports no trend for a single value', () => {
    expect(digest([7])).toEqual({ count: 1, gaps: 0, min: 7, avg: 7, p95: 7, max: 7, last: 7 });
  });

  it('uses the nearest rank as p95', () => {
    const values = Array.from({ length: 100 }, (_, i) => 100 - i);
    expect(digest(values).p95).toBe(95);
  });

  it('keeps the average between the minimum and the maximum', () => {
    const { min, avg, max } = digest(Array(3).fill(0.1));
    expect([min, avg, max]).toEqual([0.1, 0.1, 0.1]);
  });

  it('handles a hundred thousand values', () =>
    expect(digest(Array.from({ length: 100_000 }, (_, i) => i)).trend).toBeCloseTo(1, 6));
});
