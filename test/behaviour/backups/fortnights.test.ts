import { test } from 'vitest';
import { playFortnights } from './fortnights.ts';

test('the verdicts on backups hold through a random fortnight', () => playFortnights(1, 1));
