/** "Open in Proxmox", on the page that the built program serves. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { expect, onTestFinished, test } from 'vitest';
import { DIST } from '../../support/run-cli.ts';
import { barriers, launch, open, PATIENCE_MS } from './browser.ts';

/** Runs the view command, and returns the address that it prints. */
async function startView(settings: Readonly<Record<string, string>>, ...flags: readonly string[]): Promise<string> {
  const HOME = mkdtempSync(join(tmpdir(), 'view-'));
  const env = { HOME, USERPROFILE: HOME, ...settings };
  const child = spawn(process.execPath, [`${DIST}mcp-proxmox.mjs`, 'view', '--no-open', ...flags], { env });
  onTestFinished(async () => {
    if (child.kill()) await once(child, 'close');
    rmSync(HOME, { recursive: true });
  });
  return String(await once(child.stdout, 'data')).trim();
}

test("a guest's link opens it in Proxmox VE, which learns nothing of the page", { timeout: PATIENCE_MS }, async () => {
  const [cluster, browser] = await Promise.all([startDemoCluster({ company: true, coarseHistory: true }), launch()]);
  onTestFinished(() => browser.close().then(cluster.close));
  const { id, secret } = cluster.token('auditor');
  const url = await startView({
    PROXMOX_URL: cluster.url,
    PROXMOX_TOKEN_ID: id,
    PROXMOX_TOKEN_SECRET: secret,
    PROXMOX_TLS_FINGERPRINT: cluster.fingerprint,
  });
  const { page } = await open(browser, `${url}#guest/200`, { hasTouch: true, viewport: { width: 360, height: 800 } });
  expect(await barriers(page)).toEqual([]);
  const referrers: unknown[] = [];
  await page.context().route(`${cluster.url}/**`, (route) => {
    referrers.push(route.request().headers()['referer']);
    return route.fulfill({ contentType: 'text/html', body: '<h1>Proxmox VE</h1>' });
  });
  const [proxmox] = await Promise.all([page.context().waitForEvent('page'), page.tap('a:has-text("Open in Proxmox")')]);
  await proxmox.waitForSelector('h1');
  expect([proxmox.url(), page.url()]).toEqual([`${cluster.url}/#v1:0:=lxc%2F200`, `${url}#guest/200`]);
  expect([referrers, await proxmox.evaluate('[document.referrer, opener]')]).toEqual([[undefined], ['', null]]);
});

test("the demo's page has no address to link to", { timeout: PATIENCE_MS }, async () => {
  const html = await (await fetch(await startView({}, '--demo'))).text();
  expect(/<main [^>]*>/.exec(html)?.[0]).toBe('<main tabindex="-1" data-about="cluster">');
});
