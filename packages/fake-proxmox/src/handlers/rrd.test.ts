import { describe, expect, it } from 'vitest';
import type { DemoRelease } from '../types.ts';
import { createWorld } from '../world/create-world.ts';
import { createHandlers } from './create-handlers.ts';
import { call } from './test-request.ts';

const NOW = Date.UTC(2026, 0, 14, 11, 30, 20);
const table = createHandlers(createWorld({ now: NOW }));

function points(path: string, timeframe: string, release: DemoRelease = '9.2.11', cf?: string): Record<string, number>[] {
  const { data } = call(table, `${path}/rrddata`, { query: { timeframe, ...(cf ? { cf } : {}) }, release, now: NOW });
  if (!Array.isArray(data)) throw new Error('not a list');
  return data;
}

const steps = (rows: Record<string, number>[]) =>
  new Set(rows.slice(1).map((row, index) => (row.time ?? 0) - (rows[index]?.time ?? 0)));

describe('RRD data', () => {
  it("uses the release's resolution", () => {
    expect(points('/nodes/pve1', 'day')).toHaveLength(1439);
    expect(steps(points('/nodes/pve1', 'day'))).toEqual(new Set([60]));
    expect(steps(points('/nodes/pve1', 'week'))).toEqual(new Set([1800]));
    expect(points('/nodes/pve1', 'day', '8.4')).toHaveLength(70);
    expect(steps(points('/nodes/pve1', 'day', '8.4'))).toEqual(new Set([1800]));
  });

  it('omits the newer keys before release 9', () => {
    expect(points('/nodes/pve1', 'hour', '8.4')[3]).not.toHaveProperty('memavailable');
    expect(points('/nodes/pve1/qemu/100', 'hour', '8.4')[3]).not.toHaveProperty('memhost');
  });

  it('changes resolution partway through the series after an upgrade', () => {
    expect(steps(points('/nodes/pve1', 'month', '9.0')).size).toBeGreaterThan(1);
  });

  it('ends with an empty point before 9.2', () => {
    expect(Object.keys(points('/nodes/pve1', 'hour', '9.0').at(-1) ?? {})).toEqual(['time']);
    expect(points('/nodes/pve1', 'hour').at(-1)).toHaveProperty('cpu');
  });

  it('shows gaps as points with only a time', () => {
    const gap = points('/nodes/pve2', 'day').filter((row) => Object.keys(row).length === 1);
    expect(gap.length).toBeGreaterThan(30);
    expect(gap.length).toBeLessThan(60);
  });

  it('stops for a node and its guests when the node fails', () => {
    for (const path of ['/nodes/pve3', '/nodes/pve3/qemu/130']) {
      expect(points(path, 'day').every((row) => Object.keys(row).length === 1)).toBe(true);
      expect(points(path, 'week').some((row) => Object.keys(row).length > 1)).toBe(true);
    }
  });

  it('shows only the limits of a stopped guest', () => {
    expect(points('/nodes/pve1/qemu/108', 'hour')[5]).not.toHaveProperty('cpu');
    expect(points('/nodes/pve1/qemu/108', 'hour')[5]).toHaveProperty('maxmem');
  });

  it('shows storage usage growing steadily to its current value', () => {
    const rows = points('/nodes/pve1/storage/tank', 'month').filter((row) => row.used !== undefined);
    const first = rows[0]?.used ?? 0;
    const last = rows.at(-1)?.used ?? 0;
    const days = ((rows.at(-1)?.time ?? 0) - (rows[0]?.time ?? 0)) / 86_400;
    expect((last - first) / days / 1024 ** 3).toBeCloseTo(11, 0);
  });

  it('is deterministic for a given time, and higher with `cf=MAX`', () => {
    expect(points('/nodes/pve1', 'hour')).toEqual(points('/nodes/pve1', 'hour'));
    expect(points('/nodes/pve1', 'hour', '9.2.11', 'MAX')[5]?.cpu).toBeGreaterThan(points('/nodes/pve1', 'hour')[5]?.cpu ?? 1);
  });
});
