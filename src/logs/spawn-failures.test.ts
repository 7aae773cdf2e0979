import { expect, test } from 'vitest';
import { digestOfRows, ordinaryDays } from '../../test/support/digest.ts';

const newsOf = (...lines: readonly string[]) =>
  digestOfRows([...ordinaryDays(), ...lines.map((line, at) => [500 - 10 * at, line, 3] as const)]).unusual;

test.each([
  'job.service: Failed at step EXEC spawning /opt/job: Permission denied',
  'job.service: Failed to set up mount namespacing: /srv/job: No such file or directory',
  'job.service: Changing to the requested working directory failed: Input/output error',
])('the reason why systemd could not spawn a program is quoted: %s', (example) => {
  expect(newsOf(`(job)[5]: ${example}`)).toMatchObject([{ example, level: 'error' }]);
});

test('each container keeps its own failure', () => {
  const line = (vmid: number) => `(lxc-start)[5]: pve-container@${vmid}.service: Failed to set up standard output: Bad address`;
  expect(newsOf(line(140), line(141)).map(({ vmids }) => vmids)).toEqual([[140], [141]]);
});

test.each([
  '(job)[5]: job.service: Executing: /opt/job marmalade',
  '(job)[5]: job.service: Failed at step EXEC spawning /opt/job marmalade: Permission denied',
  '(job)[5]: job.service: Failed to set up KEY=marmalade: Invalid argument',
  'job[5]: job.service: Failed to set up marmalade: Invalid argument',
])('%s is not quoted', (line) => {
  expect(newsOf(line)).toMatchObject([{ example: undefined }]);
});
