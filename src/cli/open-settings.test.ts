import { homedir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { openSettings } from './open-settings.ts';

test.each([
  [{}, join(homedir(), '.local/state/mcp-proxmox')],
  [{ STATE_DIRECTORY: '/var/lib/mcp-proxmox' }, '/var/lib/mcp-proxmox'],
  ...(process.platform === 'win32' ? [] : [[{ HOME: '' }, '/nonexistent/.local/state/mcp-proxmox']]),
])('with %j, clusters and backup servers keep their pending requests in %s', async (env, folder) => {
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const [name, value] of Object.entries({ STATE_DIRECTORY: '', ...env })) vi.stubEnv(name, value);
  for (const prefix of ['PROXMOX', 'PBS']) {
    vi.stubEnv(`${prefix}_URL`, `https://${prefix}.demo.example`);
    vi.stubEnv(`${prefix}_TOKEN_ID`, 'mcp@pam!assistant');
    vi.stubEnv(`${prefix}_TOKEN_SECRET`, '00000000-0000-4000-8000-000000000002');
  }
  const { settings } = await openSettings({}, { role: undefined, fault: undefined }, () => undefined);
  const connections = [...settings.clusters.values(), ...settings.backupServers.values()];
  expect(connections.map(({ stateFolder }) => stateFolder)).toEqual([folder, folder]);
  expect(connections.map(({ origin }) => origin)).toEqual(['environment', 'environment']);
});
