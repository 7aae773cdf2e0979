import { expect, test } from 'vitest';
import { DAY, NOW, task } from '../../../test/support/health-facts.ts';
import { crashesIn } from './read-crashes.ts';

/** One task per day, newest first. A `startall` comes 30 s after a boot, and `bulk` is one that an administrator started. */
const history = (types: readonly string[]) =>
  types.map((name, ago) => {
    const ticks = (name === 'startall' ? 30 : DAY) * 100;
    return task(name === 'bulk' ? 'startall' : name, { start: NOW - ago * DAY + 30, upid: `UPID:n1:1:${ticks.toString(16)}` });
  });

test.each([
  [['startall', 'aptupdate'], [0]],
  [
    ['startall', 'startall', 'vzdump', 'startall', 'stopall'],
    [0, 1],
  ],
  [['startall', 'aptupdate', 'startall', 'stopall'], [0]],
  [['startall', 'stopall', 'bulk', 'aptupdate'], []],
  [['startall', 'qmshutdown', 'stopall', 'startall', 'stopall'], []],
  [['startall'], []],
])('with the tasks %j, the node crashed %j days ago', (types, days) => {
  expect(crashesIn(history(types), NOW).map((time) => (NOW - time) / DAY)).toEqual(days);
});

test('a boot keeps its time while the uptime lags by some seconds', () => {
  const tasks = history(['startall', 'aptupdate']);
  expect([-1, 4, 9].map((lag) => crashesIn(tasks, NOW + lag))).toEqual([[NOW], [NOW], [NOW]]);
});

test("the uptime dates a boot if the task's id is far off", () => {
  const [, ...older] = history(['startall', 'aptupdate']);
  const startAll = task('startall', { start: NOW + 30, upid: `UPID:n1:1:${(DAY * 100).toString(16)}` });
  expect(crashesIn([startAll, ...older], NOW)).toEqual([NOW]);
});
