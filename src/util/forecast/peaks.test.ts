import { expect, test } from 'vitest';
import { fillHistory, intoCycle } from '../../../test/support/fill-history.ts';
import { measureRecentGrowth, measureRegularPeaks } from './peaks.ts';

test.each([
  ['three days of growth', (day: number) => 40 + 12 * Math.max(0, day + 3), 12],
  ['one copy of eight hours', (day: number) => 40 + 36 * Math.min(1, Math.max(0, (day + 1.15) * 3)), 0],
  ['a refill below an earlier high', (day: number) => (day < -10 ? 80 : 40 + 12 * Math.max(0, day + 3)), -4],
])('recent growth: %s', (_, usedOn, perDay) => {
  expect(measureRecentGrowth(fillHistory(usedOn))).toBeCloseTo(perDay);
});

const isWeeklyPeak = (day: number) => intoCycle(day + 3, 7) < 0.1;

test.each([
  ['every week', isWeeklyPeak, 30, 20],
  ['only last week', (day: number) => isWeeklyPeak(day) && day > -7, 30, 0],
  ['until last week', (day: number) => isWeeklyPeak(day) && day < -7, 30, 0],
  ['every week, and right now', (day: number) => isWeeklyPeak(day) || day === 0, 30, 0],
  ['in a history of under two weeks', isWeeklyPeak, 12, 0],
])('regular peaks: %s', (_, isPeak, days, rise) => {
  const usedOn = (day: number) => 60 + day + (isPeak(day) ? 20 : 0);
  expect(measureRegularPeaks(fillHistory(usedOn, days), 1, usedOn(0))).toBeCloseTo(rise);
});
