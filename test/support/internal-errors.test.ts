import { expect, test } from 'vitest';
import { reportedTraces } from '../../src/api/internal-errors.ts';
import { checkInternalErrors, expectInternalError } from './internal-errors.ts';

test('an internal error that nobody expects fails the check', () => {
  reportedTraces.add('TypeError: a bug');
  expect(checkInternalErrors).toThrow(/a bug/);
});

test('an expected error passes', () => {
  expectInternalError(/on purpose/);
  reportedTraces.add('Error: on purpose');
});

test('the check has run after the test before this one', () => {
  expect([...reportedTraces]).toEqual([]);
});
