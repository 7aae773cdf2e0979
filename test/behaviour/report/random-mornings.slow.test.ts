import { test } from 'vitest';
import { playMornings } from './random-mornings.ts';

test.each([2, 3, 4, 5])('every lasting alarm is announced, and only once, with seed %i', (seed) => playMornings(seed, 10));
