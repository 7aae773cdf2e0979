import { expect, test } from 'vitest';
import { freshnessHeading, freshnessOf, freshnessText } from './freshness.ts';

const STATES = { fresh: 'covered', none: 'no-usable-backup-found', old: 'stale', unseen: 'hidden' };

test.each([
  [['fresh', 'fresh'], 'All 2 guests have a fresh backup.'],
  [
    ['fresh', 'none', 'none', 'old'],
    'No usable backup was found for 101 and 102. Backups are overdue for 103. 1 of 4 guests has a fresh backup.',
  ],
  [['fresh', 'unseen'], "Can't tell for 101. 1 of 2 guests has a fresh backup."],
  [['unseen', 'none'], "No usable backup was found for 101. Can't tell for 100. No fresh backup was found."],
  [['unseen', undefined], "Can't tell: the backups of 2 guests can't be confirmed."],
])('%j: %s', (days, sentence) => {
  const guests = days.map((today, at) => ({ vmid: 100 + at, today, state: STATES[today] }));
  expect(freshnessText(guests, 'guest')).toBe(sentence);
});

test.each([
  ['no-usable-backup-found', 'none'],
  ['stale', 'old'],
  ['no-job', 'no-job'],
  ['hidden', 'unseen'],
])('a guest that is %s, and may have a backup that was not seen, counts as %s', (state, verdict) => {
  expect(freshnessOf({ state, today: 'unseen' })).toBe(verdict);
});

test.each([
  ['stale', 'fresh', 'old'],
  ['no-usable-backup-found', 'fresh', 'none'],
  ['hidden', 'fresh', 'unseen'],
  ['incomplete', 'none', 'none'],
  ['no-job', 'fresh', 'fresh-without-job'],
  ['no-job', 'old', 'no-job'],
  ['no-job', 'none', 'no-job'],
])('a guest that is %s, and %s today, counts as %s', (state, today, group) => {
  expect(freshnessOf({ state, today })).toBe(group);
});

test('the first line counts each guest once, and the heading has only the worst group', () => {
  const guests = [
    { vmid: 100, state: 'stale', today: 'fresh' },
    { vmid: 101, state: 'no-job', today: 'old' },
    { vmid: 102, state: 'no-job', today: 'fresh' },
    { vmid: 103, state: 'covered', today: 'fresh' },
  ];
  expect(freshnessText(guests, 'guest')).toBe(
    'Backups are overdue for 100. 101 is in no backup job, with no fresh backup seen. 2 of 4 guests have a fresh backup, 1 of them in no backup job.',
  );
  expect(freshnessHeading(guests, 'guest')).toBe('Backups are overdue for 1 of 4 guests.');
});
