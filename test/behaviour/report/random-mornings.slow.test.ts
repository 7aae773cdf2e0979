import { test } from 'vitest';
import { playFaultsThatComeAndGo, playMornings } from './random-mornings.ts';

test.each([2, 3, 4, 5])('every lasting alarm is announced, and only once, with seed %i', (seed) => playMornings(seed, 10));

test('a warning that comes and goes costs four messages, or five if its job fails often', () => playFaultsThatComeAndGo(1, 8));
