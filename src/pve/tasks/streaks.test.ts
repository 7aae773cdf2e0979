import { expect, test } from 'vitest';
import { parseTasks, type TaskState } from './read-tasks.ts';
import { joinableStreaks, joinByCause, taskStreaks } from './streaks.ts';

const NIGHT = 1_795_000_000 - (1_795_000_000 % 86_400);

/** Builds one task per day on a single node, newest first, from strings such as `qmstart 100 OK`. */
function history(...runs: readonly string[]) {
  return parseTasks(
    runs.map((run, ago) => {
      const [type, id, status] = run.split(' ');
      const starttime = NIGHT - ago * 86_400;
      return { upid: `${ago}`, node: 'n1', type, id: id === '-' ? undefined : id, status, starttime, endtime: starttime + 60 };
    }),
  );
}

const rows = (runs: readonly string[], states: readonly TaskState[] = ['failed']) =>
  taskStreaks(history(...runs), states).map(({ lastTask, count, since = 0 }) => [lastTask.upid, count, (NIGHT - since) / 86_400]);

test.each([
  ['repeated failures of the same task form one row', ['qmstart 100 bad', 'qmstart 100 worse'], [['0', 2, 1]]],
  [
    'a success ends the streak',
    ['qmstart 100 bad', 'qmstart 100 OK', 'qmstart 100 bad'],
    [
      ['0', 1, 0],
      ['2', 1, 2],
    ],
  ],
  ['a success on another guest does not end the streak', ['qmstart 100 bad', 'qmstart 101 OK', 'qmstart 100 bad'], [['0', 2, 2]]],
  ['jobs without a guest are matched by time of day', ['vzdump - bad', 'vzdump - bad'], [['0', 2, 1]]],
])('%s', (_, runs, expected) => {
  expect(rows(runs)).toEqual(expected);
});

test('a job that starts a minute late continues the streak', () => {
  const [first, second] = history('vzdump - bad', 'vzdump - bad');
  if (first === undefined || second === undefined) throw new Error('two tasks');
  for (const late of [-110, -60, 60, 110])
    expect(taskStreaks([first, { ...second, start: (second.start ?? 0) + late }], ['failed'])).toHaveLength(1);
});

test.each([
  ['backups that fail vaguely may be of different jobs', 'vzdump', 'job errors', 2],
  ['backups that fail for the same reason are one fault', 'vzdump', 'storage is not online', 1],
  ['any other task is one job', 'aptupdate', 'failed: exit code 100', 1],
])('at different times of day, %s', (_, type, status, streaks) => {
  const tasks = history(`${type} - x`, `${type} - x`).map((task, i) => ({
    ...task,
    status,
    start: (task.start ?? 0) + i * 3_600,
  }));
  expect(taskStreaks(tasks, ['failed'])).toHaveLength(streaks);
});

test("a guest's task that later succeeded says so, on whichever node it ran", () => {
  const tasks = history('qmstart 100 OK', 'qmstart 100 OK', 'qmstart 100 bad').map((task, i) => ({ ...task, node: `n${i}` }));
  expect(taskStreaks(tasks, ['failed']).map(({ laterSuccess }) => laterSuccess?.upid)).toEqual(['1']);
});

test.each([
  ['the same cause', ['full', 'full', 'full'], [3]],
  ['different causes', ['full', 'locked', 'full'], [2, 1]],
  ['a success in between', ['full', 'OK', 'full'], [1, 1]],
])('backups that fail vaguely at varying times, with %s', (_, logs, counts) => {
  const tasks = history(...logs.map((log) => `vzdump - ${log === 'OK' ? log : 'errors'}`)).map((task, i) => ({
    ...task,
    start: (task.start ?? 0) + i * 3_600,
  }));
  const streaks = taskStreaks(tasks, ['failed']);
  const causes = new Map(joinableStreaks(streaks).map(({ lastTask: { upid } }) => [upid, logs[Number(upid)] ?? '']));
  expect(joinByCause(streaks, causes, tasks).map(({ count }) => count)).toEqual(counts);
});
