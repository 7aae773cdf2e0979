import { expect, test } from 'vitest';
import { between, historyOf, type Minutes } from '../../../test/support/histories.ts';
import { observe } from './observe.ts';

const [GUEST, HOST] = [0.22, 1.24];
const QUIET = { cpu: 0.05, maxmem: 1, mem: GUEST, memhost: HOST, netin: 5, diskread: 0, diskwrite: 0 };
const { diskread, diskwrite, ...MISSED } = QUIET;

function memoryIn(grid: 'day' | 'week', minuteAt: Minutes): readonly string[] {
  const seen = observe(historyOf(grid, minuteAt), 'guest');
  return seen.flatMap((one) => ('series' in one && one.series.name === 'mem' ? [one.kind] : []));
}

/** pvestatd misses two to four of a minute's six readings, and the disk figures go with three or more. */
const flapping: Minutes = (ago) => {
  const missed = [2, 2, 3, 4, 1, 3][Math.round(ago * 60) % 6] ?? 0;
  return { ...(missed < 3 ? QUIET : MISSED), mem: GUEST + ((HOST - GUEST) * missed) / 6 };
};

test.each<[string, 'day' | 'week', Minutes]>([
  ['a QEMU that has frozen', 'day', (ago) => (ago <= 5 ? { ...MISSED, mem: HOST } : QUIET)],
  ['readings that are missed at random', 'day', (ago) => (between(ago, 5, 4) ? flapping(ago) : QUIET)],
  ['a balloon driver that was removed', 'day', (ago) => ({ ...QUIET, memhost: 0.9, mem: ago <= 9 ? 0.9 : GUEST })],
  ['a balloon driver that was installed', 'week', (ago) => ({ ...QUIET, mem: ago > 50.2 ? HOST : GUEST })],
  ['a few minutes within a long interval', 'week', (ago) => ({ ...QUIET, mem: between(ago, 50.3, 50.2) ? HOST : GUEST })],
  ['a boot', 'day', (ago) => (ago > 5 ? undefined : { ...QUIET, mem: ago > 4.99 ? 0.6 : GUEST })],
])("the host's view is no change in memory: %s", (_, grid, minuteAt) => {
  expect(memoryIn(grid, minuteAt)).toEqual([]);
});

test.each<[string, Minutes, string]>([
  ["in the guest's view", (ago) => ({ ...QUIET, mem: between(ago, 5, 4) ? 0.9 : GUEST }), 'peak'],
  ['beside missed readings', (ago) => (between(ago, 20, 19) ? flapping(ago) : { ...QUIET, mem: ago <= 9 ? 0.9 : GUEST }), 'step'],
  ["in the host's view alone", (ago) => ({ ...QUIET, mem: ago <= 9 ? HOST : 0.4, memhost: ago <= 9 ? HOST : 0.4 }), 'step'],
  ['before 9.0', (ago) => ({ cpu: 0.05, maxmem: 1, mem: ago <= 9 ? 0.9 : GUEST }), 'step'],
])('a real rise %s is one', (_, minuteAt, kind) => {
  expect(memoryIn('day', minuteAt)).toEqual([kind]);
});
