import { expect, test } from 'vitest';
import { between, END, historyOf, taskOf } from '../../../test/support/histories.ts';
import { HOUR } from '../../time/durations.ts';
import { beganAt, withTasks } from './explain.ts';
import { observe } from './observe.ts';

const target = { kind: 'node', node: 'pve1' } as const;
const first = (points: Parameters<typeof observe>[0]) => observe(points, 'node').map((observation) => ({ observation, target }));

test('"no task" needs a list of tasks that reaches back to that time', () => {
  const peaks = first(historyOf('oldDay', (ago) => ({ cpu: between(ago, 5, 4) ? 0.9 : 0.1 })));
  const tasksIf = (hours: number) => peaks.map((peak) => withTasks(peak, { tasks: [], completeSince: END - hours * HOUR }).tasks);
  expect([tasksIf(9), tasksIf(2)]).toEqual([[[]], [undefined]]);
});

test('a rhythm gets the task that ran on most of its days, not one that met it once', () => {
  const rhythms = first(historyOf('week', (ago) => ({ cpu: between(ago % 24, 5, 4) ? 0.9 : 0.1 })));
  const nightly = [0, 1, 2, 3, 4].map((day) => taskOf('vzdump', undefined, day * 24 + 5, day * 24 + 4));
  const tasks = [taskOf('qmclone', '100', 5, 4), ...nightly];
  expect(rhythms.map((rhythm) => withTasks(rhythm, { tasks, completeSince: 0 }).tasks)).toEqual([[nightly[0]]]);
});

test('what still goes on began with a boot, and a peak that passed did not', () => {
  const beganWithIt = (until: number) =>
    first(historyOf('day', (ago) => ({ cpu: between(ago, 5, until) ? 0.9 : 0.1 }))).map(({ observation }) =>
      beganAt(observation, END - 5 * HOUR),
    );
  expect([beganWithIt(-1), beganWithIt(4)]).toEqual([[true], [false]]);
});
