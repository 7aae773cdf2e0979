import { test } from 'vitest';
import { playMornings } from './random-mornings.ts';

test('every lasting alarm is announced once, and ends with a word, through twelve random mornings', () => playMornings(1, 1));
