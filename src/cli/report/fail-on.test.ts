import { expect, it } from 'vitest';
import { blindSpotKey } from '../../report/compare/blind-spots.ts';
import { judgeReport } from './fail-on.ts';

const codeOf = (run, failOn, isBlind = false) =>
  judgeReport({ isBlind, isBadNews: false, news: { saved: { findings: [], nodeOutages: [], ...run } } }, failOn, undefined).code;

it.each([
  ['none', 4],
  ['alarm', 0],
  ['explained', 0],
])('a gap whose explanation is %s gives --fail-on warning the code %i', (explanation, code) => {
  const finding = { on: 'pve1', fault: 'disks', label: 'pve1' };
  expect(codeOf({ blindSpots: [{ finding, explanation }], unreadSince: [{ key: blindSpotKey(finding) }] }, 'warning')).toBe(code);
});

it('a token that sees nothing fails --fail-on new only if that is news', () => {
  expect(['critical', 'new'].map((failOn) => codeOf({}, failOn, true))).toEqual([4, 0]);
});
