import { startBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { expect, onTestFinished, test, vi } from 'vitest';
import { settingsFor } from '../../../test/support/harness.ts';
import { liftTimeLimits } from '../../../test/support/lift-time-limits.ts';
import { demoClusterSettings, demoServerSettings } from '../demo-settings.ts';
import { showWorstFinding } from './show-worst-finding.ts';

liftTimeLimits();

async function look(fault) {
  const demo = await startDemoCluster({ authDelayMs: 0, company: true });
  const server = await startBackupServer(demo);
  onTestFinished(() => Promise.all([demo.close(), server.close()]));
  if (fault !== undefined) demo.faults.add(fault);
  const settings = { ...settingsFor(demoClusterSettings(demo)), backupServers: new Map([['pbs', demoServerSettings(server)]]) };
  const ui = { info: vi.fn(), warn: vi.fn(), show: vi.fn() };
  await showWorstFinding(ui, settings);
  return { demo, server, ui };
}

test('names the worst finding, and wakes no disk', async () => {
  const { demo, server, ui } = await look();
  expect(ui.show.mock.calls[0][1].join(' ')).toMatch(/tank.*degraded.*leaves out the disks' health and the backups/);
  const wakesDisks = ({ path, query }) =>
    /\/(?:content|smart|prunebackups)$/.test(path) || (path.endsWith('/disks/list') && query.skipsmart !== '1');
  expect(demo.requests.filter(wakesDisks)).toEqual([]);
  expect(server.requests).toEqual([]);
});

test("an error isn't shown as the cluster's state", async () => {
  const { ui } = await look('token-revoked');
  expect([ui.warn.mock.calls.length, ui.show.mock.calls.length]).toEqual([1, 0]);
});
