import { describe, expect, test } from 'vitest';
import type { Point, SeriesSpec } from '../../pve/metrics/read-metrics.ts';
import { digestSeries, downsample, gridOf } from './metrics-digest.ts';

const CPU: SeriesSpec = { name: 'cpu', unit: 'share' };
const point = (time: number, values: Record<string, number> = {}): Point => ({ time, values: new Map(Object.entries(values)) });
const HALF = 1_800;
const DAY = 86_400;

describe('a series whose interval changes', () => {
  // One 12-hour step at 100%, then three 30-minute steps at 0%.
  const mixed = [
    point(0, { cpu: 1 }),
    point(DAY / 2, { cpu: 0 }),
    point(DAY / 2 + HALF, { cpu: 0 }),
    point(DAY / 2 + 2 * HALF, { cpu: 0 }),
  ];

  test('weights each value by its duration', () => {
    const grid = gridOf(mixed);
    expect(grid.step).toBe(HALF);
    expect(grid.slots).toHaveLength(24 + 3);
    expect(digestSeries(grid, CPU)?.avg).toBeCloseTo(24 / 27);
  });

  test('reports each interval, ignoring the transition between them', () => {
    const points = [
      ...Array.from({ length: 3 }, (_u, i) => point(i * DAY, { cpu: 1 })),
      ...Array.from({ length: 4 }, (_u, i) => point(2.5 * DAY + i * HALF, { cpu: 1 })),
    ];
    expect(gridOf(points).resolutions).toEqual([
      { points: 2, measured: 2, step: DAY },
      { points: 4, measured: 4, step: HALF },
    ]);
  });
});

describe('digest', () => {
  const steady = Array.from({ length: 5 * 48 }, (_u, i) => point(i * HALF, { cpu: (i * HALF) / DAY / 10, max: 4 }));

  test('has min, avg, p95, max, last, trend per day and limit', () => {
    const found = digestSeries(gridOf(steady), { ...CPU, limit: 'max' });
    expect(found?.perDay).toBeCloseTo(0.1, 3);
    expect(found).toMatchObject({ min: 0, limit: 4, missing: 0, last: found?.max });
  });

  test('one day has no trend, because load varies with the time of day', () => {
    expect(digestSeries(gridOf(steady.slice(0, 48)), CPU)?.perDay).toBeUndefined();
  });

  test('a missing value is a gap, not a zero', () => {
    const found = digestSeries(gridOf([point(0, { cpu: 0.5 }), point(60), point(120), point(180, { cpu: 0.5 })]), CPU);
    expect(found).toMatchObject({ min: 0.5, avg: 0.5, missing: 0.5 });
    expect(found?.spark).toContain('·');
  });

  test('the API reports pressure as a percentage', () => {
    expect(
      digestSeries(gridOf([point(0, { p: 50 }), point(60, { p: 50 })]), { name: 'p', unit: 'share', percent: true })?.avg,
    ).toBe(0.5);
  });

  test('a series without values has no digest', () => {
    expect(digestSeries(gridOf([point(0), point(60)]), CPU)).toBeUndefined();
    expect(digestSeries(gridOf([]), CPU)).toBeUndefined();
  });
});

test('an absurd time span does not create a huge grid', () => {
  expect(gridOf([point(1, { cpu: 1 }), point(2, { cpu: 1 }), point(2_000_000_000, { cpu: 1 })]).slots.length).toBeLessThan(
    45_000,
  );
});

test('downsampling averages the values and leaves gaps empty', () => {
  const points = Array.from({ length: 120 }, (_u, i) => (i < 60 ? point(i * 60, { cpu: i % 2 }) : point(i * 60)));
  const rows = downsample(gridOf(points), [CPU], 60);
  expect(rows).toHaveLength(60);
  expect(rows[0]).toEqual({ time: -60, cpu: 0.5, cpu_low: 0, cpu_high: 1 });
  expect(rows[59]).toEqual({ time: 117 * 60 });
});

test("a flat series' sparkline is as low as its level", () => {
  const grid = gridOf([0, HALF].map((time) => point(time, { cpu: 0.001, mem: 1, maxmem: 7 })));
  const memory: SeriesSpec = { name: 'mem', unit: 'bytes', limit: 'maxmem' };
  expect([CPU, memory].map((series) => digestSeries(grid, series)?.spark)).toEqual(['▁▁', '▂▂']);
});
