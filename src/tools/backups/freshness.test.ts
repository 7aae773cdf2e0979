import { expect, test } from 'vitest';
import { freshnessText } from './freshness.ts';

test.each([
  [['fresh', 'fresh'], 'All 2 guests have a fresh backup.'],
  [['fresh', 'none', 'none', 'old'], '1 of 4 guests has a fresh backup. 101 and 102 have none. 103 has only an old one.'],
  [['fresh', 'unseen'], "1 of 2 guests has a fresh backup. Can't tell for 101."],
  [['unseen', 'none'], "No fresh backup was found. 101 has none. Can't tell for 100."],
  [['unseen', undefined], "The backups of 2 guests can't be confirmed."],
])('%j: %s', (days, sentence) => {
  const guests = days.map((today, at) => ({ vmid: 100 + at, today }));
  expect(freshnessText(guests, 'guest')).toBe(sentence);
});
