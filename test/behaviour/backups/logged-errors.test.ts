import { expect, test } from 'vitest';
import { backup, judge, NOW } from '../../support/backup-facts.ts';
import { lastRunWith } from '../../support/last-runs.ts';

test.each([
  ['that run made its newest backup', -30, 'doubtful'],
  ['a later backup has taken its place', 600, 'covered'],
])('a guest whose freeze failed in a run: %s', (_, after, state) => {
  const end = NOW - 3_600;
  const found = lastRunWith('ERROR: unable to freeze guest fs - busy').byGuest.get(100) ?? [];
  const runs = new Map([[100, found.map((run) => ({ ...run, time: end - 60, task: { ...run.task, start: end - 60, end } }))]]);
  expect(judge({ runs, backups: [backup(NOW - end - after)] }).state).toBe(state);
});
