import { expect, test } from 'vitest';
import { backupHeading, backupKind } from './backup-map.ts';

test.each([
  ['task-logs', 'fresh', true],
  ['task-logs', 'old', true],
  ['task-logs', 'unseen', false],
  ['storage-list', 'fresh', false],
])('the heading names the logs if a verdict rests on them: %s, %s', (source, today, isNamed) => {
  const guests = { source: [source, 'backup-server'], today: [today, 'fresh'] };
  expect(backupHeading({ guests }).includes('task logs')).toBe(isNamed);
});

test.each([
  ['covered', 'f'],
  ['incomplete', 'p'],
  ['doubtful', 'db'],
])('a guest with a fresh backup that is %s is drawn as %s', (state, kind) => {
  expect(backupKind({ today: 'fresh', state })).toBe(kind);
});

test("the heading leaves the guests without a backup to the map, but says what it can't tell", () => {
  const guests = { vmid: [100, 101, 102, 103], today: ['fresh', 'none', 'old', 'unseen'] };
  expect(backupHeading({ guests })).toBe("1 of 4 guests has a fresh backup. Can't tell for 103.");
});
