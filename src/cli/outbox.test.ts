import { expect, test } from 'vitest';
import { deliver, outboxIn, withinLimit, withOutbox } from './outbox.ts';

const PAGE = '<head></head><body></body>';

test('a page keeps its messages whole, whatever they hold, and only the latest outbox', () => {
  const outbox = { unsent: ['a "b" </head> $& &amp;\n  - ü\n', '{\n}\n'], silentSince: 5 };
  expect(outboxIn(withOutbox(withOutbox(PAGE, { unsent: ['old'] }), outbox))).toEqual(outbox);
});

test("an earlier release's page has nothing to send, and a damaged outbox is reported", () => {
  expect(outboxIn(PAGE).unsent).toEqual([]);
  expect(outboxIn(withOutbox(PAGE, { unsent: [] }).replace('[]', '[')).unsent).toHaveLength(1);
});

test('of too many messages the newest stay, after one that says so', () => {
  const messages = Array.from({ length: 21 }, (_, index) => String(index));
  expect(withinLimit(messages.slice(1), 'dropped')).toEqual(messages.slice(1));
  expect(withinLimit(messages, 'dropped')).toEqual(['dropped', ...messages.slice(2)]);
});

test.each([
  ['is refused holds up no other', false, ['a', 'b', 'c'], ['b']],
  ['hangs ends the round', true, ['a', 'b'], ['b', 'c']],
])('a message that %s', async (_, hasHung, expected, left) => {
  const tried: string[] = [];
  const { failed } = await deliver(['a', 'b', 'c'], async (message) => {
    tried.push(message);
    return message === 'b' ? { what: 'failed', hasHung } : undefined;
  });
  expect([tried, [...failed.values()]]).toEqual([expected, left]);
});
