import { describe, expect, test } from 'vitest';
import { fillHistory, intoCycle } from '../../../test/support/fill-history.ts';
import { forecast } from './forecast.ts';
import type { FillPoint } from './history.ts';

const DAY = 86_400;
const START = 2_000_000_000 - (2_000_000_000 % DAY);
const GB = 1e9;

/** One value every two hours for the given number of days. */
function series(days: number, used: (day: number, hour: number) => number): FillPoint[] {
  return Array.from({ length: days * 12 }, (_, i) => ({ time: START + i * 7_200, used: used(i / 12, (i * 2) % 24) }));
}

/** Deterministic noise in [-1, 1]. */
const noise = (x: number): number => ((Math.sin(x * 12.9898) * 43_758.5453) % 1) * 2 - 1;

describe('forecast', () => {
  test('growth that stopped over a week ago is no forecast to act on', () => {
    const levelled = series(30, (day) => 500 * GB + Math.min(day, 20) * 10 * GB);
    expect(forecast(levelled, 800 * GB, 100 * GB)).toMatchObject({ trend: 'growing', confidence: 'low' });
  });

  test('forecasts the fill date with high confidence after a month of steady growth', () => {
    const f = forecast(
      series(30, (day) => 500 * GB + day * 10 * GB),
      1_000 * GB,
      // 200 GB are unused, but the file system reserves half of that.
      100 * GB,
    );
    expect(f).toMatchObject({ trend: 'growing', confidence: 'high' });
    expect((f.perDay ?? 0) / GB).toBeCloseTo(10, 3);
    expect((f.fullIn ?? 0) / DAY).toBeCloseTo(10, 3);
  });

  test('isolated outliers do not change the growth rate', () => {
    const f = forecast(
      series(30, (day) => 500 * GB + day * 10 * GB + (Math.floor(day) === 12 ? 400 * GB : 0)),
      2_000 * GB,
      900 * GB,
    );
    expect((f.perDay ?? 0) / GB).toBeGreaterThan(9);
    expect((f.perDay ?? 0) / GB).toBeLessThan(11);
  });

  test.each<[string, FillPoint[], string, string | undefined]>([
    ['constant', series(30, () => 400 * GB), 'flat', undefined],
    ['constant with a little noise', series(30, (day) => 400 * GB + noise(day) * GB), 'flat', undefined],
    ['shrinking', series(30, (day) => 900 * GB - day * 10 * GB), 'shrinking', undefined],
    ['a sawtooth from pruning', series(30, (day) => 300 * GB + (day % 5) * 100 * GB), 'noisy', undefined],
    ['two days only', series(2, (day) => day * 100 * GB), 'short-history', undefined],
    ['no measurements', [], 'short-history', undefined],
    ['ten days of clear growth', series(10, (day) => 300 * GB + day * 20 * GB), 'growing', 'medium'],
    ['five days of clear growth', series(5, (day) => 300 * GB + day * 20 * GB), 'growing', 'low'],
    [
      'growth with a lot of noise',
      series(30, (day) => 300 * GB + day * 8 * GB + noise(Math.floor(day)) * 36 * GB),
      'growing',
      'low',
    ],
    [
      'growth that would take over a decade to fill the storage',
      series(30, (day) => 10 * GB + day * 0.2 * GB),
      'flat',
      undefined,
    ],
  ])('%s: %#', (_what, points, trend, confidence) => {
    const f = forecast(points, 1_000 * GB, 900 * GB);
    expect(f.trend).toBe(trend);
    expect(f.confidence).toBe(confidence);
    expect(f.fullIn === undefined).toBe(trend !== 'growing');
  });

  test('a storage that is already full is full now, not in the past', () => {
    expect(
      forecast(
        series(30, (day) => 900 * GB + day * 10 * GB),
        1_000 * GB,
        0,
      ).fullIn,
    ).toBe(0);
  });

  test('a storage of size 0 has no forecast', () => {
    expect(
      forecast(
        series(30, (day) => day),
        0,
        0,
      ).trend,
    ).toBe('short-history');
  });
});

/** Forecasts a history that is given in per cent. */
function forecastOf(usedOn: (day: number) => number, days = 30) {
  const result = forecast(fillHistory(usedOn, days), 100, 100 - usedOn(0));
  return { ...result, daysLeft: result.fullIn && result.fullIn / DAY };
}

describe('a runaway', () => {
  const runaway =
    (perDay: number, from = 40) =>
    (day: number) =>
      from + perDay * Math.max(0, day + 3);

  test('overrules a level month', () => {
    expect(forecastOf(runaway(12))).toMatchObject({ daysLeft: 2, perDay: 12, overDays: 2, confidence: 'medium' });
  });

  test.each([
    ['leaves over a week of room', runaway(5), 30],
    ['has only ten days to compare with', runaway(12), 10],
    ['is negligible', runaway(0.3, 98), 30],
    ['is the usual rate', (day: number) => 90 + 2 * day, 30],
  ])('is not growth that %s', (_, usedOn, days) => {
    expect(forecastOf(usedOn, days).overDays).not.toBe(2);
  });
});

describe('nightly peaks', () => {
  const withPeaks = (height: number) => (day: number) => 70 + 0.5 * day + (intoCycle(day + 0.3, 1) < 0.1 ? height : 0);

  test('fill a storage long before its usual level does', () => {
    expect(forecastOf(withPeaks(25))).toMatchObject({
      daysLeft: expect.closeTo(10),
      peakRise: expect.closeTo(25, 0),
      overDays: 30,
    });
  });

  test("that reach the top don't make it full now", () => {
    expect(forecastOf(withPeaks(30)).daysLeft).toBe(3.5);
  });

  test("aren't mentioned while they are small", () => {
    expect(forecastOf(withPeaks(5))).toMatchObject({ daysLeft: expect.closeTo(50), peakRise: undefined });
  });
});

test("a new storage's growth counts only while it goes on", () => {
  expect(forecastOf((day) => 2 + 10 * Math.min(6, day + 9), 9).confidence).toBe('low');
  expect(forecastOf((day) => 2 + 7 * (day + 9), 9).confidence).toBe('medium');
});

test("an established storage's growth counts after a quiet weekend too", () => {
  expect(forecastOf((day) => 80 + 2 * Math.min(-2, day)).confidence).toBe('high');
});

test('a clean-up since the last sample ends a runaway', () => {
  const history = fillHistory((day) => 40 + 12 * Math.max(0, day + 3));
  expect(forecast(history, 100, 70).fullIn).toBeUndefined();
});

test('a distant date has low confidence if growth has sped up', () => {
  expect(forecastOf((day) => 80 + 0.3 * day + 2.4 * Math.max(-10, day))).toMatchObject({ trend: 'growing', confidence: 'low' });
});

test("a new storage's growth since its last sample counts", () => {
  const history = fillHistory((day) => 60 + 5 * Math.min(-1, day), 10);
  expect([55, 65].map((used) => forecast(history, 100, 100 - used).confidence)).toEqual(['low', 'medium']);
});

test.each([
  ['a runaway pauses on top of slow growth', (day: number) => 76 + 0.2 * day + 12 * Math.max(-3, Math.min(0, day + 1)), 30, true],
  ['it is four days old, and 17 from full', (day: number) => 32 + 4 * day, 4, true],
  ['it is 25 days from full', (day: number) => 75 + day, 30, false],
])('whether a storage is still filling if %s', (_, usedOn, days, isStillFilling) => {
  expect(forecastOf(usedOn, days)).toMatchObject({ isStillFilling });
});
