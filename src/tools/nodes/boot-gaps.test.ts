import { expect, test } from 'vitest';
import { cutsChecksShort } from './boot-gaps.ts';

test.each([
  ['failed', true],
  ['late', true],
  ['spared', true],
  ['late-guests', true],
  ['no-budget', true],
  ['denied', false],
  ['down', false],
  ['off', false],
  ['silent-agent', false],
])('a gap with the cause %s cuts the checks short: %s', (cause, isCutShort) => {
  expect(cutsChecksShort({ cause })).toBe(isCutShort);
});
