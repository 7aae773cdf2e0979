import { test } from 'vitest';
import { storyCount } from '../../support/story-count.ts';
import { playFaultsThatComeAndGo, playMornings } from './random-mornings.ts';

test.each([2, 3, 4, 5])('every lasting alarm is announced, and only once, with seed %i', (seed) =>
  playMornings(seed, storyCount(10)),
);

test('a warning that comes and goes costs four messages, or five if its job fails often', () =>
  playFaultsThatComeAndGo(1, storyCount(8)));
