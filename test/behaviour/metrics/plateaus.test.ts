/** Activity of a guest that has ceased, or sits at a limit. */

import { expect, test } from 'vitest';
import { ceilingsOf } from '../../../src/models/metrics/guest-limits.ts';
import { isOrdinary, notableIn } from '../../../src/models/metrics/notable.ts';
import { parseGuestConfig } from '../../../src/pve/guests/read-guest-config.ts';
import { between, historyOf, hoursBefore, type Minutes, taskOf } from '../../support/histories.ts';

const MIB = 2 ** 20;
const VM = { kind: 'guest', node: 'pve1', vmid: 140, type: 'qemu' } as const;
const USUAL = { cpu: 0.03, diskwrite: 40_000, netout: 9_000, mem: 0.5, maxmem: 1 };

function news(change: Minutes, settings: Record<string, string> = {}, isSlowOrFrozen = false) {
  const minutes: Minutes = (ago) => {
    const changed = change(ago);
    return changed && { ...USUAL, ...changed };
  };
  const ceilings = ceilingsOf(parseGuestConfig(settings, 'qemu'), 8);
  return notableIn(VM, historyOf('oldDay', minutes), historyOf('oldWeek', minutes), { ceilings, isSlowOrFrozen }).map(
    ({ observation: one }) => ({
      ...one,
      from: hoursBefore(one.from),
      names: 'series' in one ? [one, ...one.along].map(({ series }) => series.name) : [],
    }),
  );
}

const since =
  (hours: number, values: ReturnType<Minutes>): Minutes =>
  (ago) =>
    ago <= hours ? values : {};

test.each([1, 12, 48])('writes that ceased %d hours ago are one event with what else changed then', (hours) => {
  expect(news(since(hours, { diskwrite: 0, cpu: 0.5 }))).toMatchObject([
    { kind: 'plateau', from: hours, isSevere: true, names: ['diskwrite', 'cpu'] },
  ]);
});

test('traffic that is only much lower is not severe', () => {
  expect(news(since(1, { netout: 200 }))).toMatchObject([{ names: ['netout'], isSevere: false }]);
});

test.each<[string, Minutes]>([
  ['an idle VM', () => ({ diskwrite: 0, netout: 0 })],
  ['a trickle that ends', (ago) => ({ diskwrite: ago <= 2 ? 0 : 100 })],
  ['a nightly job that has ended', (ago) => ({ diskwrite: between(ago % 24, 6, 2) ? MIB : 0 })],
  ['a job with which the week begins', (ago) => ({ diskwrite: ago > 200 ? MIB : 0 })],
  ['a job of two days that has ended', (ago) => ({ diskwrite: between(ago, 50, 2) ? MIB : 0 })],
  ['a writer that pauses now and then', (ago) => ({ diskwrite: ago % 20 <= 1 ? 0 : MIB })],
  ['a VM that is idle at night', (ago) => (ago % 24 <= 8 ? { diskwrite: 0, netout: 0 } : {})],
  ['a halt that is over', (ago) => (between(ago, 3, 1) ? { diskwrite: 0 } : {})],
  ['a VM at 95% memory', since(3, { mem: 0.96 })],
])('%s is no news', (_, minutes) => {
  expect(news(minutes)).toEqual([]);
});

test('the halt of a guest that has been stopped since is left to its end', () => {
  expect(news((ago) => (ago <= 1 ? undefined : since(3, { diskwrite: 0 })(ago)))).toMatchObject([{ kind: 'end' }]);
});

test.each([
  [{ scsi0: 'a:b,mbps_wr=8' }, { diskwrite: 8 * MIB }, 'mbps_wr=8'],
  [{ scsi0: 'a:b,bps_rd=5000000' }, { diskread: 5e6 }, 'bps_rd=5000000'],
  [{ scsi0: 'a:b,mbps=8' }, { diskread: 5 * MIB, diskwrite: 3 * MIB }, 'mbps=8'],
  [{ net0: 'virtio,rate=1.5' }, { netout: 1.45 * MIB }, 'rate=1.5'],
  [{ cpulimit: '2' }, { cpu: 0.25 }, 'cpulimit=2'],
  [{ affinity: '0,4-5' }, { cpu: 0.37 }, 'affinity=0,4-5'],
])('use at the limit %j is news while it lasts', (settings, values, value) => {
  expect(news(since(1, values), settings)).toMatchObject([{ from: 1, isSevere: true, ceiling: { setting: { value } } }]);
  expect(news(since(1, values))).toEqual([]);
  expect(news((ago) => (between(ago, 3, 1) ? values : {}), settings)).toEqual([]);
});

test('one full core is told, but is not severe', () => {
  expect(news(since(1, { cpu: 0.127 }))).toMatchObject([{ kind: 'plateau', names: ['cpu'], isSevere: false }]);
});

test.each<[string, Minutes]>([
  ['half an hour of work', since(0.5, { cpu: 0.125 })],
  ['a little more than usual', (ago) => ({ cpu: ago <= 3 ? 0.125 : 0.09 })],
  ['what it always uses', () => ({ cpu: 0.125 })],
])('one full core is no news if it is %s', (_, minutes) => {
  expect(news(minutes)).toEqual([]);
});

test('a limit is trouble after half an hour, and ordinary while a backup job runs', () => {
  const ceilings = ceilingsOf(parseGuestConfig({ scsi0: 'a:b,mbps_rd=8' }, 'qemu'), 8);
  const plateaus = (hours: number) =>
    notableIn(
      VM,
      historyOf('hour', (ago) => ({ diskread: ago <= hours ? 8 * MIB : 0 })),
      [],
      { ceilings },
    );
  expect([...plateaus(0.25), ...plateaus(0.75)].map(({ observation }) => observation.isSevere)).toEqual([false, true]);
  const [found = expect.unreachable()] = plateaus(0.75);
  const beside = (state: 'running' | 'ok') =>
    isOrdinary({ ...found, tasks: [taskOf('vzdump', undefined, 0.75, 0.5, { state })] }, []);
  expect([beside('running'), beside('ok')]).toEqual([true, false]);
});

test('a mild change that goes on is news only for a guest that is unwell', () => {
  const reading: Minutes = (ago) => ({ diskread: ago <= 1 ? 90 * MIB : 0 });
  expect(news(reading)).toEqual([]);
  expect(news(reading, {}, true)).toMatchObject([{ kind: 'peak', names: ['diskread'] }]);
});

test('heavy reads and writes are news while the memory is full', () => {
  const busy =
    (mem: number): Minutes =>
    (ago) =>
      ago <= 1 ? { mem, diskread: 90 * MIB, diskwrite: 60 * MIB } : { mem, diskread: 0 };
  expect(news(busy(0.97))).toMatchObject([{ names: ['diskwrite', 'diskread'], isSevere: false }]);
  expect(news(busy(0.6))).toEqual([]);
});
