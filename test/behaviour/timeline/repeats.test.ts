import { expect, test } from 'vitest';
import { summaryOf } from '../../../src/answer/summary.ts';
import { NO_GAPS } from '../../../src/api/reading.ts';
import { findFrequentRestarts, timesText } from '../../../src/tools/tasks/repeats.ts';
import { taskEvents } from '../../../src/tools/timeline/task-events.ts';
import { timelineLines } from '../../../src/tools/timeline/timeline-headline.ts';
import { DAY, MINUTE } from '../../../src/util/time/durations.ts';
import { NOW, task } from '../../support/health-facts.ts';

const startsOf = (id: string, ago: readonly number[]) => ago.map((seconds) => task('qmstart', { id, start: NOW - seconds }));
const every = (seconds: number) => [1, 2, 3, 4, 5, 6].map((turn) => turn * seconds);

test('a guest that is started every few minutes is in the headline, and one that is started every night is not', () => {
  const span = { from: NOW - 7 * DAY, to: NOW };
  const tasks = [...startsOf('100', every(7 * MINUTE)), ...startsOf('101', every(DAY))];
  const restarts = findFrequentRestarts(tasks);
  expect(restarts.map(([{ id }]) => id)).toEqual(['100']);
  expect(
    summaryOf(timelineLines(taskEvents(tasks, span), span, { incidents: [], gaps: NO_GAPS, hasJournal: true, restarts })),
  ).toMatch(/100 .* 6 times/);
});

test('irregular runs are given no rhythm', () => {
  expect(timesText(startsOf('100', [10, 70, 900, 1_100, 9_000]))).toBe('5 times');
});

test("a migration's start on its target is no restart", () => {
  const moves = every(7 * MINUTE).map((ago) =>
    task('qmigrate', { id: '100', node: 'n2', start: NOW - ago - 5, end: NOW - ago + 20 }),
  );
  expect(findFrequentRestarts([...startsOf('100', every(7 * MINUTE)), ...moves])).toEqual([]);
});
