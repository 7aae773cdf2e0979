import { test } from 'vitest';
import { storyCount } from '../../support/story-count.ts';
import { checkRandomConditions, checkRandomGroups, openFleet } from './random-fleet.ts';

const QUESTIONS_PER_CLUSTER = 15;
const seeds = Array.from({ length: storyCount(60) }, (_, seed) => [seed, seed % 3 > 0]);

test.each(seeds)(
  'where= and by= agree with the plans of cluster %i (a node offline, agents silent: %s)',
  async (seed, hasTrouble) => {
    const fleet = await openFleet(seed, { hasTrouble });
    for (let asked = 0; asked < QUESTIONS_PER_CLUSTER; asked += 1) {
      await checkRandomConditions(fleet);
      await checkRandomGroups(fleet);
    }
  },
);
