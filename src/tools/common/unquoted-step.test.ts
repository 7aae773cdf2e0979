import { expect, test } from 'vitest';
import { digestOfRows, ordinaryDays, type Row } from '../../../test/support/digest.ts';
import { stepFor } from '../../util/words/phrase.ts';
import { unquotedStep } from './unquoted-step.ts';

const stepsOf = (...rows: Row[]) => unquotedStep('pve1', digestOfRows([...ordinaryDays(), ...rows]).unusual);

test("a program in trouble that isn't quoted gets a step, with or without get_node_log", () => {
  const [step = ''] = stepsOf([600, 'kernel: widget: read failed'], [500, 'myapp[7]: write failed']);
  expect([undefined, { names: new Set(['get_node_log']), everywhere: false }].map((missing) => stepFor(missing, step))).toEqual([
    expect.stringMatching(/--identifier=myapp --since=@1799999500 .*node=pve1 service=myapp since=2027-01-15T07:51:40Z\.$/),
    expect.stringMatching(/--identifier=myapp --since=@1799999500 [^=]*$/),
  ]);
});

test.each([
  ['(job.sh)', "'(job.sh)'"],
  ["$(reboot)';x", "'(reboot)'"],
])('the program %s is named to the shell as %s', (program, word) => {
  expect(String(stepsOf([500, `${program}[7]: write failed`, 3]))).toContain(`--identifier=${word} `);
});

test.each(['myapp[7]: all is well', 'kernel: widget: read failed', 'kernel[7]: write failed'])('%s gets none', (line) => {
  expect(stepsOf([500, line])).toEqual([]);
});

test("a line of trouble that is cut gets a step, unless a program that isn't quoted needs it more", () => {
  const cut: Row = [600, "pvestatd[7]: command 'lvs -o name' failed: exit code 5"];
  expect(String(stepsOf(cut))).toContain('--identifier=pvestatd ');
  expect(String(stepsOf(cut, [500, 'myapp[7]: write failed']))).toContain('--identifier=myapp ');
});

test("get_node_log isn't offered for Postfix, of which it shows no more", () => {
  const [step = ''] = stepsOf([500, 'postfix/smtp[7]: warning: a complaint of a later release', 3]);
  expect(stepFor(undefined, step)).toMatch(/--identifier=postfix\/smtp --since=@\d+ [^=]*$/);
});

test('a line that is only shortened leads to the search, which needs no shell', () => {
  const [step = ''] = stepsOf([500, `pvestatd[7]: storage failed, as ${'the server said no and '.repeat(10)}gave up`]);
  expect(String(step)).toMatch(/^get_incident_timeline node=pve1 service=pvestatd since=\S+:51:40Z until=\S+:51:41Z /);
});
