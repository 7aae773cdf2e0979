import { test } from 'vitest';
import { storyCount } from '../../support/story-count.ts';
import { playSharedMornings } from './shared-mornings.ts';

test.each([1, 2, 3, 4])(
  "each cluster announces once, and ends, the backup server's alarms that concern it, with seed %i",
  (seed) => playSharedMornings(seed, storyCount(10)),
);
