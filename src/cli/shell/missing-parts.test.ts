import { expect, it } from 'vitest';
import { describeMissingParts } from './missing-parts.ts';

it.each([
  ['nothing is missing', {}, 0],
  ['rows were cut', { cut: 'rows' }, 1],
  ['other parts were cut', { cut: 'other parts' }, 1],
  ['a log was cut', { omits: 'log lines' }, 1],
  ['findings were left out', { omits: 'findings' }, 1],
  ['rows were cut and data is missing', { cut: 'rows', unexpectedGaps: ['node pve3'] }, 2],
])('lines for a pipe, and none for a terminal, if %s', (_, fields, lineCount) => {
  const countLines = (isPiped: boolean) => describeMissingParts({ text: '', ...fields }, {}, isPiped).length;
  expect([countLines(true), countLines(false)]).toEqual([lineCount, 0]);
});
