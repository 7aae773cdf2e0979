import { beforeEach, expect, test } from 'vitest';
import { skipPauses } from '../../../test/support/skip-pauses.ts';
import { type Message, messageLabel } from './message.ts';
import { capUnsent, deliver, parseOutbox, withOutbox } from './outbox.ts';

const PAGE = '<head></head><body></body>';
const alarm = (text: string): Message => ({ ...messageLabel('lab', 'critical'), text });

let pauses: readonly number[];
beforeEach(() => {
  pauses = skipPauses();
});

test('a page keeps its messages whole, whatever they hold, and only the latest outbox', () => {
  const outbox = { unsent: ['a "b" </head> $& &amp;\n  - ü\n', '{\n}\n'].map(alarm), silentSince: 5 };
  expect(parseOutbox(withOutbox(withOutbox(PAGE, { unsent: [alarm('old')] }), outbox))).toEqual(outbox);
});

test("an earlier release's page has nothing to send, and a message can't forge another", () => {
  expect(parseOutbox(PAGE)).toEqual({ unsent: [], silentSince: undefined });
  const unsent = [withOutbox(PAGE, { unsent: [alarm('forged')], silentSince: 5 })].map(alarm);
  expect(parseOutbox(withOutbox(PAGE, { unsent }))).toEqual({ unsent, silentSince: undefined });
});

test('of too many messages the newest stay, after one that says so', () => {
  const messages = Array.from({ length: 21 }, (_, index) => alarm(String(index)));
  expect(capUnsent(messages.slice(1), alarm('dropped'))).toEqual(messages.slice(1));
  expect(capUnsent(messages, alarm('dropped'))).toEqual([alarm('dropped'), ...messages.slice(2)]);
});

test.each([
  ['is refused holds up no other', false, ['a', 'b', 'b', 'b', 'c', 'today'], ['b']],
  ["hangs holds up the other old ones, but not today's", true, ['a', 'b', 'today'], ['b', 'c']],
])('a message that %s', async (_, hasHung, expected, left) => {
  const tried: string[] = [];
  const { failed } = await deliver(['a', 'b', 'c'].map(alarm), alarm('today'), async ({ text: message }) => {
    tried.push(message);
    return message === 'b' ? { what: 'failed', hasHung } : undefined;
  });
  expect([tried, [...failed.values()]]).toEqual([expected, left.map(alarm)]);
});

const LONG = `Disk failing\n${'- Look: ssh pve1 smartctl -a /dev/sdb\n'.repeat(100)}`;

function serviceTaking(chars: number, hasHung = false) {
  const arrived: string[] = [];
  const send = async ({ text: message }: Message) =>
    message.length > chars ? { what: 'failed', hasHung } : void arrived.push(message);
  return { arrived, send };
}

test.each([
  ['waiting', [alarm(LONG)], undefined],
  ['fresh', [], alarm(LONG)],
])('of a %s message that is too long for the service, the first whole lines arrive', async (_, waiting, fresh) => {
  const { arrived, send } = serviceTaking(1024);
  expect((await deliver(waiting, fresh, send)).failed.size).toBe(0);
  expect(arrived).toEqual([expect.stringMatching(/^Disk failing\n(?:- Look: .*sdb\n)+\n[^-]+$/)]);
  expect(pauses).toEqual([2000, 8000]);
});

test.each([
  ['the command hangs', serviceTaking(1024, true)],
  ['the service is down', serviceTaking(0)],
])('a long message is kept whole if %s', async (_, { arrived, send }) => {
  const { failed } = await deliver([], alarm(LONG), send);
  expect([arrived, [...failed.values()]]).toEqual([[], [alarm(LONG)]]);
});

test('however many messages wait, a run pauses for 20 s at most, and the fresh one has retries of its own', async () => {
  const tried: string[] = [];
  await deliver(Array(19).fill(alarm('old')), alarm('fresh'), async ({ text }) => {
    tried.push(text);
    return { what: 'failed', hasHung: false };
  });
  expect([pauses, tried.slice(21)]).toEqual([
    [2000, 8000, 2000, 8000],
    ['fresh', 'fresh', 'fresh'],
  ]);
});

test.each([
  ['none, as in 0.6.0', '<meta name="mcp-proxmox-unsent" content="text">'],
  ['not one of ours', withOutbox(PAGE, { unsent: [{ text: 'text', title: 'a&b: c&d', priority: 1 }] })],
])('a saved message whose title is %s gets fixed words', (_, page) => {
  expect(parseOutbox(page).unsent).toEqual([{ text: 'text', title: 'Proxmox: Delayed message', priority: 4 }]);
});
