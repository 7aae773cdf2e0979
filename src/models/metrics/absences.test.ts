import { expect, test } from 'vitest';
import { HOUR } from '../../../test/support/health-facts.ts';
import type { Point } from '../../pve/metrics/read-metrics.ts';
import { isUsualAbsence } from './absences.ts';

/** One character for every six hours: `#` has a value, `.` has none. */
const history = (text: string): readonly Point[] =>
  [...text].map((mark, index) => ({ time: index * 6 * HOUR, values: new Map(mark === '#' ? [['used', 1]] : []) }));
const UP = '####';
const AWAY = '....';
const NIGHTLY = '#...'.repeat(28);

test.each<[string, string, boolean | undefined, string?]>([
  ['always there until now', UP.repeat(28), false],
  ['always there until some days ago', UP.repeat(24) + AWAY.repeat(4), false],
  ['added last week, and gone since today', `${AWAY.repeat(22)}${UP.repeat(6)}..`, false],
  ['added the day before yesterday, and gone', `${AWAY.repeat(26)}${UP.repeat(2)}.`, false],
  ['away once before', `${UP.repeat(9)}${AWAY}${UP.repeat(18)}.`, false],
  ['new, and away once before', `${AWAY.repeat(9)}${UP.repeat(9)}${AWAY}${UP.repeat(9)}.`, false],
  ['added yesterday, and gone', `${AWAY.repeat(27)}###.`, false],
  ['there until almost a month ago', `###${AWAY.repeat(28)}`, false],
  ['away for a day twice before', `${UP.repeat(9)}${AWAY}${UP.repeat(9)}${AWAY}${UP.repeat(9)}.`, false],
  ['away for days once, and for hours once', `${UP.repeat(9)}${AWAY.repeat(5)}${UP.repeat(9)}.${UP.repeat(3)}${AWAY}`, false],
  ['away at weekends', `${UP.repeat(5)}${AWAY.repeat(2)}`.repeat(4), true],
  ['there every night', NIGHTLY, true],
  ['there every night until last week', NIGHTLY + AWAY.repeat(6), false],
  ['there whenever its node is', NIGHTLY, false, NIGHTLY],
  ['there once a month', `${AWAY.repeat(20)}#${AWAY.repeat(8)}`, true],
  ['never there for long enough to leave a point', AWAY.repeat(28), true],
  ['without a history', '', undefined],
])('a storage that was %s', (_, storage, isUsual, node = '') => {
  expect(isUsualAbsence(history(storage), history(node))).toBe(isUsual);
});
