import { expect, test } from 'vitest';
import { LATER_PAGES } from '../../answer/unexpected-gaps.ts';
import { joinHeadlines } from './read-pages.ts';

const tally = { items: [1], describe: (items) => `Counted ${items.length}` };
const first = { tally, unexpectedGaps: [LATER_PAGES], tables: { headline: 'One.', isUnfinished: true, cursor: 'next' } };

test.each([
  [{ tally }, 'Counted 2.'],
  [{ tally, unexpectedGaps: ['node pve3'] }, 'Counted 2. Some data is missing.'],
  [{}, 'This joins 2 pages. One. Two.'],
])('a scan whose last page has %j is summed up as "%s"', (last, summary) => {
  expect(joinHeadlines([first, { ...last, tables: { headline: 'Two.' } }])).toBe(summary);
});
