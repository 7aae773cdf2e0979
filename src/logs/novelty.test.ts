import { expect, test } from 'vitest';
import { digestOfRows, repeated } from '../../test/support/digest.ts';
import { DAY, HOUR } from '../time/durations.ts';
import { chronicText } from './digest-lines.ts';

const REASON = 'the relay refused the login';
const deferred = () => `postfix/smtp[7]: to=<it@example.com>, relay=${'a.'.repeat(60)}example.com, status=deferred (${REASON})`;

function chronicAfter(days) {
  const background = repeated(8 * 24, 8 * DAY, HOUR, () => 'chronyd[12]: frequency is 3 ppm');
  return digestOfRows([...background, ...repeated(days * 24, days * DAY, HOUR, deferred)]).chronic;
}

test('a daily error says when it began, if that was seen', () => {
  const [[recent], [old]] = [chronicAfter(5), chronicAfter(7)];
  expect([recent.first - recent.onset, old.onset]).toEqual([4 * DAY, undefined]);
  expect([recent, old].map((group) => /\d{4}-\d\d-\d\d/.test(chronicText([group])))).toEqual([true, false]);
});

test('a long daily error keeps its reason', () => {
  expect(chronicText(chronicAfter(7))).toContain(REASON);
});
