import { expect, test } from 'vitest';
import { decodeBase64Text, decodePercent } from './encodings.ts';

test.each([
  ['plain', 'plain'],
  ['a%20b%2Cc', 'a b,c'],
  ['%C3%BC%c3%bc', 'üü'],
  ['100 % of %zz and %4', '100 % of %zz and %4'],
  // Not UTF-8
  ['%ff%41', '%ff%41'],
])('percent-encoding: %j decodes to %j', (text, plain) => {
  expect(decodePercent(text)).toBe(plain);
});

test.each([
  ['aGVsbG8=', 'hello'],
  ['aGVs\r\n  bG8', 'hello'],
  ['w7zDvD8_', 'üü??'],
  ['YQ==', 'a'],
  // Not base64-encoded text: too short, invalid characters, binary data, a control character, or empty
  ['YQ=', undefined],
  ['aGVsbG8=!', undefined],
  ['!aGVsbG8=', undefined],
  ['/////w==', undefined],
  ['YQBi', undefined],
  ['====', undefined],
  ['', undefined],
])('base64: %j decodes to %j', (text, plain) => {
  expect(decodeBase64Text(text)).toBe(plain);
});
