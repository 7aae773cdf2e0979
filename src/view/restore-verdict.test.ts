import { expect, test } from 'vitest';
import { backupHeading, groupByKind, otherBestCopy } from './backup-map.ts';

test.each([
  ['task-logs', 'fresh', true],
  ['task-logs', 'old', false],
  ['task-logs', 'unseen', false],
  ['storage-list', 'fresh', false],
])('the heading names the logs if good news rests on them: %s, %s', (source, today, isNamed) => {
  const guests = { source: [source, 'backup-server'], state: ['covered', 'covered'], today: [today, 'fresh'] };
  expect(backupHeading({ guests }).includes('task logs')).toBe(isNamed);
});

test.each([
  ['covered', 'fresh'],
  ['incomplete', 'incomplete'],
  ['doubtful', 'doubtful'],
  ['no-job', 'fresh-without-job'],
  ['stale', 'old'],
])('a guest with a fresh backup that is %s is drawn as %s', (state, kind) => {
  expect(groupByKind([{ today: 'fresh', state }]).map(([group]) => group.kind)).toEqual([kind]);
});

test('the heading accounts for every guest', () => {
  const guests = {
    vmid: [100, 101, 102, 103],
    state: ['covered', 'no-job', 'stale', 'hidden'],
    today: ['fresh', 'none', 'old', 'unseen'],
  };
  expect(backupHeading({ guests })).toBe("1 of 4 guests has a fresh backup; 1 can't be confirmed.");
});

test.each([
  ['doubtful', 'unseen', 'unknown', 'doubtful'],
  ['doubtful', 'old', 'yes', 'doubtful'],
  ['covered', 'fresh', 'unknown', 'doubtful'],
  ['covered', 'fresh', 'partly', 'incomplete'],
])('a guest whose verdicts are %s, %s and %s is drawn as %s', (state, today, verdict, kind) => {
  expect(groupByKind([{ state, today, can_restore: verdict }]).map(([group]) => group.kind)).toEqual([kind]);
});

test('the doubt about an old backup stays beside it', () => {
  const row = { last_backup: '2026-01-01T00:00:00Z', best_copy: '2026-01-01T00:00:00Z', best_copy_on: 'pbs' };
  const texts = ['doubtful', 'yes'].map((verified) => otherBestCopy({ ...row, best_copy_verified: verified }, 2e9));
  expect(texts).toEqual([expect.stringContaining('in doubt'), undefined]);
});
