import { expect, test } from 'vitest';
import { twoLines } from './two-lines.ts';

test('what the first line has no room for keeps its order in the second', () => {
  const long = 'x'.repeat(200);
  expect(twoLines(['a', false, 'b', long, 'c'], 'd')).toEqual({ headline: 'a. b.', subline: `${long}. c. d.` });
  expect(twoLines([long])).toEqual({ headline: `${long}.`, subline: undefined });
});
