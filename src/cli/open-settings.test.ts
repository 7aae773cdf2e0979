import { homedir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { openSettings } from './open-settings.ts';

test("a backup server's pending requests are kept in the user's home folder", async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('PBS_URL', 'https://pbs.demo.example:8007');
  vi.stubEnv('PBS_TOKEN_ID', 'mcp@pbs!assistant');
  vi.stubEnv('PBS_TOKEN_SECRET', '00000000-0000-4000-8000-000000000002');
  const { settings } = await openSettings({}, { role: undefined, fault: undefined }, () => undefined);
  expect(settings.backupServers.get('pbs')?.stateFolder).toBe(join(homedir(), '.local/state/mcp-proxmox'));
});
