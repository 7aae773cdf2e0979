import { expect, test } from 'vitest';
import { fillHistory } from '../../../test/support/fill-history.ts';
import { GIB, storage } from '../../../test/support/health-facts.ts';
import { DAY } from '../../util/time/durations.ts';
import { forecastStorages } from './forecast.ts';

test('storages on the same file system share a fill date; others are forecast separately', () => {
  const dir = (name: string, size: number) =>
    storage(name, { plugin: 'dir', shared: false, nodes: ['a'], used: 60 * GIB, total: size * GIB });
  const [local, fast, other] = [dir('local', 100), dir('fast', 100), dir('other', 200)];
  const history = (perDay: number) =>
    fillHistory((day) => (60 + day * perDay) * GIB).map(({ time, used }) => ({ time, values: new Map([['used', used]]) }));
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

test('a ZFS storage fills up when others write to its pool', () => {
  const zfs = storage('tank', { plugin: 'zfspool', used: 60 * GIB, total: 100 * GIB });
  const sizes = fillHistory((day) => (100 - 4 * day) * GIB);
  const points = sizes.map(({ time, used: total }) => ({ time, values: new Map(Object.entries({ used: 60 * GIB, total })) }));
  const [{ forecast }] = forecastStorages([{ storage: zfs, points }], new Map([[zfs, 40 * GIB]]));
  expect(forecast.fullIn / DAY).toBeCloseTo(10);
});
