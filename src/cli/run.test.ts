import { expect, test } from 'vitest';
import { asNodeVersion, runCli } from '../../test/support/run-cli.ts';

test.each([
  ['18.20.5', 1, /^.*20\.19 or newer.*18\.20\.5\.\n$/],
  ['20.9.0', 0, /^$/],
  ['22.0.0', 0, /^$/],
])('with Node.js %s, the program exits with %i', async (version, code, said) => {
  expect(await runCli(['--version'], asNodeVersion(version))).toMatchObject({ code, stderr: expect.stringMatching(said) });
});

test.each([
  ['', '1500'],
  ['net.setDefaultAutoSelectFamilyAttemptTimeout(4000);', '4000'],
])("after %j, every connection gives each of a name's addresses %s ms", async (before, ms) => {
  const script = `import net from "node:net"; ${before} process.on("exit", () => console.error(net.getDefaultAutoSelectFamilyAttemptTimeout()));`;
  const { stderr } = await runCli(['--version'], { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(script)}` });
  expect(stderr.trim()).toBe(ms);
});
