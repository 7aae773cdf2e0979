import { expect, test } from 'vitest';
import { parseAcceptRequest } from './accept/arguments.ts';

const untilOf = (until: string) => parseAcceptRequest(['B13', '101'], { reason: 'r', until }, Date.parse('2026-11-30T12:00Z'));

test.each([
  ['31.01.2027', '2027-01-31'],
  ['2w', '2026-12-14'],
  ['1y', '2027-11-30'],
  ['Tomorrow', '2026-12-01'],
  ['0d', '2026-11-30'],
])('--until %s ends on %s', (typed, until) => {
  expect(untilOf(typed)).toMatchObject({ until });
});

test.each([
  ['01/02/2027', /2027-02-01.*2027-01-02/],
  ['3m', /3mo/],
  ['99999y', /90d/],
  ['29.11.2026', /2026-11-29/],
])('--until %s is refused', (typed, named) => {
  expect(() => untilOf(typed)).toThrow(named);
});
