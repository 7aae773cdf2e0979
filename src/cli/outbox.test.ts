import { expect, test } from 'vitest';
import { deliver, outboxIn, withinLimit, withOutbox } from './outbox.ts';

const PAGE = '<head></head><body></body>';

test('a page keeps its messages whole, whatever they hold, and only the latest outbox', () => {
  const outbox = { unsent: ['a "b" </head> $& &amp;\n  - ü\n', '{\n}\n'], silentSince: 5 };
  expect(outboxIn(withOutbox(withOutbox(PAGE, { unsent: ['old'] }), outbox))).toEqual(outbox);
});

test("an earlier release's page has nothing to send, and a message can't forge another", () => {
  expect(outboxIn(PAGE)).toEqual({ unsent: [], silentSince: undefined });
  const unsent = [withOutbox(PAGE, { unsent: ['forged'], silentSince: 5 })];
  expect(outboxIn(withOutbox(PAGE, { unsent }))).toEqual({ unsent, silentSince: undefined });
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
  const { failed } = await deliver(['a', 'b'], 'c', async (message) => {
    tried.push(message);
    return message === 'b' ? { what: 'failed', hasHung } : undefined;
  });
  expect([tried, [...failed.values()]]).toEqual([expected, left]);
});

const LONG = `Disk failing\n${'- Look: ssh pve1 smartctl -a /dev/sdb\n'.repeat(100)}`;

function serviceTaking(chars: number, hasHung = false) {
  const arrived: string[] = [];
  const send = async (message: string) => (message.length > chars ? { what: 'failed', hasHung } : void arrived.push(message));
  return { arrived, send };
}

test('of a waiting message that is too long for the service, the first whole lines arrive', async () => {
  const { arrived, send } = serviceTaking(1024);
  expect((await deliver([LONG], undefined, send)).failed.size).toBe(0);
  expect(arrived).toEqual([expect.stringMatching(/^Disk failing\n(?:- Look: .*sdb\n)+\n[^-]+$/)]);
});

test.each([
  ['it has failed only once', [], LONG, serviceTaking(1024)],
  ['it is JSON', [JSON.stringify({ text: LONG })], undefined, serviceTaking(1024)],
  ['the command hangs', [LONG], undefined, serviceTaking(1024, true)],
  ['the service is down', [LONG], undefined, serviceTaking(0)],
])('a long message is kept whole if %s', async (_, waiting, fresh, { arrived, send }) => {
  const { failed } = await deliver(waiting, fresh, send);
  expect([arrived, [...failed.values()]]).toEqual([[], [fresh ?? waiting[0]]]);
});
