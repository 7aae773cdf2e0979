import { expect, test } from 'vitest';
import { columns, visible } from '../../test/support/drawn.ts';
import type { Row } from './answers.ts';
import { backupsCard } from './backups-card.ts';
import { toText } from './tree.ts';

const CARD = { cluster: '', card: true, live: false };
const SUMMARY = "The tool's headline.";

function cardOf(asked: Row, ...guests: readonly Row[]) {
  const drawn = backupsCard(CARD, { summary: SUMMARY, asked, guests: columns(...guests) });
  const lines = visible(drawn, 'p').filter(({ attributes }) => attributes['class'] === 'text-row');
  return { title: toText(visible(drawn, 'h1')), lines: lines.map(toText), words: toText(drawn) };
}

test('a verdict never stands without its question', () => {
  const { lines, words } = cardOf({ vmid: 100 }, { vmid: 100, name: 'web', can_restore: 'yes', group: 'fresh' });
  expect(lines).toEqual(['100 web Yes: fresh']);
  expect(words).toContain('Can I restore it?');
});

test('guests that were only looked up in the jobs get no verdict, and no question', () => {
  const { lines, words } = cardOf({ state: ['no-job'] }, { vmid: 100, name: 'web', state: 'no-job', group: 'no-job' });
  expect(lines).toEqual(['100 web in no enabled job']);
  expect(words).not.toContain('Can I restore it?');
});

test("rows without verdicts, which a chat has kept from an earlier release, stand under the tool's headline", () => {
  const guests = [100, 101].map((vmid) => ({ vmid, name: 'web', state: 'covered', today: 'fresh' }));
  expect(cardOf({}, ...guests).title).toBe(SUMMARY);
});
