import { describe, expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { ApiError } from '../../api/errors.ts';
import { parsePoints, readMetrics } from './read-metrics.ts';

describe('points', () => {
  test('accepts numeric strings, sorts by time, and drops duplicates and junk', () => {
    const points = parsePoints([
      { time: '120', pressurecpusome: '0.50', cpu: 0.2, note: 'x', mem: null },
      { time: 60 },
      { time: 120 },
      { cpu: 1 },
      'junk',
      { time: 180, cpu: 1.2e-5 },
    ]);
    expect(points.map(({ time, values }) => [time, values.size, values.get('cpu'), values.get('pressurecpusome')])).toEqual([
      [60, 0, undefined, undefined],
      [120, 2, 0.2, 0.5],
      [180, 1, 1.2e-5, undefined],
    ]);
  });

  test('drops an empty point only if it is the newest', () => {
    expect(parsePoints([{ time: 60, cpu: 1 }, { time: 120 }, { time: 180 }]).map((p) => p.time)).toEqual([60, 120]);
    expect(parsePoints([{ time: 60 }])).toEqual([]);
    expect(() => parsePoints(null)).toThrow('not a list');
  });
});

test('a disk usage of 0 means unknown', async () => {
  const call = stubCall(() => [
    { time: 60, disk: 0, maxdisk: 8 },
    { time: 120, disk: 5, maxdisk: 8 },
  ]);
  const points = await readMetrics(call, { kind: 'guest', node: 'a', vmid: 100, type: 'lxc' }, 'hour');
  expect(points.map((p) => p.values.get('disk'))).toEqual([undefined, 5]);
});

test('sends one request to the right endpoint', async () => {
  const asked: unknown[] = [];
  const call = stubCall((path, params, query) => {
    asked.push([path, params, query]);
    return [];
  });
  await readMetrics(call, { kind: 'storage', node: 'a', storage: 's' }, 'week');
  expect(asked).toEqual([
    ['/nodes/{node}/storage/{storage}/rrddata', { node: 'a', storage: 's' }, { timeframe: 'week', cf: 'AVERAGE' }],
  ]);
});

test('a storage that has never been reachable has no history, which is not an API failure', async () => {
  const call = stubCall(() => {
    const reason = "RRD error: opening '/var/lib/x/pve1/usbdisk': No such file or directory";
    throw new ApiError('not-found', reason, { reason });
  });
  await expect(readMetrics(call, { kind: 'storage', node: 'pve1', storage: 'usbdisk' }, 'hour')).rejects.toThrow(
    'No metrics have been recorded for storage usbdisk on pve1.',
  );
});
