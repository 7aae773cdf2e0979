import { expect, test } from 'vitest';
import { linesOfRecorded } from '../../../test/support/recorded-lines.ts';
import type { StorageForecast } from '../../models/metrics/forecast.ts';
import { DAY } from '../../util/time/durations.ts';
import { capacitySentences } from './capacity-text.ts';

test('a storage that is full now goes ahead of one that will be in months, and an offline node ahead of both', () => {
  // Only these fields are read.
  const forecasts = [
    { storage: { storage: 'slow', shared: true, used: 10, total: 100 }, forecast: { fullIn: 80 * DAY, confidence: 'high' } },
    { storage: { storage: 'full', shared: true, used: 99, total: 100 }, forecast: { trend: 'flat' } },
  ] as StorageForecast[];
  expect(capacitySentences([], 'n1', forecasts, '').join()).toMatch(/n1.*unknown.*full is 99%.*slow is 10%/);
});

test('enough memory is no comfort if Ceph would stop', async () => {
  const [headline, subline] = await linesOfRecorded('barn', 'check_capacity');
  expect(headline).toContain('Ceph stops');
  expect(subline).not.toContain('enough memory');
});

test('a short history waits for the second line', async () => {
  const lines = (await linesOfRecorded('barn-healthy', 'check_capacity')).slice(0, 2);
  expect(lines.map((line) => line.includes('too short'))).toEqual([false, true]);
});

test('a single node is not told that others have room', async () => {
  expect((await linesOfRecorded('shed', 'check_capacity')).join()).not.toContain('enough memory');
});
