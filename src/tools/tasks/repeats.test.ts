import { expect, test } from 'vitest';
import { NOW, task } from '../../../test/support/health-facts.ts';
import type { Task, TaskState } from '../../pve/tasks/read-tasks.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { findStartLoop } from './repeats.ts';

const times = (count: number, every: number, lastAgo = 60) =>
  Array.from({ length: count }, (_, at) => NOW - lastAgo - at * every);
const starts = (state: TaskState, at: readonly number[], user = 'root@pam') =>
  at.map((start) => task('qmstart', { id: '100', start, state, user }));
const cycles = (at: readonly number[]) =>
  at.flatMap((start) => [...starts('ok', [start]), task('qmstop', { id: '100', start: start - 30 })]);
const stopAt = (start: number) => task('qmstop', { id: '100', start, user: 'ann@pve' });
const uneven = (count: number) => times(count, 1_200).map((time, at) => time - ((at * at) % 5) * 250);
const STOPPED = { status: 'stopped' } as const;

test.each<[string, readonly Task[], readonly number[], readonly [number, boolean] | undefined]>([
  ['starts that have gone on for days', starts('ok', times(50, HOUR)), [], [24, false]],
  ['starts that keep failing', starts('failed', times(9, 600)), [], [9, true]],
  ['starts that only the journal has', starts('ok', times(1, 0)), times(30, 600), [30, false]],
  ['starts that both have', starts('ok', times(9, 600)), times(9, 600), [9, false]],
  ['a loop that has ended', starts('ok', times(9, 600, HOUR)), times(9, 600, HOUR), undefined],
  ['failures that a start has ended', [...starts('ok', [NOW - 30]), ...starts('failed', times(9, 600))], [], undefined],
  ['uneven starts after ends without a task', starts('ok', uneven(9)), [], [9, false]],
  ["the same, by a monitor's token", starts('ok', uneven(9), 'mon@pve!dog'), [], [9, false]],
  ['the same, by a person', starts('ok', uneven(9), 'ann@pve'), [], undefined],
  ['uneven starts and stops', cycles(uneven(9)), [], undefined],
  ['the same, of which only the journal has the older ones', cycles(uneven(25)), uneven(60), undefined],
  ['starts and stops by the clock', cycles(times(9, 600)), [], [9, false]],
  ['a few failures', starts('failed', times(4, 600)), [], undefined],
  ['a few starts', starts('ok', times(4, 600)), [], undefined],
  ['a start every few hours', starts('ok', times(30, DAY / 6)), [], undefined],
])('the loop in %s', (_, tasks, logged, expected) => {
  const loop = findStartLoop(tasks, logged, NOW, STOPPED);
  expect(loop && [loop.starts.length, loop.hasFailed]).toEqual(expected);
});

test('a guest that runs has not failed to start, though a script keeps trying', () => {
  expect(findStartLoop(starts('failed', times(9, 600)), [], NOW, { status: 'running' })).toBeUndefined();
});

test('a loop names the user who stops the guest each time', () => {
  const stopperIn = (tasks) => findStartLoop(tasks, [], NOW, { status: 'running' })?.stoppedBy;
  const by = (user) => (one) => (one.type === 'qmstop' ? { ...one, user } : one);
  const loop = cycles(times(9, 600)).map(by('mon@pve!dog'));
  expect(stopperIn(loop)).toBe('mon@pve!dog');
  expect(stopperIn([...loop.slice(0, 4), ...starts('ok', times(7, 600, 1_260))])).toBeUndefined();
  expect(stopperIn([...loop.slice(0, 8), ...loop.slice(8).map(by('ann@pve'))])).toBeUndefined();
});

test.each<[string, readonly Task[], 'running' | 'stopped', string | undefined]>([
  [
    'failed',
    cycles(times(9, 600)).map((one) => (one.type === 'qmstop' ? { ...one, state: 'failed' } : one)),
    'running',
    undefined,
  ],
  ['came before it', [...starts('ok', times(9, 600)), ...times(9, 60, 3 * HOUR).map(stopAt)], 'running', undefined],
  ['lie between failed starts', [...starts('failed', times(9, 600)), ...times(9, 600, 90).map(stopAt)], 'stopped', undefined],
  ['lie between its starts', [...starts('ok', times(9, 600)), ...times(8, 600, 90).map(stopAt)], 'running', 'ann@pve'],
])('who stopped a guest in a loop, if the stops %s', (_, tasks, status, user) => {
  expect(findStartLoop(tasks, [], NOW, { status })).toMatchObject({ stoppedBy: user });
});
