import { sum } from 'd3-array';
import { expect, onTestFinished, test } from 'vitest';
import { loginRows } from '../support/logins.ts';
import { openRecording } from './open-recording.ts';
import { readDataFile } from './recording-set.ts';

test.each([
  ['mill', ['mill1', 'mill2', 'mill3']],
  ['barn', ['hv1', 'hv2', 'hv3']],
] as const)("the logins of the %s agree with its journals' files", async (role, nodes) => {
  const recording = openRecording(role);
  onTestFinished(recording.close);
  const journals = nodes.map((node) => readDataFile(`${role}-journal-${node}.txt`)).join('');
  const count = (text: string): number => journals.split(text).length - 1;
  const rows = await loginRows(recording);
  expect(sum(rows.map((row) => row.logins_or_renewals))).toBe(count('successful auth for user'));
  expect(sum(rows.map((row) => row.failed))).toBe(count('authenticating user') + count('authentication failure'));
  expect(rows.filter((row) => row.succeeded)).toMatchObject([{ address: '(own nodes)', succeeded: count('Accepted publickey') }]);
});
