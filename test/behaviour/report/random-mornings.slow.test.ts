import { test } from 'vitest';
import { storyCount } from '../../support/story-count.ts';
import { playFaultsThatComeAndGo, playMornings, playSwitches } from './random-mornings.ts';

test.each([2, 3, 4, 5])('every lasting alarm is announced once, and ends with a word, with seed %i', (seed) =>
  playMornings(seed, storyCount(10)),
);

test.each([2, 3])('switching off a firewall, a job, HA or replication resolves nothing, with seed %i', (seed) =>
  playSwitches(seed, storyCount(10)),
);

test('a warning that comes and goes costs four messages, or five if its job fails often', () =>
  playFaultsThatComeAndGo(1, storyCount(8)));

// None of the first fifth has such a morning.
test('an alarm that missing data puts in doubt for days is still announced', () => playMornings(3, 1, '7'));
test("a job's storage that is away for longer than usual is announced while a node is off", () => playMornings(3, 1, '6'));

test('every lasting alarm is announced once, and ends with a word, through twelve random mornings', () => playMornings(1, 1));

test('switching off a firewall, a job, HA or replication resolves nothing, through twelve random mornings', () =>
  playSwitches(1, 1));
