import { expect, test } from 'vitest';
import { daysMeant, secondsIn } from './typed-times.ts';

test.each([
  ['90m', 5_400],
  ['1.5 H', 5_400],
  ['90 days', 90 * 86_400],
  ['2w', 14 * 86_400],
  ['3 months', 90 * 86_400],
  ['1y', 365 * 86_400],
  ['an hour', 3_600],
  ['90', undefined],
  ['d', undefined],
  ['2 dogs', undefined],
])('the period %s', (typed, seconds) => {
  expect(secondsIn(typed)).toBe(seconds);
});

test.each(['2027-1-31', '2027/01/31', '31.01.2027', '31. 1. 2027', '1/31/2027', '31 Jan 2027', 'January 31st, 2027'])(
  '%s is one day',
  (typed) => expect(daysMeant(typed)).toEqual(['2027-01-31']),
);

test('a date has two readings only if they differ', () => {
  expect(daysMeant('01/02/2027')).toEqual(['2027-02-01', '2027-01-02']);
  expect(daysMeant('02/02/2027')).toEqual(['2027-02-02']);
  expect(daysMeant('2027/01/02')).toEqual(['2027-01-02']);
  expect(daysMeant('2 Jan 2027')).toEqual(['2027-01-02']);
});

test.each(['2027-02-30', '2027-13-01', '2027-00-10', '31.01.27', '1 Ju 2027', '2027-01', 'soon'])('%s is no date', (typed) => {
  expect(daysMeant(typed)).toEqual([]);
});
