import { expect, test } from 'vitest';
import { samplesOf } from './watched.ts';

/** A node with 64 GiB. Each point has the average and the highest of its total use and of its ZFS cache, in GiB. */
function highestUseOf(...figures: number[][]) {
  const valuesOf = (memused: number, arcsize: number) => new Map(Object.entries({ memtotal: 64, memused, arcsize }));
  const points = figures.map(([used, cache, topUsed = used, topCache = cache], at) => ({
    time: 1800 * at,
    values: valuesOf(used, cache),
    highest: valuesOf(topUsed, topCache),
  }));
  return samplesOf(points, 'node', 'memused').map(({ highest }) => 64 * highest);
}

/** 16 GiB are used besides the cache. ZFS never gives back the last 2 GiB of that, so 18 count as used. */
const USUAL = [48, 32];
const BURST = [49, 30, 63, 32];

test('a reboot that empties the cache is no peak', () => {
  expect(highestUseOf(USUAL, [30, 14, 48, 32], [32, 16, 44, 28], USUAL)).toEqual([18, 18, 18, 18]);
});

test('a rise of up to 2% of the memory is no burst', () => {
  expect(highestUseOf(USUAL, [30, 14, 49, 32], USUAL)).toEqual([18, 19, 18]);
});

test('a burst that squeezes the cache is a peak, also if it falls into two points', () => {
  expect(highestUseOf(USUAL, BURST, USUAL)).toEqual([18, 35, 18]);
  expect(highestUseOf(USUAL, USUAL, BURST, BURST, USUAL, USUAL)).toEqual([18, 18, 35, 35, 18, 18]);
});

test.each([
  ['after the cache has grown', [[40, 24], [40, 24], USUAL, [30, 14, 48, 32], [22, 6], [24, 8]]],
  [
    'on a full node, at the start of the history',
    [
      [60, 44],
      [40, 24, 60, 44],
      [22, 6],
      [24, 8],
    ],
  ],
])('a reboot is no burst in two points %s', (_, figures) => {
  expect(Math.max(...highestUseOf(...figures))).toBe(18);
});
