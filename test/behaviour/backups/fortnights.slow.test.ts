import { test } from 'vitest';
import { playFortnights } from './fortnights.ts';

test.each([2, 3])('the verdicts on backups hold through random fortnights, with seed %i', (seed) => playFortnights(seed, 25));
