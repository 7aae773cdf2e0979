import { expect, test } from 'vitest';
import { fillHistory, intoCycle } from '../../../test/support/fill-history.ts';
import { FAIR_FIT, measureGrowth } from './growth.ts';
import { mediansByDay } from './history.ts';

const growthOf = (usedOn: (day: number) => number, days = 30) => measureGrowth(mediansByDay(fillHistory(usedOn, days)));
const cleanedUp = (day: number) => 82 + 2 * day + (day <= -12 ? 30 : 0);

test.each([
  ['a straight line', (day: number) => 80 + 2 * day, 2, 1],
  ['one clean-up', cleanedUp, 2, FAIR_FIT],
  ['a weekly trim', (day: number) => 50 + 0.5 * day + 4 * intoCycle(day + 0.01, 7), 0.5, FAIR_FIT],
])('finds the growth in a history with %s', (_, usedOn, perDay, fit) => {
  expect(growthOf(usedOn)).toEqual({ perDay: expect.closeTo(perDay), fit: expect.closeTo(fit) });
});

test.each([
  ['a cycle of six days', (day: number) => 40 + 8 * intoCycle(day + 5, 6), 30],
  ['disks that take turns each week', (day: number) => 20 + 15 * intoCycle(Math.ceil(day / 7) + 1, 4), 30],
  ['a clean-up in a history too short to compare weeks', (day: number) => cleanedUp(day - 9), 18],
])('finds no steady growth in %s', (_, usedOn, days) => {
  expect(growthOf(usedOn, days).fit).toBeLessThan(FAIR_FIT);
});

test('a partial first day is left out', () => {
  const history = fillHistory((day) => (day <= -2 ? 90 : 40), 2.125);
  expect(mediansByDay(history).map(({ used }) => used)).toEqual([40, 40]);
});
