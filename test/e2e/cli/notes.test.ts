/** Notes reach neither a resource, an export, the page nor the report. test/security/notes.test.ts searches the tools' answers. */

import { expect, onTestFinished, test } from 'vitest';
import { serveView } from '../../../src/server/serve-view.ts';
import { systemClock } from '../../../src/util/time/clock.ts';
import { NOW } from '../../support/home-lab.ts';
import { labWithNotes, passwordsIn } from '../../support/lab-with-notes.ts';
import { runCli } from '../../support/run-cli.ts';
import { serveLab } from '../../support/served-lab.ts';
import { connectClient } from '../../support/server-process.ts';
import { launch, open } from '../view/browser.ts';

test('no resource has a password from notes', async () => {
  const { client, close } = await connectClient(await serveLab(labWithNotes()));
  onTestFinished(close);
  for (const path of ['cluster', 'nodes/pve1', 'guests/100', 'guests/100/config', 'guests/101', 'guests/101/config']) {
    const { contents } = await client.readResource({ uri: `proxmox://${path}` });
    expect(passwordsIn(contents[0].text), path).toEqual([]);
  }
});

test.each(['csv', 'json'])('an export as %s has notes only if the owner allows them', async (output) => {
  const env = await serveLab(labWithNotes());
  const exported = async (more) =>
    JSON.stringify(await runCli(['call', 'list_guests', 'fields=vmid,notes', '--output', output], { ...env, ...more }));
  const withheld = await exported({});
  expect(passwordsIn(withheld)).toEqual([]);
  expect(withheld).toContain('PROXMOX_NOTES');
  expect(passwordsIn(await exported({ PROXMOX_NOTES: 'true' }))).toContain('vm');
});

test.each([[[]], [['--json']]])('the report %j has no password from notes', async (flags) => {
  const { stdout } = await runCli(['report', ...flags], await serveLab(labWithNotes()));
  expect(stdout).toContain('Configuration change failed');
  expect(passwordsIn(stdout)).toEqual([]);
});

test('no view of the page gets a password from notes', async () => {
  const shiftMs = 1000 * NOW - Date.now();
  const { runtime } = labWithNotes().start({ ...systemClock, now: () => Date.now() + shiftMs });
  const [view, browser] = await Promise.all([serveView(runtime, 0), launch()]);
  onTestFinished(() => Promise.all([browser.close(), view.close(), runtime.close()]));
  for (const route of ['', 'guest/100', 'guest/101', 'guests', 'incidents', 'find/accounting']) {
    const { page } = await open(browser, `${view.url}#${route}`);
    expect(passwordsIn(await page.content()), route).toEqual([]);
    await page.close();
  }
});
