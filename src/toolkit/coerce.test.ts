import { expect, test } from 'vitest';
import { z } from 'zod';
import { guest, guestType, node, since, vmid } from '../tools/common/params.ts';
import { coerceArguments } from './coerce.ts';
import { paging } from './define-tool.ts';
import { PARAMETER_SYNONYMS, VALUE_SYNONYMS } from './synonyms.ts';

const schema = z.strictObject({
  ...guest,
  ...paging,
  state: z.enum(['running', 'failed', 'no-job']).optional(),
  since: since.optional(),
  several: z.array(vmid).optional(),
});

test.each<[string, Record<string, unknown>, Record<string, unknown>]>([
  ['numbers and ids as text', { vmid: 'qemu/100', limit: '5' }, { vmid: 100, limit: 5 }],
  ['a single-item list', { vmid: ['101'], node: ['pve1'] }, { vmid: 101, node: 'pve1' }],
  ['a list as text, or a single value', { several: '[101, lxc/102]', fields: 'vmid' }, { several: [101, 102], fields: ['vmid'] }],
  ['null means not given', { vmid: 100, node: null }, { vmid: 100 }],
  [
    'so do an empty text, an empty list and an impossible 0',
    { name: 'a', vmid: 0, node: ' ', cursor: '', limit: 0, several: [0], fields: [] },
    { name: 'a' },
  ],
  ["n8n's own additions are dropped", { vmid: 100, toolCallId: 'call_1' }, { vmid: 100 }],
  ['a synonym of a parameter', { guest: 100, host: 'pve1', type: 'vm' }, { vmid: 100, node: 'pve1', guest_type: 'qemu' }],
  ['another spelling', { vmId: 100, 'guest-type': 'LXC' }, { vmid: 100, guest_type: 'lxc' }],
  ['status for state, and a synonym of its value', { status: 'error', from: '2d' }, { state: 'failed', since: '2d' }],
  ['another spelling of a value', { state: 'No_Job' }, { state: 'no-job' }],
  ['a name in place of the id', { guest: 'web-01' }, { name: 'web-01' }],
  ['a synonym never overrides an explicit parameter', { vmid: 100, id: 200 }, { vmid: 100, id: 200 }],
  [
    'unknown names and values are left for validation to reject',
    { colour: 'red', state: 'blue' },
    { colour: 'red', state: 'blue' },
  ],
])('%s', (_, given, expected) => {
  expect(coerceArguments(schema, given)).toEqual(expected);
});

const quotable = z.strictObject({
  ...paging,
  user: z.string().optional(),
  grep: z.string().optional(),
  where: z.array(z.string()).optional(),
});

test.each<[Record<string, unknown>, Record<string, unknown>]>([
  [{ user: "'ci@pve!deploy'" }, { user: 'ci@pve!deploy' }],
  [{ user: String.raw`'o'\''brien@pve'` }, { user: "o'brien@pve" }],
  [
    { user: ["'root@pam'"], limit: "'5'" },
    { user: 'root@pam', limit: 5 },
  ],
  [{ user: "'a'@pve" }, { user: "'a'@pve" }],
  [{ where: "'memory>=16G',tag=db,'os~a|b'" }, { where: ['memory>=16G', 'tag=db', 'os~a|b'] }],
  [{ where: "'memory>=16G,tag=db'" }, { where: ['memory>=16G,tag=db'] }],
  [{ where: "'name~db[12]'" }, { where: ['name~db[12]'] }],
  [{ where: ["'memory>=16G'", "'os~a|b'"] }, { where: ['memory>=16G', 'os~a|b'] }],
  [
    { user: '"ci@pve!deploy"', where: '"memory>=16G","os~a|b"' },
    { user: 'ci@pve!deploy', where: ['memory>=16G', 'os~a|b'] },
  ],
  [{ grep: '"link down"' }, { grep: '"link down"' }],
  [{ cursor: '"abc"' }, { cursor: 'abc' }],
  ...['*', 'link down', 'error|warn', 'write.*failed', 'a.+b', 'sd[bc]'].map((grep): [{ grep: string }, { grep: string }] => [
    { grep: `'${grep}'` },
    { grep },
  ]),
  [{ grep: "'root'" }, { grep: "'root'" }],
  [{ grep: "'a' or 'b'" }, { grep: "'a' or 'b'" }],
])('only the quotes that a model can have copied from a suggested call are removed: %j', (given, expected) => {
  expect(coerceArguments(quotable, given)).toEqual(expected);
});

test('0 stays where it is a valid value', () => {
  expect(coerceArguments(z.strictObject({ osd: z.number().min(0).optional() }), { osd: 0 })).toEqual({ osd: 0 });
});

test.each([
  ['names', Object.fromEntries(Array.from({ length: 101 }, (_, i) => [`a${i}`, 1]))],
  ['items', { several: Array(1_001).fill(100) }],
])('too many %s are refused before they are validated', (_, given) => {
  expect(() => coerceArguments(schema, given)).toThrow(expect.objectContaining({ kind: 'bad-argument' }));
});

test('no parameter or value has a duplicate synonym or is its own synonym', () => {
  for (const [own, others] of Object.entries({ ...PARAMETER_SYNONYMS, ...VALUE_SYNONYMS })) {
    expect(new Set(others).size, own).toBe(others.length);
    expect(others).not.toContain(own);
    for (const other of others) expect(other).toBe(other.toLowerCase());
  }
});

test('guest_type accepts "container", and node can be given as server', () => {
  expect(coerceArguments(z.strictObject({ guest_type: guestType, node }), { type: 'container', server: 'a' })).toEqual({
    guest_type: 'lxc',
    node: 'a',
  });
});
