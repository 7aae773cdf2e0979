import { expect, test } from 'vitest';
import { authFile } from '../../../test/support/http.ts';
import { openAuthFile } from './auth-file.ts';

const alice = { name: 'alice', sha256: 'a'.repeat(64) };
const open = (callers: readonly object[]) => () =>
  openAuthFile({ path: authFile(callers), clusters: ['prod'], tokens: true, printLine: () => undefined });

test.each([
  [{ ratePerMinute: '120' }, /callers\[0\]\.ratePerMinute .*whole number.*without quotes/],
  [{ maxConcurrent: 0 }, /callers\[0\]\.maxConcurrent .*from 1 to 10000/],
  [{ clusters: 'prod' }, /callers\[0\]\.clusters .*a list/],
  [{ ownProxmoxToken: 'true' }, /callers\[0\]\.ownProxmoxToken .*true or false/],
  [{ toolset: ['guests'] }, /"toolset" .*did you mean toolsets/],
])('a caller with %j is refused with the cause', (fields, cause) => {
  expect(open([{ ...alice, ...fields }])).toThrow(cause);
});

test('too many callers are refused with the limit', () => {
  expect(open(Array(10_001).fill({ name: 'a' }))).toThrow(/more than 10000 entries/);
});

test('the same mistake in many entries is listed 50 times, and counted', () => {
  expect(open(Array(70).fill({}))).toThrow(/has 70 problems:(?:\n- --auth-file .*){50}\n- and 20 more$/);
});

test('thousands of wrong entries give a message, not a crash', () => {
  expect(open(Array(8_000).fill({ name: 'a', toolsets: Array(20).fill(0) }))).toThrow(/callers\[0\]\.toolsets/);
});

test('a date is read as in the file of accepted findings', () => {
  const file = open([{ ...alice, expires: '26.03.2027' }])();
  file.close();
  expect(file.byName('alice')?.expiresAt).toBe(Date.UTC(2027, 2, 26));
  expect(open([{ ...alice, expires: '01/02/2027' }])).toThrow(/callers\[0\]\.expires/);
});

test.each([
  [['default'], false],
  [['default', 'maintenance'], true],
  [['all'], true],
])('whether a caller with the toolsets %j has maintenance', (toolsets, expected) => {
  const file = open([{ ...alice, toolsets }])();
  const allowed = file.byName('alice').caller.toolsets;
  file.close();
  expect([allowed.has('access'), allowed.has('pbs'), allowed.has('maintenance')]).toEqual([true, true, expected]);
});
