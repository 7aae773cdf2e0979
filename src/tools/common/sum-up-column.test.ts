import { expect, test } from 'vitest';
import type { Cell, Kind } from '../../answer/spec.ts';
import { sumUpColumn } from './sum-up-column.ts';

/** The rows are named a, b, c and so on. */
function sumUp(kind: Kind, ...values: readonly Cell[]): string | undefined {
  const cells = values.map((value, index) => [String.fromCharCode(97 + index), value] as const);
  return sumUpColumn({ name: 'x', kind, noun: 'guest', cells }, 0);
}

test.each<[string, Kind, readonly Cell[], string | undefined]>([
  ['no rows', 'text', [], undefined],
  ['figures', 'int', [9, 10, 0], 'x is highest for b (10), and lowest for c (0)'],
  ['equal figures', 'int', [2, 2], 'x is 2 for a and b'],
  ['figures and words', 'int', [1, 'none found', 3], 'x is highest for c (3), and lowest for a (1); none found for b'],
  ['numbers that are no figures', 'text', [0, 1, 1], 'x is 1 for b and c; 0 for a'],
  ['unknown cells', 'text', ['on', undefined, 'unknown (no agent)'], 'x is on for a; unknown for 2 guests'],
  ['only unknown cells', 'int', [undefined], 'x is known for 0 of 1 guest'],
  ['many rows with one value', 'text', [...'yyyyyy'], 'x is y for 6 guests'],
  ['many values', 'text', [...'ppqrst'], 'x is p for a and b; the rest have 4 other values'],
  ['values that all differ', 'text', [...'pqrst', undefined], 'x is known for 5 of 6 guests'],
  ['a long value', 'text', ['y'.repeat(49)], 'x is known for 1 of 1 guest'],
])('%s', (_, kind, values, expected) => {
  expect(sumUp(kind, ...values)).toBe(expected);
});

test('times are the latest and the earliest', () => {
  expect(sumUp('time', 86_400, 864_000)).toMatch(/latest for b .* earliest for a /);
});
