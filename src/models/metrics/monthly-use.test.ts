import { describe, expect, test } from 'vitest';
import { parsePoints } from '../../pve/metrics/read-metrics.ts';
import { DAY, HOUR, MINUTE } from '../../util/time/durations.ts';
import { averageMonthlyUse } from './monthly-use.ts';

const GIB = 2 ** 30;
const MIDNIGHT = Date.UTC(2026, 10, 30) / 1000;
const BUSY = { cpu: 0.5, maxcpu: 4, mem: 6 * GIB };
const OFF = { maxcpu: 4 };
const running = { uptime: 2 * DAY, maxCpu: 8 };

describe.each([
  ['before release 9', 12 * HOUR, 70],
  ['since release 9', 30 * MINUTE, 1440],
])('%s', (_, interval, length) => {
  /** `valuesAt` is given the age of a point's end in days. */
  function average(valuesAt, { guest = running, createdAt = 0, now = MIDNIGHT } = {}) {
    const times = Array.from({ length }, (_, index) => MIDNIGHT - index * interval);
    const points = parsePoints(times.map((time) => ({ time, ...valuesAt((MIDNIGHT - time) / DAY) })));
    return averageMonthlyUse(guest, points, createdAt, now);
  }

  test('a steady guest has its steady use, also while an interval is under way', () => {
    const steady = { cpus: 2, memory: 6 * GIB };
    expect([average(() => BUSY), average(() => BUSY, { now: MIDNIGHT + interval / 2 })]).toEqual([steady, steady]);
  });

  test('time that it was off counts as no use, and older points as nothing', () => {
    expect(average((age) => (age < 10 || age >= 30 ? BUSY : OFF))).toEqual({ cpus: 2 / 3, memory: 2 * GIB });
  });

  test("time before its creation counts as no use, although it has an earlier guest's points", () => {
    expect(average(() => BUSY, { createdAt: MIDNIGHT - 15 * DAY })).toEqual({ cpus: 1, memory: 3 * GIB });
  });

  test('each point counts with the CPUs that the guest had then', () => {
    expect(average((age) => ({ ...BUSY, maxcpu: age < 15 ? 8 : 4 })).cpus).toBe(3);
  });

  test("a history that has ended isn't extended to today", () => {
    expect(average(() => BUSY, { now: MIDNIGHT + 15 * DAY })).toEqual({ cpus: 1, memory: 3 * GIB });
  });

  test('memory that was never measured is unknown', () => {
    expect(average(() => ({ ...BUSY, mem: undefined }))).toEqual({ cpus: 2, memory: undefined });
  });

  test('a history without values is 0 for a template, and unknown for a guest that has run', () => {
    expect(average(() => OFF, { guest: { template: true } })).toEqual({ cpus: 0, memory: 0 });
    expect(average(() => OFF)).toBeUndefined();
  });

  test("30 days without values are 0 for a stopped guest only if a few hours' run would have left some", () => {
    const unused = interval < HOUR ? { cpus: 0, memory: 0 } : undefined;
    expect(average(() => OFF, { guest: { uptime: 0 } })).toEqual(unused);
    expect(average((age) => (age > 31 ? BUSY : OFF), { guest: { uptime: 0 } })).toEqual(unused);
  });
});

test('an empty history is unknown', () => {
  expect(averageMonthlyUse({ uptime: 0 }, [], 0, MIDNIGHT)).toBeUndefined();
});
