import { test } from 'vitest';
import { storyCount } from '../../support/story-count.ts';
import { play, playFaultsThatComeAndGo, playMornings, playSwitches } from './random-mornings.ts';

/** The numbers with which the events choose a storage and its state, or a node. */
const [NAS_SLEEPS, NAS_DIES, PBS_SLEEPS] = [3, 6, 7];
const [N2_IS_OFF, N3_IS_OFF, TO_N2] = [2, 3, 1];

test.each([2, 3, 4, 5])('every lasting alarm is announced once, and ends with a word, with seed %i', (seed) =>
  playMornings(seed, storyCount(10)),
);

test.each([2, 3])('switching off a firewall, a job, HA or replication resolves nothing, with seed %i', (seed) =>
  playSwitches(seed, storyCount(10)),
);

test('a warning that comes and goes costs four messages, or five if its job fails often', () =>
  playFaultsThatComeAndGo(1, storyCount(8)));

// None of the first fifth has mornings like those of these two stories.
test('an alarm that missing data puts in doubt for days is still announced', () =>
  play([
    [
      ['switch a volume', 2],
      ['leave a lock', 0],
    ],
    [],
    [],
    [],
    [['switch a storage', 0, PBS_SLEEPS], ['accept what is away']],
    [],
    [],
    [['break a backup', 3], ['switch the unused storage']],
    [],
    [['switch a node', 0, N2_IS_OFF]],
    [
      ['switch a volume', 2],
      ['make a backup fail every other night', 1],
    ],
    [['break another backup instead', 2]],
  ]));

test("a job's storage that is away for longer than usual is announced while a node is off", () =>
  play([
    [],
    [['make a backup fail every other night', 1]],
    [['leave a lock', 1]],
    [],
    [['make a backup fail every other night', 3]],
    [['switch a storage', 0, NAS_SLEEPS]],
    [['leave a lock', 0]],
    [['switch the unused storage']],
    [
      ['switch a node', 0, N3_IS_OFF],
      ['switch a storage', 0, NAS_DIES],
    ],
    [['switch the unused storage'], ['move a guest', 4, TO_N2]],
    [],
    [],
  ]));

test('every lasting alarm is announced once, and ends with a word, through twelve random mornings', () => playMornings(1, 1));

test('switching off a firewall, a job, HA or replication resolves nothing, through twelve random mornings', () =>
  playSwitches(1, 1));
