import { startBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { expect, onTestFinished, test, vi } from 'vitest';
import { settingsFor } from '../../../test/support/harness.ts';
import { liftTimeLimits } from '../../../test/support/lift-time-limits.ts';
import { demoClusterSettings, demoServerSettings } from '../demo-settings.ts';
import { showFirstLook } from './first-look.ts';

liftTimeLimits();

async function look({ fault, company = true, ignore = [], skip } = {}) {
  const demo = await startDemoCluster({ authDelayMs: 0, company });
  const server = await startBackupServer(demo);
  onTestFinished(() => Promise.all([demo.close(), server.close()]));
  if (fault !== undefined) demo.faults.add(fault);
  const backupServers = new Map([['pbs', demoServerSettings(server)]]);
  const ui = { info: vi.fn(), warn: vi.fn(), show: vi.fn() };
  await showFirstLook(ui, { ...settingsFor(demoClusterSettings(demo)), backupServers, health: { ignore, skip, thresholds: {} } });
  const lines = ui.show.mock.calls[0]?.[1] ?? [];
  const alarms = lines.filter((line) => /^(?:critical|warning) {2}/.test(line));
  return { demo, server, ui, alarms, text: lines.join(' '), leftOut: lines.join(' ').split('Not checked: ')[1] };
}

test('counts the alarms, names each with its object, and wakes no disk', async () => {
  const { demo, server, alarms, text } = await look();
  expect(text).toContain('2 critical problems and 3 warnings');
  expect(alarms.map((line) => line.split(': ')[1])).toEqual(['pve1 tank', '101 fileserver', 'nightly', 'pve1', 'nas']);
  const wakesDisks = ({ path, query }) =>
    /\/(?:content|smart|prunebackups)$/.test(path) || (path.endsWith('/disks/list') && query.skipsmart !== '1');
  expect(demo.requests.filter(wakesDisks)).toEqual([]);
  expect(server.requests).toEqual([]);
});

test('of many alarms, it names the five worst, and counts the rest', async () => {
  const { alarms, text } = await look({ company: false });
  const [, critical, warnings] = /(\d+) critical problems and (\d+) warnings/.exec(text).map(Number);
  expect(alarms.map((line) => line.split(' ')[0])).toEqual(Array(5).fill('critical'));
  expect(text).toContain(`and ${critical + warnings - 5} more`);
});

test("it names what it left out, which the backup jobs aren't", async () => {
  const { alarms, leftOut } = await look();
  expect(alarms).toContainEqual(expect.stringContaining('Backup job'));
  expect(leftOut).toMatch(/^(?!.*job).*SMART.*backups on storages.*Backup Server/);
});

test('it also skips what the owner has switched off', async () => {
  const asksAgents = ({ demo }) => demo.requests.some(({ path }) => path.includes('/agent/'));
  expect([await look(), await look({ skip: ['agents'] })].map(asksAgents)).toEqual([true, false]);
});

test('an all-clear keeps its caveat', async () => {
  const ignore = ['D03', 'B13', 'B14', 'B09', 'T01', 'N17', 'S03'].map((id) => ({ id: `PVE-${id}`, reason: 'known' }));
  const { alarms, text, leftOut } = await look({ ignore });
  expect([alarms, text, leftOut]).toEqual([[], expect.stringMatching(/^No problems found/), expect.stringContaining('SMART')]);
});

test("an error isn't shown as the cluster's state", async () => {
  const { ui } = await look({ fault: 'token-revoked' });
  expect([ui.warn.mock.calls.length, ui.show.mock.calls.length]).toEqual([1, 0]);
});
