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

/** A task that began so many seconds after the last boot, by a clock that was wrong by `offset`. */
const afterBoot = (type, seconds, offset = 0) =>
  task(type, { start: NOW + seconds + offset, upid: `UPID:n1:1:${(seconds * 100).toString(16)}` });

test.each([-1, 4.4, 9, 30])('the boots keep their times while the uptime is off by %f s', (lag) => {
  const tasks = [afterBoot('vzdump', 900, 20), ...history(['startall', 'aptupdate', 'startall', 'aptupdate'])];
  expect(crashesIn(tasks, NOW + lag)).toEqual([NOW, NOW - 2 * DAY]);
});

test.each([-90, 90])("the uptime dates a boot if the task's id is off by %i s", (offset) => {
  expect(crashesIn([afterBoot('startall', 200, offset), task('aptupdate', { start: NOW - DAY })], NOW)).toEqual([NOW]);
});

test('a reboot is no crash, although the clock was behind at first', () => {
  const before = [task('stopall', { start: NOW - 20 }), task('aptupdate', { start: NOW - DAY })];
  expect(crashesIn([afterBoot('startall', 35, -25), ...before], NOW + 3)).toEqual([]);
});

test.each([
  ['a reboot interrupts it', 'received interrupt', [], false],
  ['a reboot from a console interrupts it', 'interrupted by signal', [300], false],
  ['the reset button ends it', 'unexpected status', [], true],
  ['it is cancelled, and other tasks follow', 'received interrupt', [900], true],
])('`startall` waits for quorum, and %s', (_, status, consoles, isCrash) => {
  const waiting = { ...afterBoot('startall', 30, -DAY), end: NOW - DAY + 600, status };
  const tasks = [afterBoot('startall', 30), ...consoles.map((seconds) => afterBoot('vncshell', seconds, -DAY)), waiting];
  expect(crashesIn(tasks, NOW)).toEqual(isCrash ? [NOW] : []);
});
