/** The same settings, as different editors save them. */

import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadSettings } from '../../../src/config/load-settings.ts';
import { readFileFromDisk } from '../../../src/config/read-file.ts';
import { failure } from '../../support/settings.ts';

const SECRET = '00000000-0000-4000-8000-000000000001';
const ENV = `PROXMOX_URL=https://a.test:8006/#v1:0:18,https://b.test:8006/#v1:0\nPROXMOX_TOKEN_ID=mcp@pve!ai\nPROXMOX_TOKEN_SECRET_FILE=secret\n`;
const CONFIG = `{
  "clusters": { "main": { "urls": ["https://a.test:8006/#v1:0:18", "https://b.test"], "tokenId": "mcp@pve!ai", "tokenSecretFile": "secret" } },
  "health": { "ignore": [{ "id": "PVE-Q01", "reason": "geprüft" }] }
}\n`;

const crlf = (text: string) => text.replaceAll('\n', '\r\n');
const SAVED: Record<string, (text: string) => Buffer> = {
  'UTF-8': (text) => Buffer.from(text),
  'UTF-8 with a byte order mark': (text) => Buffer.from(`\uFEFF${crlf(text)}`),
  'UTF-16': (text) => Buffer.from(`\uFEFF${crlf(text)}`, 'utf16le'),
  'big-endian UTF-16': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
};
const ansi = (text: string) => Buffer.from(crlf(text), 'latin1');

function folderWith(files: Record<string, string | Buffer>) {
  const cwd = mkdtempSync(join(tmpdir(), 'saved-'));
  for (const [name, bytes] of Object.entries(files)) writeFileSync(join(cwd, name), bytes, { mode: 0o600 });
  return { cwd, env: {}, readFile: readFileFromDisk };
}

test.each(Object.entries(SAVED))('files saved as %s give the same settings', async (_, save) => {
  const place = folderWith({ env: save(ENV), 'config.json': save(CONFIG), secret: save(`${SECRET}\n`) });
  const both = [
    await loadSettings({ ...place, flags: { envFile: 'env' } }),
    await loadSettings({ ...place, flags: { config: 'config.json' } }),
  ];
  for (const { clusters } of both) {
    const [cluster] = clusters.values();
    expect(cluster?.urls).toEqual(['https://a.test:8006', 'https://b.test:8006']);
    expect(cluster?.tokenSecret.reveal()).toBe(SECRET);
  }
  expect(both[1]?.health.ignore).toEqual([{ id: 'PVE-Q01', reason: 'geprüft' }]);
});

test('files saved as "ANSI" open, with accents in comments and reasons', async () => {
  const place = folderWith({ env: ansi(`# Büro\nOTHER=Café\n${ENV}`), 'config.json': ansi(CONFIG), secret: SECRET });
  for (const flags of [{ envFile: 'env' }, { config: 'config.json' }]) {
    const { clusters, health } = await loadSettings({ ...place, flags });
    expect([...clusters.values()].map(({ tokenSecret }) => tokenSecret.reveal())).toEqual([SECRET]);
    expect(health.ignore.map(({ id }) => id)).toEqual(flags.config ? ['PVE-Q01'] : []);
  }
});

test.each([
  [{ env: ansi(ENV.replace('=secret', '=José')), José: SECRET }, 'PROXMOX_TOKEN_SECRET_FILE', /UTF-8/],
  // A file of accepted findings needn't exist, so a garbled name would silently bring all their alarms back.
  [{ env: ansi(`${ENV}PROXMOX_ACCEPTED_FILE=José.json`), secret: SECRET }, 'PROXMOX_ACCEPTED_FILE', /UTF-8/],
  [{ env: `${ENV}oops\n`, secret: SECRET }, '--settings', /line 4/],
  [{ env: ENV, secret: `"${SECRET}"` }, 'PROXMOX_TOKEN_SECRET_FILE', /quotation marks/],
  [{ env: ENV, secret: '\r\n' }, 'PROXMOX_TOKEN_SECRET_FILE', /empty/],
])('%j gives one message', async (files, variable, cause) => {
  const { problems } = await failure({ ...folderWith(files), flags: { envFile: 'env' } });
  expect(problems).toMatchObject([{ variable, message: expect.stringMatching(cause) }]);
});
