import { describe, expect, test } from 'vitest';
import { digestOf } from '../../../src/logs/make-digest.ts';
import { createTally } from '../../../src/logs/tally.ts';
import { SealedText } from '../../../src/redact/sealed-text.ts';
import { digestOfRows, ordinaryDays } from '../../support/digest.ts';
import { journalEntry } from '../../support/journal-entry.ts';

const filler = (chars: number): string => 'and so on '.repeat(chars / 10);
const quoteOf = (message: string) => digestOfRows([...ordinaryDays(), [500, `pvestatd[5]: ${message}`, 3]]).unusual[0]?.example;

test.each([2_000, 9_000])('a line of %i characters keeps both its ends', (chars) => {
  expect(quoteOf(`sync failed: ${filler(chars)}the disk is full`)).toMatch(/^sync failed: .* the disk is full$/);
});

test("the end of a huge line isn't shown without what its middle says of it", () => {
  const quote = quoteOf(`start failed: ${filler(2_000)}command 'dial ${filler(4_000)}marmalade' failed: got timeout`);
  expect(quote).toMatch(/^start failed: .* failed: got timeout$/);
  expect(quote).not.toContain('marmalade');
});

describe.each([3_000, 6_000])('with %i characters on either side', (chars) => {
  test.each([
    ['\n', ''],
    ['password="', '"'],
    ['{"secret": "', '"}'],
    ['-----BEGIN PRIVATE KEY----- ', ' -----END PRIVATE KEY-----'],
  ])("the end of a line isn't shown after %j in its middle", (opening, closing) => {
    const quote = quoteOf(`start failed: ${filler(chars)}${opening}${filler(chars)}marmalade${closing}`);
    expect(quote).toMatch(/^start failed: /);
    expect(quote).not.toContain('marmalade');
  });
});

test('no half of a secret is left where a huge line is shortened', () => {
  const redact = (raw: string): string => raw.replaceAll('open-sesame', '[redacted]');
  for (let shift = 0; shift < 12; shift += 1) {
    const edge = 'x'.repeat(1_589 + shift);
    const { abridged } = new SealedText(`${edge}open-sesame${filler(9_000)}open-sesame${edge}`, redact);
    expect(abridged).toMatch(/^x+ \[middle left out\] x+$/);
  }
});

test('of 2,000 different lines of 7 kB, all are counted and a fraction is redacted', () => {
  let redactedChars = 0;
  const redact = (raw: string): string => {
    redactedChars += raw.length;
    return raw;
  };
  const period = { from: 0, to: 3_000 };
  const tally = createTally(period);
  for (let n = 2_000; n > 0; n -= 1) {
    const word = String(n).replace(/\d/g, (digit) => 'ghijklmnop'.charAt(Number(digit)));
    tally.add(journalEntry(n, 'pvestatd[5]: ', { message: new SealedText(`${word} said ${filler(7_000)}`, redact) }));
  }
  expect(digestOf(tally.buckets(), period).linesRead).toBe(2_000);
  expect(redactedChars).toBeLessThan((2_000 * 7_000) / 4);
});

test.each([
  ['sync failed: the disk is full', undefined],
  ['sync failed: waiting…', undefined],
  ['sync failed: password=kx82ja7Qp', undefined],
  [`sync failed: ${filler(200)}`, 'shortened'],
  ['sync failed:\nthe disk is full', 'withheld'],
  ["command 'sync-it now' failed: exit code 1", 'withheld'],
  [`sync failed: ${filler(5_000)}`, 'shortened'],
  [`sync failed: ${filler(10_000)}`, 'withheld'],
])('the group of %j says how it is cut', (message, cut) => {
  expect(digestOfRows([...ordinaryDays(), [500, `pvestatd[5]: ${message}`, 3]]).unusual.map((group) => group.cut)).toEqual([cut]);
});
