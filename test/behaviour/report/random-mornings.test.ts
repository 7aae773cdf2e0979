import { test } from 'vitest';
import { playMornings } from './random-mornings.ts';

test('every lasting alarm is announced, and only once, through twelve random mornings', () => playMornings(1, 1));
