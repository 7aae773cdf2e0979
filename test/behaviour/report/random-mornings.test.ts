import { test } from 'vitest';
import { playMornings, playSwitches } from './random-mornings.ts';

test('every lasting alarm is announced once, and ends with a word, through twelve random mornings', () => playMornings(1, 1));

test('switching off a firewall, a job, HA or replication resolves nothing, through twelve random mornings', () =>
  playSwitches(1, 1));
