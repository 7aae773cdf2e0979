import { expect, test } from 'vitest';
import { DAY, guest, HOUR, NOW, task } from '../../../test/support/health-facts.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { lastChangeOf, stoppedUnexpectedly, withStopTime } from './last-change.ts';
import { endedUnexpectedly } from './logged-stop.ts';
import { findUnfulfilledStart } from './read-last-starts.ts';

/** A task of guest 100 that began so many seconds ago and took five, or `part.end`. */
function ran(type: string, ago: number, part: Partial<Task> = {}): Task {
  return task(type, { upid: `${type}${ago}`, id: '100', start: NOW - ago, end: NOW - ago + 5, ...part });
}

function ofAll(type: string, ago: number, part: Partial<Task> = {}): Task {
  return ran(type, ago, { id: undefined, end: NOW - ago + 600, ...part });
}

function change(state: Partial<Guest>, tasks: Task[], around: Task[] = [], bootedAgo = 30 * DAY) {
  return lastChangeOf({ guest: guest(100, state), tasks, nodeTasks: around, now: NOW, boot: NOW - bootedAgo });
}

const UP = { uptime: HOUR };
const UNDER_HA = { ...UP, haState: 'started' };
const DOWN = { status: 'stopped' };
const ANN = { user: 'ann@pve' };
const THERE = { node: 'n2' };
const ROOT = { kind: 'user', user: 'root@pam' };

test.each([
  ['a user', UP, [ran('qmstart', HOUR, ANN)], [], { event: 'started', by: { kind: 'user', ...ANN } }],
  ['root, after a bulk start has ended', UP, [ran('qmstart', HOUR)], [ofAll('startall', 2 * HOUR)], { by: ROOT }],
  ['a bulk start', UP, [ran('qmstart', HOUR)], [ofAll('startall', HOUR + 9)], { by: { kind: 'bulk action' } }],
  ['HA', UNDER_HA, [ran('qmstart', HOUR), ran('hastart', DAY)], [], { by: { kind: 'HA', user: undefined } }],
  ['HA, or root before HA managed it', UNDER_HA, [ran('qmstart', HOUR)], [], { by: { kind: 'HA or root' } }],
  ['HA on request', UP, [ran('qmstart', HOUR), ran('hastart', HOUR + 15, ANN)], [], { by: { kind: 'HA', ...ANN } }],
  ['a reboot', UP, [ran('qmstart', HOUR), ran('qmreboot', HOUR + 7, ANN)], [], { event: 'rebooted', by: ANN }],
  ['a reset', UP, [ran('qmreset', 60, ANN), ran('qmstart', HOUR)], [], { event: 'reset', time: NOW - 60, by: ANN }],
  [
    'a migration',
    UP,
    [ran('qmstart', HOUR), ran('qmigrate', HOUR + 3, { ...ANN, node: 'n2' })],
    [],
    { event: 'migrated', by: ANN },
  ],
  ['a start after a migration', UP, [ran('qmstart', HOUR), ran('qmigrate', HOUR + 60, ANN)], [], { event: 'started', by: ROOT }],
  ['its own backup', UP, [ran('vzdump', HOUR + 2)], [], { by: { kind: 'backup' } }],
  ['a job that shut it down', UP, [ran('qmshutdown', HOUR + 30)], [ofAll('vzdump', HOUR + 99)], { by: { kind: 'backup' } }],
  ['perhaps a job', UP, [], [ofAll('vzdump', HOUR + 99)], { by: undefined, circumstance: 'backup' }],
  ["not another guest's backup", UP, [], [ran('vzdump', HOUR + 2, { id: '101' })], { by: undefined, circumstance: undefined }],
  ['no task', UP, [ran('vzstart', DAY, ANN)], [], { event: 'started', time: NOW - HOUR, by: undefined }],
  ['a pause', { ...UP, status: 'paused' }, [ran('qmpause', 60, ANN), ran('qmstart', HOUR)], [], { event: 'paused', by: ANN }],
  ['a stop', DOWN, [ran('qmstart', 9, { state: 'failed' }), ran('qmstop', HOUR, ANN)], [], { event: 'stopped', by: ANN }],
  [
    'a backup that failed',
    DOWN,
    [ran('qmshutdown', HOUR), ran('vzdump', HOUR + 1, { state: 'failed' })],
    [],
    { by: { kind: 'backup' } },
  ],
  [
    'not a backup that succeeded',
    DOWN,
    [ran('qmshutdown', HOUR)],
    [ofAll('vzdump', HOUR + 1)],
    { by: undefined, circumstance: 'backup' },
  ],
  ['a restore', DOWN, [ran('qmrestore', HOUR, ANN), ran('qmstart', DAY)], [], { event: 'restored', by: ANN }],
  [
    'half a reboot',
    DOWN,
    [ran('qmreboot', HOUR, ANN), ran('qmstart', DAY)],
    [],
    { event: 'stopped', by: ANN, circumstance: 'reboot' },
  ],
  ['a stop before a move', DOWN, [ran('qmigrate', 60, THERE), ran('qmstop', HOUR, THERE)], [], { event: 'stopped', by: ROOT }],
  ['a bulk stop', DOWN, [ran('qmshutdown', HOUR)], [ofAll('stopall', HOUR + 1)], { by: { kind: 'bulk action' } }],
])('the last change was made by %s', (_, state, tasks, around, expected) => {
  expect(change(state, tasks, around)).toMatchObject(expected);
});

test("a node's boot starts its guests, and its shutdown stops them", () => {
  expect(change(UP, [ran('qmstart', HOUR)], [ofAll('startall', HOUR + 9)], HOUR + 60)?.by).toEqual({ kind: 'boot', node: 'n1' });
  expect(change(DOWN, [ran('qmshutdown', HOUR)], [ofAll('stopall', HOUR + 1)], 600)?.by).toEqual({
    kind: 'shutdown',
    node: 'n1',
  });
  expect(change(DOWN, [ran('qmstart', HOUR)], [], 600)).toMatchObject({ by: undefined, circumstance: 'boot' });
});

test('tasks that may have been rotated away prove nothing', () => {
  expect(change({ uptime: 20 * DAY }, [])).toBeUndefined();
  expect(change(DOWN, [])).toBeUndefined();
});

test('a start that consoles have pushed off the list is not one without a task', () => {
  expect(
    change(
      UP,
      Array.from({ length: 50 }, (_, at) => ran('vncproxy', at + 9)),
    ),
  ).toBeUndefined();
});

test.each([
  ['it left, and its return is unknown', [ran('qmigrate', HOUR), ran('qmstop', DAY)]],
  [
    'it was away for longer than the other nodes are read',
    [ran('qmigrate', HOUR, THERE), ran('qmigrate', 20 * DAY), ran('qmstop', 30 * DAY)],
  ],
  ['it moved after its last known start', [ran('qmigrate', HOUR, THERE), ran('qmstart', DAY, THERE)]],
])('nobody is said to have stopped it if %s', (_, tasks) => {
  expect(change(DOWN, tasks)).toBeUndefined();
});

test.each([
  [false, DAY - 600],
  [true, HOUR],
])('after a shutdown that failed a day ago, it went down unasked: %s, if that was %d s ago', (expected, ago) => {
  const failed = change(DOWN, [ran('qmshutdown', DAY, { state: 'failed' }), ran('qmstart', 2 * DAY)]);
  expect(stoppedUnexpectedly(withStopTime(failed, NOW - ago))).toBe(expected);
});

test("a stop in the journal from before its last start doesn't date its end", () => {
  expect(withStopTime(change(DOWN, [ran('qmstart', HOUR)]), NOW - DAY)?.time).toBeUndefined();
});

test('a container that a backup holds has not crashed, here or for the health check', () => {
  const tasks = [ofAll('vzdump', 600, { state: 'running' }), ran('vzstart', DAY)];
  const held = { ...DOWN, type: 'lxc', lock: 'backup' };
  expect(stoppedUnexpectedly(change(held, tasks))).toBe(false);
  expect(findUnfulfilledStart(guest(100, held), tasks, NOW)).toBeUndefined();
  expect(stoppedUnexpectedly(change({ ...held, type: 'qemu' }, tasks)), 'a VM would have a shutdown task').toBe(true);
  expect(stoppedUnexpectedly(change(DOWN, tasks))).toBe(true);
  expect(findUnfulfilledStart(guest(100, DOWN), tasks, NOW)).toBe(tasks[1]);
});

test.each([
  [true, DOWN, [ran('qmstart', HOUR)]],
  [false, DOWN, [ran('qmshutdown', 60, { state: 'failed' }), ran('qmstart', HOUR)]],
  [false, DOWN, [ran('qmshutdown', 60), ran('qmstart', HOUR)]],
  [true, UNDER_HA, [ran('qmstart', HOUR), ran('qmstart', DAY)]],
  [false, UP, [ran('qmstart', HOUR, ANN), ran('qmstart', DAY)]],
  [false, UNDER_HA, [ran('qmstart', HOUR), ran('qmstop', 2 * HOUR), ran('qmstart', DAY)]],
  [false, UNDER_HA, [ran('qmstart', HOUR), ran('qmstart', 2 * HOUR, { state: 'failed' })]],
])('going down without a task is %s for %j (%#)', (expected, state, tasks) => {
  expect(stoppedUnexpectedly(change(state, tasks))).toBe(expected);
});

const job = (ago: number): Task => ran('vzdump', ago, { id: undefined, end: NOW - 100 });

test.each<[string, Task[], { began?: number; beganAgain?: number }, boolean]>([
  ['it was started, and nothing since', [ran('qmstart', 5_000)], { began: 5_000 }, true],
  ['its start is older than the tasks', [], {}, true],
  ['somebody started it again later', [ran('qmstart', 200)], { beganAgain: 198 }, true],
  ['HA started it again at once', [ran('qmstart', 990)], { beganAgain: 988 }, true],
  ['it was stopped and started just before', [ran('qmstart', 1_030), ran('qmstop', 1_040)], { began: 1_028 }, true],
  ['a job was backing up the guests', [job(2_000)], { began: 9_000 }, true],
  ['a shutdown had failed hours before', [ran('qmshutdown', 20_000, { state: 'failed' })], {}, true],
  ['it was shut down', [ran('qmshutdown', 1_003)], {}, false],
  ['it obeyed a shutdown late', [ran('qmshutdown', 1_300, { state: 'failed' })], {}, false],
  ['it migrated', [ran('qmigrate', 1_003)], {}, false],
  ['it was rolled back', [ran('qmrollback', 1_003)], {}, false],
  ['it was hibernated', [ran('qmsuspend', 1_003)], {}, false],
  ['its start failed', [ran('qmstart', 1_003, { state: 'failed' })], { began: 1_002 }, false],
  ['its node stopped all guests', [ran('stopall', 1_003, { id: undefined })], {}, false],
  ['a job had started it for its backup', [job(2_000)], { began: 1_500 }, false],
  ['a job in stop mode started it again', [job(2_000)], { beganAgain: 500 }, false],
  ['it rebooted from inside', [], { beganAgain: 998 }, false],
])('an end 1,000 s ago, where %s', (_, around, { began, beganAgain }, isUnasked) => {
  const end = { vmid: 100, time: NOW - 1_000, began: began && NOW - began, beganAgain: beganAgain && NOW - beganAgain };
  const tasks = around.filter(({ id }) => id === '100');
  expect(endedUnexpectedly(end, { guest: guest(100), tasks, nodeTasks: around, now: NOW, boot: undefined })).toBe(isUnasked);
});

const MOVED = [ran('qmstart', HOUR + 58, THERE), ran('qmigrate', HOUR + 60), ran('hamigrate', HOUR + 70, ANN)];

test.each([
  ['a failback', undefined, [ran('qmigrate', HOUR + 2, THERE), ...MOVED]],
  ['a restart soon after a migration', undefined, MOVED],
  ['a restart soon after a start', undefined, [ran('qmstart', HOUR + 200), ran('hastart', HOUR + 210, ANN)]],
  ['a start after a refused request', undefined, [ran('hastart', HOUR + 20, { ...ANN, state: 'failed' })]],
  ['a second attempt', ANN.user, [ran('qmstart', HOUR + 10, { state: 'failed' }), ran('hastart', HOUR + 20, ANN)]],
  ['a start after an offline move', ANN.user, MOVED.slice(1)],
])('%s is at the request of %s', (_, user, earlier) => {
  expect(change(UNDER_HA, [ran('qmstart', HOUR), ...earlier])?.by).toEqual({ kind: 'HA', user });
});
