import { expect, test } from 'vitest';
import { fillHistory } from '../../../test/support/fill-history.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { forecastOf } from './forecast.ts';

const row = { 'estimated-full-date': 92 * DAY, 'history-delta': HOUR };

test.each([
  ['a runaway', (day: number) => 0.5 + 0.06 * Math.max(0, day + 5), 30, 3],
  ['first backups that have ended', (day: number) => 0.1 * Math.min(6, day + 9), 9, undefined],
])("a datastore's history overrules the server's estimate: %s", (_, usedOn, days, daysLeft) => {
  const fullAt = forecastOf({ ...row, history: fillHistory(usedOn, days).map(({ used }) => used) }, usedOn(0), 0);
  expect(fullAt && Math.round(fullAt / DAY)).toBe(daysLeft);
});

test("without a history, the server's estimate counts unless it has passed", () => {
  expect([0, 93 * DAY].map((now) => forecastOf(row, 0.5, now))).toEqual([92 * DAY, undefined]);
});
