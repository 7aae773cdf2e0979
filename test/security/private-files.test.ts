import { mkdtempSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { writePage } from '../../src/cli/report/files.ts';
import { writeSettings } from '../../src/cli/setup/write-settings.ts';
import { PROXMOX_VE } from '../../src/config/products.ts';

const AGREEING = { show: () => undefined, success: () => undefined, confirm: async () => true };

test.skipIf(process.platform === 'win32').each([
  ['settings file', (path) => writeSettings(AGREEING, path, PROXMOX_VE, { PROXMOX_TOKEN_SECRET: 'secret' })],
  ['report', (path) => writePage(path, '<p>')],
])('only its owner can read a new %s', async (_, write) => {
  const path = join(mkdtempSync(join(tmpdir(), 'private-')), 'file');
  await write(path);
  expect(statSync(path).mode & 0o777).toBe(0o600);
});
