import { test } from 'vitest';
import { CHANGES, playChanges } from './asking-again.ts';

test('15 s after each change, a running server answers as a new one would, or dates its data', () =>
  playChanges(Object.keys(CHANGES)));
