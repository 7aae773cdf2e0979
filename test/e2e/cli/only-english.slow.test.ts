/** Some builds of Node.js, such as Alpine's, have only English. `Intl` then falls back to it without an error. */
import { expect, test } from 'vitest';
import { runCli } from '../../support/run-cli.ts';

const SCRIPT = `
  for (const name of ["DateTimeFormat", "NumberFormat", "Collator"])
    Intl[name] = new Proxy(Intl[name], { construct: (Real, [, options]) => new Real("en-US", options) });
  for (const name of ["toLocaleString", "toLocaleDateString", "toLocaleTimeString"])
    Date.prototype[name] = new Proxy(Date.prototype[name], { apply: (real, date, [, options]) => real.call(date, "en-US", options) });`;
const ONLY_ENGLISH = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(SCRIPT)}` };

test("the demo answers, and reads a time in the nodes' zone", async () => {
  const args = [
    'call',
    'get_node_log',
    'node=pve1',
    'source=cluster',
    'since=2026-01-15 03:00 Europe/Berlin',
    '--demo',
    '--toolsets',
    'all',
  ];
  expect(await runCli(args, ONLY_ENGLISH)).toMatchObject({ code: 0, stdout: expect.stringContaining('since 2026-01-15T02:00') });
});

test('a report finds what it finds with all languages', async () => {
  const args = ['report', '--demo', '--fail-on', 'never'];
  const [english, all] = await Promise.all([runCli(args, ONLY_ENGLISH), runCli(args)]);
  const checksIn = (page: string) => new Set(page.match(/PVE-[A-Z]\d\d/g));
  expect(english.code).toBe(0);
  expect(checksIn(all.stdout).size).toBeGreaterThan(5);
  expect(checksIn(english.stdout)).toEqual(checksIn(all.stdout));
  expect(english.stdout).not.toMatch(/\d:\d\d\s[AP]M/);
});
