import { expect, test } from 'vitest';
import { withReason } from '../../answer/summary.ts';
import { opening, openWithFirst } from './first-lines.ts';

test('length chooses nothing', () => {
  const long = 'x'.repeat(300);
  expect(opening(['a', false, long], [long.toUpperCase()])).toEqual({
    headline: `a. ${long}.`,
    subline: `${long.toUpperCase()}.`,
    asides: [],
  });
});

test('the second line has two sentences, and further facts become notes', () => {
  expect(openWithFirst([false, 'a', 'b', undefined, 'c', 'd'])).toEqual({ headline: 'a.', subline: 'b. c.', asides: ['d.'] });
});

test('nothing is said twice', () => {
  expect(opening(['a'], ['a', 'b', 'b'], ['a', 'b'])).toEqual({ headline: 'a.', subline: 'b.', asides: [] });
});

test('what the tables show only fills the second line', () => {
  expect(opening(['a'], ['b'], ['c', 'd'])).toEqual({ headline: 'a.', subline: 'b. c.', asides: [] });
});

test('a quote keeps its own punctuation', () => {
  expect(opening(["It failed: couldn't connect!", 'It is off']).headline).toBe("It failed: couldn't connect! It is off.");
});

test.each([
  ['it failed', 'disk full', 'it failed: disk full'],
  ['it failed', 'zstd: disk full.', 'it failed (zstd: disk full)'],
  ['No: it failed', 'disk full', 'No: it failed (disk full)'],
])('a sentence gets one colon of its own: %s, %s', (statement, reason, sentence) => {
  expect(withReason(statement, reason)).toBe(sentence);
});
