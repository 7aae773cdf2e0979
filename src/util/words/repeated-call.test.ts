import { expect, test } from 'vitest';
import { onlyWith, phrase, suggestCall } from './phrase.ts';
import { type MadeCall, withoutCall } from './repeated-call.ts';

const isKept = (rest: string, args: MadeCall['args']): boolean =>
  String(withoutCall(suggestCall('get_guest', rest), { tool: 'get_guest', args })) !== '';

test.each<[string, MadeCall['args']]>([
  ['shows more.', {}],
  ['vmid=100', { vmid: [100], limit: undefined }],
  ['deep=true area=guests,storage reads it', { area: ['storage', 'guests'], deep: true }],
  [`grep='link down' query="a b" finds it, unlike node=pve1`, { grep: 'link down', query: 'a b' }],
])('drops "%s" after a call with %j', (rest, args) => {
  expect(isKept(rest, args)).toBe(false);
});

test.each<[string, MadeCall['args']]>([
  ['shows all.', { vmid: 100 }],
  ['vmid=100 shows one.', {}],
  ['vmid=1000', { vmid: 100 }],
  ['vmid=100 sections=network,agent', { vmid: 100, sections: ['network'] }],
])('keeps "%s" after a call with %j', (rest, args) => {
  expect(isKept(rest, args)).toBe(true);
});

test("keeps the rest of the advice, and other tools' calls with the same arguments", () => {
  const advice = phrase`${onlyWith('get_guest', 'Use get_guest vmid=100 first. ')}${suggestCall('get_guest_status', 'vmid=100')}`;
  expect(String(withoutCall(advice, { tool: 'get_guest', args: { vmid: 100 } }))).toBe('get_guest_status vmid=100');
});

test("a mention outside the advice about the tool isn't a call", () => {
  const advice = phrase`Unlike get_guest, ${suggestCall('get_guest', 'vmid=100 shows one.')}`;
  expect(withoutCall(advice, { tool: 'get_guest', args: {} })).toBe(advice);
});
