import fc from 'fast-check';
import { expect, test } from 'vitest';
import { checkJsonLimits, JSON_LIMITS } from './json-limits.ts';

const { depth, containers, values, names } = JSON_LIMITS;
const listOf = (item: string, count: number) => `[${`${item},`.repeat(count - 1)}${item}]`;
const withNames = (count: number) => `{${Array.from({ length: count }, (_, i) => `"${i}":"${'x'.repeat(100)}"`)}}`;
const nested = (levels: number) => '['.repeat(levels) + ']'.repeat(levels);

test.each([
  ['depth', nested(depth), nested(depth + 1)],
  ['objects and lists', listOf('{}', containers - 1), listOf('{}', containers)],
  ['field names', withNames(names), withNames(names + 1)],
  ['values', listOf('0', values), listOf('0', values + 1)],
])('the limit on %s is exact', (_what, within, beyond) => {
  expect(() => checkJsonLimits(within)).not.toThrow();
  expect(() => checkJsonLimits(beyond)).toThrow(expect.objectContaining({ kind: 'too-large' }));
});

test('a list of 100,000 backups is within the limits', () => {
  const backup = {
    volid: 'a',
    vmid: 100,
    ctime: 1,
    size: 1,
    format: 'a',
    content: 'a',
    subtype: 'a',
    notes: 'a',
    verification: { state: 'ok', upid: 'a' },
  };
  expect(() => checkJsonLimits(listOf(JSON.stringify(backup), 100_000))).not.toThrow();
});

test('brackets in strings are not nesting, and nesting after any string is', () => {
  const text = fc.string({ unit: fc.constantFrom('"', '\\', '[', '{', ']', ',', 'a') });
  fc.assert(
    fc.property(text, (start) => {
      const string = JSON.stringify(start + '['.repeat(depth) + start);
      expect(() => checkJsonLimits(`[${string}]`)).not.toThrow();
      expect(() => checkJsonLimits(`[${string},${nested(depth)}]`)).toThrow();
    }),
    { seed: 1 },
  );
});

test.each([
  ['{"a":', '}', 1],
  ['{"a" :\n ', '}', 1],
  ['[{"a":', '}]', 2],
])('nesting by %j is limited too', (open, close, levels) => {
  const repeated = (times: number) => `${open.repeat(times)}0${close.repeat(times)}`;
  expect(() => checkJsonLimits(repeated(depth / levels))).not.toThrow();
  expect(() => checkJsonLimits(repeated(depth / levels + 1))).toThrow(expect.objectContaining({ kind: 'too-large' }));
});
