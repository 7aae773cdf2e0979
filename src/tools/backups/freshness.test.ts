import { expect, test } from 'vitest';
import { freshnessOf, freshnessText } from './freshness.ts';

test.each([
  [['fresh', 'fresh'], 'All 2 guests have a fresh backup.'],
  [
    ['fresh', 'none', 'none', 'old'],
    'No usable backup was found for 101 and 102. Backups are overdue for 103. 1 of 4 guests has a fresh backup.',
  ],
  [['fresh', 'unseen'], "Can't tell for 101. 1 of 2 guests has a fresh backup."],
  [['unseen', 'none'], "No usable backup was found for 101. Can't tell for 100. No fresh backup was found."],
  [['unseen', undefined], "The backups of 2 guests can't be confirmed."],
])('%j: %s', (days, sentence) => {
  const guests = days.map((today, at) => ({ vmid: 100 + at, today }));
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
