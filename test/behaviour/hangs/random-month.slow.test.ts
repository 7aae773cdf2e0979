import { test, vi } from 'vitest';
import { storyCount } from '../../support/story-count.ts';
import { blockingReads, playRandomDays, playSlowListings, wholeReports } from './random-month.ts';

// Thirty whole reports take minutes on a busy machine.
vi.setConfig({ testTimeout: 900_000 });

const SEEDS = Array.from({ length: storyCount(21) }, (_, index) => 2 + index);

test.each(SEEDS)('in random month %i, a worker stays free, and one passing loss heals', (seed) =>
  playRandomDays(seed, 30, blockingReads()),
);

test.each([1, 2].slice(0, storyCount(2)))('in random month %i, the reports also name whatever stays unread', (seed) =>
  playRandomDays(seed, 30, wholeReports()),
);

test('a month of 40 s listings hides no failing disk from the reports', () => playSlowListings(2, 30, wholeReports()));
