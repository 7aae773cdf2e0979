import { expect, test } from 'vitest';
import { drawnAt, LIVE_PAGE, visible } from '../../test/support/drawn.ts';
import { withAgeNote } from '../answer/old-data.ts';
import { NO_GAPS } from '../api/reading.ts';
import { NOT_DELIVERED } from './answers.ts';
import { drawCard } from './card.ts';
import { describeRefresh, drawReadState } from './read-state.ts';
import { toText } from './tree.ts';

test.each([
  [undefined, ''],
  [59, 'Read less than a minute ago.'],
  [599, 'Read 9 min ago.'],
  [600, 'Out of date. Read 10 min ago.'],
  [43_200, 'Out of date. Read 12 h ago.'],
])('the age %s is shown outside the live region', (age, words) => {
  expect(visible(drawReadState({ age, isRefreshing: false }), 'p').map(toText)).toEqual([words, '']);
});

test("a failed refresh makes even new data out of date, and a tool's error is folded", () => {
  const drawn = drawReadState({ age: 5, isRefreshing: false, failure: { error: 'Next: Use check_health' } });
  expect(visible(drawn, 'p').map(toText)).toEqual([
    'Out of date. Read less than a minute ago.',
    "Couldn't refresh. Showing the previous data.",
  ]);
  expect(toText(drawn)).toContain('Next: Use check_health');
});

test("a failure of the page's own server is spelt out", () => {
  expect(describeRefresh({ isRefreshing: false, failure: { error: 'It stopped.', kind: NOT_DELIVERED } })).toContain(
    'It stopped.',
  );
});

test('a view and a card show the note on reused data once', () => {
  const oldData = [{ what: 'disks', at: 0, params: {}, isError: false }];
  const { notes = [] } = withAgeNote({ headline: '', sections: {}, gaps: NO_GAPS }, oldData, 300_000);
  const answer = { notes: [...notes, 'Another note.'] };
  const page = drawnAt('', { Health: answer, Capacity: answer });
  const cards = ['health', 'backups'].map((card) => drawCard(LIVE_PAGE, { card, answer }, false));
  expect([page, ...cards].map((drawn) => toText(drawn).match(/Read earlier:/g)?.length)).toEqual([1, 1, 1]);
  expect(toText(page)).not.toContain('Another note.');
});

test("a failed refresh gives no model's next call", () => {
  const failure = { kind: 'upstream', error: 'Error (upstream): it broke\nNext: check_health' };
  expect(toText(drawReadState({ isRefreshing: false, failure }))).toMatch(/it broke$/);
});
