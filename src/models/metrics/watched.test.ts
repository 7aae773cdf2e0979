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

test('a burst that squeezes the cache is a peak, also in the latest point or in two', () => {
  expect(highestUseOf(USUAL, BURST, USUAL)).toEqual([18, 35, 18]);
  expect(highestUseOf(USUAL, BURST)).toEqual([18, 35]);
  expect(highestUseOf(USUAL, BURST, BURST, USUAL)).toEqual([18, 33, 33, 18]);
});

test('the highest use is never below the average, however much the cache shrank', () => {
  const squeezed = [60, 20, 60, 44];
  expect(highestUseOf([60, 44], squeezed, [60, 44])).toEqual([18, 42, 18]);
});

const EMPTY_CACHE = [22, 6];
const CRASH = [40, 24, 60, 44];

test.each([
  ['after a backup has filled the cache', [USUAL, USUAL, [54, 38, 60, 44], CRASH, EMPTY_CACHE, EMPTY_CACHE]],
  ['in the first point', [CRASH, EMPTY_CACHE]],
])('a reboot %s is no peak', (_, figures) => {
  expect(Math.max(...highestUseOf(...figures))).toBe(18);
});
