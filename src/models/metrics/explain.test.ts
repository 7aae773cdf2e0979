import { expect, test } from 'vitest';
import { between, END, historyOf, taskOf } from '../../../test/support/histories.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { HOUR } from '../../util/time/durations.ts';
import { textFor } from '../../util/words/phrase.ts';
import { isAccountedFor, type TargetObservation, withTasks } from './explain.ts';
import { notableIn } from './notable.ts';
import { historyText } from './observation-text.ts';
import { observe } from './observe.ts';
import { historyNext } from './read-recent-history.ts';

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

const MINUTES = 1 / 60;
const stepAt = (grid: 'day' | 'oldWeek', hours: number) => first(historyOf(grid, (ago) => ({ cpu: ago <= hours ? 0.6 : 0.1 })));
const explained = (found: readonly TargetObservation[], tasks: readonly Task[]) =>
  found.map((one) => withTasks(one, { tasks, completeSince: 0 }));

test('a task that had ended is not of that time, and a short one does not account for a long peak', () => {
  const peaks = first(historyOf('day', (ago) => ({ cpu: between(ago, 5, 4) ? 0.9 : 0.1 })));
  const [before, brief, long] = [5 + 2 * MINUTES, 5 - MINUTES, 4].map((end) => taskOf('vzdump', undefined, 5 + 3 * MINUTES, end));
  const results = [before, brief, long].flatMap((task) => explained(peaks, task === undefined ? [] : [task]));
  expect(results.map((one) => [one.tasks?.length, isAccountedFor(one)])).toEqual([
    [0, false],
    [1, false],
    [1, true],
  ]);
});

test('a gap gets a shutdown and a backup that ran into it, but no task that merely came near', () => {
  const gaps = first(historyOf('day', (ago) => (between(ago, 5, 4) ? undefined : { cpu: 0.1 })));
  const tasks = [
    taskOf('vzdump', undefined, 5 + MINUTES, 5 + 0.9 * MINUTES, { state: 'failed' }),
    taskOf('stopall', undefined, 5 + 3 * MINUTES, 5 + 2 * MINUTES),
    taskOf('vzdump', '100', 6, 4),
    taskOf('qmstop', '100', 5 + 0.5 * MINUTES, 5 + 0.4 * MINUTES),
  ];
  expect(tasks.map((task) => explained(gaps, [task])[0]?.tasks?.length)).toEqual([0, 1, 1, 0]);
});

test('in a coarse history a short task is only near a step, and one that failed has nothing to do with it', () => {
  const steps = stepAt('oldWeek', 60);
  const [worked] = explained(steps, [taskOf('qmstart', '100', 59, 59 - MINUTES)]);
  expect(worked && historyText(worked)).toMatch(/; within 3 h of that: qmstart 100/);
  expect(explained(steps, [taskOf('qmstart', '100', 59, 59 - MINUTES, { state: 'failed' })])).toMatchObject([{ tasks: [] }]);
});

test('a step late in a long interval is no brief peak before it', () => {
  const points = historyOf('oldWeek', (ago) => ({ cpu: 0.1, roottotal: 1, rootused: ago <= 60.1 ? 0.89 : 0.7 }));
  expect(observe(points, 'node').map(({ kind }) => kind)).toEqual(['step']);
});

test("a step of the last day leads to the day's history, and an older one to the week's", () => {
  const leadsToWeek = (hours: number) => {
    const minuteAt = (ago: number) => ({ cpu: ago <= hours ? 0.95 : 0.1 });
    const found = notableIn(target, historyOf('day', minuteAt), historyOf('week', minuteAt));
    return historyNext(explained(found, [])).map((step) => textFor(undefined, step).includes('timeframe=week'));
  };
  expect([leadsToWeek(5), leadsToWeek(60)]).toEqual([[false], [true]]);
});
