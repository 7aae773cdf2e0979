import { expect, test } from 'vitest';
import { LIVE_PAGE, visible } from '../../test/support/drawn.ts';
import { drawHeader } from './header.ts';
import { toText } from './tree.ts';

test('the ages of several answers share one line', () => {
  const readEarlier = (ages: string) => ({ answer: { notes: [`Read earlier: ${ages}.`] } });
  const replies = {
    Guest: readEarlier('tasks up to 20 s ago'),
    Health: readEarlier('tasks up to 20 s ago; disks up to 4 min ago'),
  };
  expect(
    visible(drawHeader(LIVE_PAGE, replies, ''), 'p')
      .map(toText)
      .filter(Boolean),
  ).toEqual(['Read earlier: tasks up to 20 s ago; disks up to 4 min ago.']);
});

test("a long list of what couldn't be read is cut, and opens to the whole", () => {
  const why = 'a; b; c; d; e; f; g';
  const header = drawHeader(LIVE_PAGE, { Incidents: { answer: { coverage_why: why } } }, '');
  expect([toText(visible(header, 'summary')), toText(header).endsWith(why)]).toEqual([
    'Could not be read: a; b; c; 4 more',
    true,
  ]);
});
