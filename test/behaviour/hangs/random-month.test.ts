import { test } from 'vitest';
import { blockingReads, playRandomDays, playSlowListings } from './random-month.ts';

test.each([1, 2])('in random month %i, a worker stays free, and one passing loss heals', (seed) =>
  playRandomDays(seed, 30, blockingReads()),
);

test('a week of 40 s listings hides no failing disk', () => playSlowListings(1, 7, blockingReads()));
