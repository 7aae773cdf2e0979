import { expect, test } from 'vitest';
import { backup, D, judge } from '../../../test/support/backup-facts.ts';
import { coverageSummary } from '../../../test/support/coverage-summary.ts';
import { createTally, toCountedGuest } from './coverage-counts.ts';

const WORDS = { noun: 'guest', scope: ' tagged prod' };
const fresh = (vmid) => ({ vmid, state: 'covered', today: 'fresh' });
const unread = (vmid) => ({ vmid, state: 'hidden', today: 'unseen', isUnread: true });

test("joined pages count a guest once, by its last page, and have every page's alarms", () => {
  const frame = { words: WORDS, requestedStates: undefined, remarks: [] };
  const tallies = [
    createTally(frame, { guests: [fresh(100), unread(101)], alarms: 'Storage a is full' }),
    createTally(frame, { guests: [fresh(101)], alarms: 'Storage a is full' }),
    createTally(frame, { guests: [fresh(102)], alarms: 'Storage b is full' }),
  ];
  expect(tallies[0].describe(tallies.flatMap(({ items }) => items))).toBe(
    'All 3 guests tagged prod have a fresh backup. Storage a is full. Storage b is full.',
  );
});

test.each([
  ['doubtful', "Found no guest tagged prod with a backup that is in doubt, but 1 guest wasn't read"],
  ['hidden', "Found no guest tagged prod with backups that couldn't be checked, but 1 guest wasn't read"],
  ['covered', "2 of 3 guests tagged prod have a fresh and complete backup (100 and 101), but 1 guest wasn't read"],
])('the first sentence about state=%s counts the unread guests', (state, sentence) => {
  expect(coverageSummary([fresh(100), fresh(101), unread(102)], { ...WORDS, requestedStates: [state] }).headline).toBe(
    `${sentence}.`,
  );
});

test.each([
  [[{ vmid: 100, state: 'stale', today: 'old' }], 'No fresh backup was found for any guest tagged prod'],
  [[{ ...fresh(100), lacksSecondCopy: true }], 'The backups of 1 guest tagged prod have no second copy'],
  [[], 'There are no guests tagged prod to check'],
])('the sentences about %j name the filter', (guests, sentence) => {
  expect(coverageSummary(guests, WORDS).all).toContain(sentence);
});

test("a guest that has a verdict without its snapshots isn't counted as unread too", () => {
  expect(toCountedGuest(judge({ backups: [backup(9 * D)] }), true)).toMatchObject({ state: 'stale', isUnread: false });
});
