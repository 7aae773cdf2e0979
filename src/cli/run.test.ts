import { expect, test } from 'vitest';
import { asNodeVersion, runCli } from '../../test/support/run-cli.ts';

test.each([
  ['18.20.5', 1, /^.*20\.19 or newer.*18\.20\.5\.\n$/],
  ['20.9.0', 0, /^$/],
  ['22.0.0', 0, /^$/],
])('with Node.js %s, the program exits with %i', async (version, code, said) => {
  expect(await runCli(['--version'], asNodeVersion(version))).toMatchObject({ code, stderr: expect.stringMatching(said) });
});
