import { expect, test } from 'vitest';
import { digestOfRows, type Row, repeated } from '../../test/support/digest.ts';
import { DAY, HOUR } from '../util/time/durations.ts';
import { groupText } from './digest-lines.ts';

const CRASH = "systemd[1]: corosync.service: Failed with result 'signal'.";
const WEEK = repeated(8 * 24, 8 * DAY, HOUR, () => 'chronyd[12]: frequency is 3 ppm');
const onDays = (days: readonly number[], line = CRASH, priority?: number): Row[] =>
  days.map((day) => [day * DAY + HOUR / 2, line, priority]);
const digest = (...rows: Row[]) => digestOfRows([...WEEK, ...rows]);

test.each([
  [[0], undefined],
  [[0, 1], { isDaily: false, isOnset: true }],
  [[0, 2, 4, 5], { isDaily: false, isOnset: true }],
  [[0, 1, 2, 3], { isDaily: true, isOnset: true }],
  [[0, 1, 2, 3, 4, 5, 6, 7], { isDaily: true, isOnset: false }],
])('a service that failed %j days ago stays an error, and says since when', (days, history) => {
  const { unusual, chronic } = digest(...onDays(days));
  const since = (unusual[0]?.first ?? 0) - Math.max(...days) * DAY;
  expect([unusual.length, unusual[0]?.level, chronic]).toEqual([1, 'error', []]);
  expect(unusual[0]?.history).toEqual(history && { ...history, since });
});

test('the row of a daily failure has its first day', () => {
  expect(digest(...onDays([0, 1, 2, 3])).unusual.map(groupText)).toEqual([expect.stringContaining('daily since 2027-01-12')]);
});

test.each([
  ['a warning only by its priority', 'kernel: widget: state 7', 4],
  ['a program that is not quoted', 'myapp[7]: write failed', 3],
  ['one mistyped password', 'pvedaemon[7]: authentication failure; rhost=192.0.2.4 user=x', 3],
])('%s becomes ordinary if every day has it', (_, line, priority) => {
  expect(digest(...onDays([0, 1, 2, 3, 4, 5], line, priority))).toMatchObject({ unusual: [], chronic: [{ count: 1 }] });
});

test('retransmissions that go on all week stay a warning', () => {
  const lines = repeated(7 * 24, 7 * DAY, HOUR, (n) => `corosync[7]:   [TOTEM ] Retransmit List: ${4_000 + n}`);
  expect(digest(...lines).unusual).toMatchObject([{ level: 'warning', history: { isDaily: true } }]);
});
