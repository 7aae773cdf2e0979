import { expect, test } from 'vitest';
import { checkContext } from '../../findings/check.ts';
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
});
