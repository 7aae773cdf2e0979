import { test } from 'vitest';
import { blockingReads, playRandomDays, playSlowListings } from './random-month.ts';

test('in a random month, a worker stays free, and one passing loss heals', () => playRandomDays(1, 30, blockingReads()));

test('a week of 40 s listings hides no failing disk', () => playSlowListings(1, 7, blockingReads()));
