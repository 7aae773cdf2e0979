import { expect, test } from 'vitest';
import { DAY, NOW, task } from '../../../test/support/health-facts.ts';
import { foldRoutine } from './routine.ts';

const daily = (type: string, part = {}) =>
  Array.from({ length: 5 }, (_, ago) => task(type, { upid: `${type}${ago}`, start: NOW - ago * DAY, ...part }));
const counts = (tasks: ReturnType<typeof daily>, span = 7 * DAY) => foldRoutine(tasks, span).map(({ count }) => count);

test.each([
  ['a backup job', daily('vzdump'), [5]],
  ["a script's snapshots", daily('qmsnapshot', { id: '100', user: 'cron@pve!snap' }), [5]],
  ["a person's starts", daily('qmstart', { id: '100', user: 'ada@pve' }), [1, 1, 1, 1, 1]],
  ["root's starts within one day", daily('qmstart', { id: '100', start: NOW }), [1, 1, 1, 1, 1]],
  ["a person's backups of a whole node", daily('vzdump', { user: 'ada@pve' }), [1, 1, 1, 1, 1]],
  ["root's backups of one guest within one day", daily('vzdump', { id: '100', start: NOW }), [1, 1, 1, 1, 1]],
  ["root's shells", daily('vncshell'), [1, 1, 1, 1, 1]],
])('%s in a week', (_, tasks, expected) => {
  expect(counts(tasks)).toEqual(expected);
});

test('a short period is not folded', () => {
  expect(counts(daily('vzdump').slice(0, 2), 2 * DAY)).toEqual([1, 1]);
});

test('a failure among successful runs stands alone, with the run that succeeded after it', () => {
  const tasks = daily('aptupdate').map((run, ago) => (ago === 2 ? { ...run, state: 'failed' as const } : run));
  expect(
    foldRoutine(tasks, 7 * DAY).map(({ lastTask, count, laterSuccess }) => [lastTask.state, count, laterSuccess?.upid]),
  ).toEqual([
    ['failed', 1, 'aptupdate1'],
    ['ok', 4, undefined],
  ]);
});
