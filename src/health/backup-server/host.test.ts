import { expect, test } from 'vitest';
import { checkContext } from '../../findings/check.ts';
import { DAY } from '../../util/time/durations.ts';
import { hostChecks } from './host.ts';

const check = hostChecks.find(({ id }) => id === 'PBS-H02');

test.each([
  ['with nothing available', { used: 948, free: 0, total: 1000 }, ['critical']],
  ['with a little available', { used: 880, free: 68, total: 1000 }, ['warning']],
  ['with room', { used: 800, free: 148, total: 1000 }, []],
  ['whose available space is unknown', { used: 948, total: 1000 }, ['warning']],
])('a root file system %s is judged without its reserve', (_, root, grades) => {
  const findings = check.judge({ host: { status: { root } }, datastores: [] }, checkContext(0, {}));
  expect(findings.map(({ severity }) => severity)).toEqual(grades);
  expect(findings.some(({ stopsWrites }) => stopsWrites === 'all')).toBe(root.free === 0);
});

test.each([
  [365, 5, ['warning']],
  [7, 5, ['info']],
  [8, 2, ['warning']],
  [7, -1, ['warning']],
  [365, 300, []],
])('a certificate that lasts %i days, and has %i left, is %j', (life, left, grades) => {
  const host = { certificateExpires: left * DAY, certificateValidFrom: (left - life) * DAY };
  const { judge, severity: usual } = hostChecks.find(({ id }) => id === 'PBS-H04');
  expect(judge({ host }, checkContext(0, {})).map(({ severity = usual }) => severity)).toEqual(grades);
});
