import { test } from 'vitest';
import { storyCount } from '../../support/story-count.ts';
import { playFortnights } from './fortnights.ts';

test.each([2, 3])('the verdicts on backups hold through random fortnights, with seed %i', (seed) =>
  playFortnights(seed, storyCount(25)),
);

test('the verdicts on backups hold through a random fortnight', () => playFortnights(1, 1));
