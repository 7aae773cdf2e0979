import { expect, test } from 'vitest';
import { DAY, HOUR } from '../../../util/time/durations.ts';
import { isOtherJobsRun } from './due-jobs.ts';
import { withJobs } from './job-of-run.ts';

const nextRun = 100 * DAY + 2 * HOUR;
const hourly = { schedule: 'hourly', nextRun, enabled: true, selection: { kind: 'all', exclude: [] } };

test("a run that is an hour off a job's time may be that job's, because the clocks change", () => {
  const isOthers = (hours) =>
    isOtherJobsRun({ task: { start: nextRun - DAY + hours * HOUR }, dueJobs: [hourly] }, { schedule: '02:00', nextRun });
  expect([-2, -1, 0, 1, 2].map(isOthers)).toEqual([true, false, false, false, true]);
});

test('a schedule accounts for no run until a log shows that its job keeps to it', () => {
  const runs = [1, 2, 3].map((hours) => ({ task: { start: nextRun - hours * HOUR, user: 'root@pam' } }));
  expect(withJobs(runs, [hourly], [])[1].dueJobs).toBeUndefined();
  runs[0].log = { command: { vmids: [], options: new Map(Object.entries({ all: '1', quiet: '1' })) } };
  expect(withJobs(runs, [hourly], [])[1].dueJobs).toEqual([hourly]);
});
