import { describe, expect, test } from 'vitest';
import { GIB, storage } from '../../../test/support/health-facts.ts';
import { type FillPoint, forecast, forecastStorages } from './forecast.ts';
import { median, quantile } from './shape/samples.ts';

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

test('quantiles are interpolated between values', () => {
  expect(quantile([1, 2, 3, 4], 0.5)).toBe(2.5);
  expect(quantile([5], 0.95)).toBe(5);
  expect(quantile([], 0.5)).toBe(0);
  expect(median([3, 1, 2])).toBe(2);
});

test('storages on the same file system share a fill date; others are forecast separately', () => {
  const dir = (name: string, size: number) =>
    storage(name, { plugin: 'dir', shared: false, nodes: ['a'], used: 60 * GIB, total: size * GIB });
  const [local, fast, other] = [dir('local', 100), dir('fast', 100), dir('other', 200)];
  const history = (perDay: number) =>
    series(30, (day) => (30 + day * perDay) * GIB).map(({ time, used }) => ({ time, values: new Map([['used', used]]) }));
  const forecasts = forecastStorages(
    [
      { storage: local, points: history(0) },
      { storage: fast, points: history(1) },
      { storage: other, points: history(0) },
    ],
    new Map([local, fast, other].map((one) => [one, 40 * GIB])),
  );
  expect(forecasts.map((one) => Math.round((one.forecast?.fullIn ?? 0) / DAY))).toEqual([40, 40, 0]);
});
