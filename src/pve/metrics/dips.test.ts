/** Steady activity that ceased for a while, and came back. */

import { createRandom } from 'fake-proxmox/world/random.ts';
import { expect, test } from 'vitest';
import { between, type GRIDS, historyOf, hoursBefore, type Minutes } from '../../../test/support/histories.ts';
import { DAY } from '../../time/durations.ts';
import { notableIn } from './notable.ts';
import { observe } from './observe.ts';

const MIB = 2 ** 20;
const BUSY = { cpu: 0.5, netin: 5 * MIB, diskwrite: 5 * MIB };
const IDLE = { cpu: 0.02, netin: 2_000, diskwrite: 30_000 };

const idleIf =
  (isIdle: (ago: number) => boolean): Minutes =>
  (ago) =>
    isIdle(ago) ? IDLE : BUSY;

function seen(grid: keyof typeof GRIDS, minutes: Minutes, longer?: keyof typeof GRIDS) {
  const known = { longer: longer && historyOf(longer, minutes) };
  return observe(historyOf(grid, minutes), 'guest', undefined, known).map((one) => ({
    ...one,
    from: hoursBefore(one.from),
    to: hoursBefore(one.to),
    names: 'series' in one ? [one, ...one.along].map(({ series }) => series.name) : [],
  }));
}

const dips = (...args: Parameters<typeof seen>) => seen(...args).filter(({ kind }) => kind === 'dip');
const outage = idleIf((ago) => between(ago, 12, 6));

test.each([
  ['day', 'week'],
  ['oldDay', 'oldWeek'],
  ['week', undefined],
  ['oldWeek', undefined],
] as const)('a dip is one observation for all its series (%s)', (grid, longer) => {
  expect(seen(grid, outage, longer)).toMatchObject([
    { kind: 'dip', from: 12, to: 6, isSevere: true, names: ['diskwrite', 'netin', 'cpu'] },
  ]);
});

test('a dip is not severe until other days show that it is unusual', () => {
  expect(seen('day', outage)).toMatchObject([{ kind: 'dip', isSevere: false }]);
});

test('a dip of days is not severe until the week before is known, since it can be the first weekend', () => {
  const weekend = idleIf((ago) => between(ago, 60, 12));
  expect(dips('week', (ago) => (ago > 130 ? undefined : weekend(ago)))).toMatchObject([{ isSevere: false }]);
});

test.each([1, 4])('a weekly pause of %d h is no dip, though a coarse history only shows a dent', (hours) => {
  const pause = (ago: number): boolean => between(ago, 10 + hours, 10);
  const weekly = idleIf((ago) => pause(ago % 168));
  expect([dips('oldDay', weekly, 'oldWeek'), dips('oldDay', idleIf(pause), 'oldWeek').length]).toEqual([[], 1]);
});

test('a dip of 20 minutes is not severe', () => {
  expect(
    dips(
      'day',
      idleIf((ago) => between(ago, 8, 7.67)),
      'week',
    ),
  ).toMatchObject([{ isSevere: false }]);
});

test('a day off is no dip if the only week before had it too', () => {
  const week = historyOf(
    'week',
    idleIf((ago) => between(ago, 36, 12)),
  );
  const longer = [...week.map((point) => ({ ...point, time: point.time - 7 * DAY })), ...week];
  const count = (known: typeof week) =>
    observe(week, 'guest', undefined, { longer: known }).filter(({ kind }) => kind === 'dip').length;
  expect([count(longer), count(week)]).toEqual([0, 1]);
});

test('a dent in the week before hides no dip if another day has a deeper one', () => {
  const minutes = idleIf((ago) => between(ago, 11, 10) || between(ago, 179, 178) || between(ago, 59.5, 58));
  expect(dips('oldDay', minutes, 'oldWeek')).toMatchObject([{ from: 11 }]);
});

test('a dip shows in traffic that follows the day, and so does a second one', () => {
  const wave = (ago: number): number => MIB * (1 + 0.7 * Math.sin((ago / 12) * Math.PI));
  const minutes: Minutes = (ago) => ({ netin: between(ago, 100, 98) || between(ago, 40, 37) ? 100 : wave(ago) });
  expect(dips('week', minutes)).toMatchObject([{ from: 40 }, { from: 100 }]);
});

test.each<[string, Minutes]>([
  ['nights', idleIf((ago) => between(ago % 24, 14, 7))],
  ['nights and the weekend', idleIf((ago) => between(ago % 24, 14, 7) || between(ago, 110, 55))],
  ['a pause of an hour each night', idleIf((ago) => between(ago % 24, 8, 7))],
  ['a pause of 20 minutes each night', idleIf((ago) => between(ago % 24, 7.9, 7.55))],
  ['pauses between jobs', idleIf((ago) => ago % 7 < 1)],
  ['a job of a day with a break', idleIf((ago) => ago > 30 || between(ago, 8, 7))],
  ['a pause of six minutes', idleIf((ago) => between(ago, 8, 7.9))],
  ['a pause that goes on', (ago) => ({ cpu: ago <= 6 ? 0.02 : 0.5 })],
  ['a trickle that pauses', (ago) => ({ diskwrite: between(ago, 8, 7) ? 0 : 900 })],
  ['a slow start after a stop', (ago) => (between(ago, 12, 9) ? undefined : idleIf(() => between(ago, 9, 8))(ago))],
])('no dip: %s', (_, minutes) => {
  const found = [
    dips('day', minutes, 'week'),
    dips('week', minutes),
    dips('oldDay', minutes, 'oldWeek'),
    dips('oldWeek', minutes),
  ];
  expect(found.flat()).toEqual([]);
});

test.each([0.2, 0.5, 0.8])('no dip in bursts that fill %d of the time', (share) => {
  const random = createRandom(`bursts ${share}`);
  const busy = Array.from({ length: 700 }, () => random.next() < share);
  const minutes = idleIf((ago) => busy[Math.floor(ago * 3)] !== true);
  expect([dips('hour', minutes, 'week'), dips('day', minutes, 'week'), dips('week', minutes)].flat()).toEqual([]);
});

test('a dip is no line of recent history, which would cost a request for the tasks', () => {
  const vm = { kind: 'guest', node: 'pve1', vmid: 140, type: 'qemu' } as const;
  expect(notableIn(vm, historyOf('day', outage), historyOf('week', outage))).toEqual([]);
});
