import { expect, test } from 'vitest';
import { rule } from '../../../test/support/health-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { summed } from '../../../test/support/summed.ts';
import { namesOf, parseSetEntries, readGroups, referredSets } from './names.ts';

test('IP set entries: exclusions are marked, junk rows and entries with errors dropped', () => {
  expect(
    parseSetEntries([
      { cidr: '10.0.0.0/8' },
      { cidr: '10.0.0.9', nomatch: '1' },
      { cidr: '0.0.0.0/0', errors: { cidr: 'invalid' } },
      { comment: 'x' },
      5,
    ]),
  ).toEqual([
    { cidr: '10.0.0.0/8', nomatch: false },
    { cidr: '10.0.0.9', nomatch: true },
  ]);
  expect(() => parseSetEntries(null)).toThrow('not a list');
});

test('finds the IP sets used in rules, assigning unprefixed names to both scopes and skipping SDN sets', () => {
  const found = referredSets([
    rule({ source: '+dc/a' }),
    rule({ dest: '+guest/b' }),
    rule({ source: '+C' }),
    rule({ source: '+sdn/x-all' }),
    rule({ source: 'dc/alias', dest: '10.0.0.1' }),
  ]);
  expect([...found.dc].sort()).toEqual(['a', 'c']);
  expect([...found.guest].sort()).toEqual(['b', 'c']);
});

test('names that could not be read are hidden, not missing', () => {
  const unread = namesOf({ aliases: undefined, sets: undefined, contents: new Map() }, undefined);
  expect(unread.alias('dc', 'x')).toBe('hidden');
  expect(unread.set('dc', 'x')).toBe('hidden');
  const read = namesOf(
    { aliases: new Map([['x', '10.0.0.1']]), sets: new Set(['s', 'failed']), contents: new Map([['s', []]]) },
    undefined,
  );
  expect(read.alias('dc', 'x')).toBe('10.0.0.1');
  expect(read.alias('dc', 'y')).toBe('missing');
  expect(read.set('dc', 's')).toEqual([]);
  expect(read.set('dc', 'failed')).toBe('hidden');
  expect(read.set('dc', 'none')).toBe('missing');
  expect(read.alias('guest', 'x')).toBe('missing');
});

test('security groups beyond the limit are hidden, and the answer says so', async () => {
  const call = stubCall(() => []);
  const names = Array.from({ length: 41 }, (_, i) => `g${i}`);
  const { data, ...gaps } = await readGroups(call, names);
  expect(data.get('g40')).toBe('hidden');
  expect(summed(gaps)).toMatchObject({ coverage: 'partial', why: ['only the first 40 of 41 security groups were read'] });
  expect(summed(await readGroups(call, names.slice(1))).coverage).toBe('complete');
});
