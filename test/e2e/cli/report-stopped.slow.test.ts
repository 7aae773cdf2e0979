import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { createSite, startNamesakes } from '../../support/namesakes.ts';
import { DIST } from '../../support/run-cli.ts';

test.skipIf(process.platform === 'win32')('a run that is stopped while a cluster hangs prints what it has', async () => {
  const [stuck, healthy] = await startNamesakes();
  onTestFinished(async () => void (await Promise.all([stuck.close(), healthy.close()])));
  stuck.faults.add({ kind: 'hang', match: '/' });
  const site = createSite();
  site.useClusters({ stuck, lab: healthy, attic: healthy });
  const page = site.inHome('r.html');
  const flags = ['--settings', site.inHome('site.env'), '--out', page, '--previous', page, '--json'];
  const report = spawn(process.execPath, [`${DIST}mcp-proxmox.mjs`, 'report', ...flags], { env: { HOME: site.folder } });
  const output = text(report.stdout);
  const hasPages = () => ['r.lab.html', 'r.attic.html'].every((name) => existsSync(site.inHome(name)));
  await expect.poll(hasPages, { timeout: 60_000 }).toBe(true);
  report.kill();
  expect(await once(report, 'exit')).toEqual([null, 'SIGTERM']);
  expect(await output).toContain('"troubles"');
});
