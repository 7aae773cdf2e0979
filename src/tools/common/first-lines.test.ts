import { expect, test } from 'vitest';
import { asSentences, firstLines, firstNonEmpty } from './first-lines.ts';

test.each([
  [156, 160],
  [157, 9],
])('a wording of %d characters is taken only if the line has at most 160', (chars, length) => {
  expect(firstLines(['a', firstNonEmpty([[], ['x'.repeat(chars), 'short']])]).headline).toHaveLength(length);
});

test('what matters most stays in the first line, even if no wording fits', () => {
  expect(firstLines(['a', firstNonEmpty([['x'.repeat(300), 'x'.repeat(200)], ['other']])]).headline).toHaveLength(204);
});

test('a quote keeps its own punctuation', () => {
  expect(asSentences(["it failed: couldn't connect!", undefined, 'it is off'])).toBe("It failed: couldn't connect! It is off.");
});

test('what the first line has no room for keeps its order in the second', () => {
  const long = 'x'.repeat(200);
  expect(firstLines(['a', false, 'b', long, 'c'], 'd')).toEqual({ headline: 'a. b.', subline: `${long}. c. d.` });
  expect(firstLines([long])).toEqual({ headline: `${long}.`, subline: undefined });
});
