import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, beforeEach, expect, it, vi } from 'vitest';
import { parseEnvironmentFile } from '../../config/environment-file.ts';
import { createTokenLines } from '../../models/backup-server/token-commands.ts';
import { parseStorageDefinitions } from '../../pve/storage/read-storage.ts';
import type { Dialog } from './dialog.ts';
import { offerBackupServer, proposalsFrom } from './offer-backup-server.ts';

const server = await startBackupServer(await createLocalCluster(), { authDelayMs: 0 });
const { id, secret } = server.token('auditor');
const folder = mkdtempSync(join(tmpdir(), 'mcp-proxmox-offer-'));
const file = join(folder, 'settings.env');
const CLUSTER = { PROXMOX_URL: 'https://pve1.example.test:8006' };
const CONNECTED = {
  ...CLUSTER,
  PBS_URL: server.url,
  PBS_TOKEN_ID: id,
  PBS_TOKEN_SECRET: secret,
  PBS_TLS_FINGERPRINT: server.fingerprint,
};
const OTHER_PIN = Array(32).fill('ab').join(':');
const ENTER = undefined;

beforeEach(() => {
  server.setPower('on');
  server.requests.length = 0;
});
afterAll(async () => {
  await server.close();
  rmSync(folder, { recursive: true });
});

/** Runs the step with these replies, all of which must be asked for. `sentBefore` counts the requests before each prompt. */
async function offer(replies: readonly unknown[], { saved = {}, storage = {} } = {}) {
  writeFileSync(
    file,
    Object.entries({ ...CLUSTER, ...saved })
      .map(([name, value]) => `${name}=${value}\n`)
      .join(''),
  );
  const left = [...replies];
  const shown: string[] = [];
  const sentBefore: number[] = [];
  const reply = async <T>(usual?: T) => {
    expect(left).not.toEqual([]);
    sentBefore.push(server.requests.length);
    // The script gives each prompt a reply of its type.
    return (left.shift() ?? usual) as T;
  };
  const say = (text: string) => void shown.push(text);
  const ui: Dialog = {
    intro: say,
    outro: say,
    info: say,
    success: say,
    warn: say,
    error: say,
    show: (_, lines) => void shown.push(...lines),
    text: ({ initial }) => reply(initial),
    secret: () => reply(),
    choose: (_, choices, first) => reply(first ?? choices[0]?.value),
    confirm: (_, yes = true) => reply(yes),
  };
  const usual = { storage: 'nightly', type: 'pbs', server: '127.0.0.1', port: new URL(server.url).port };
  const storages = parseStorageDefinitions([{ ...usual, fingerprint: server.fingerprint.toLowerCase(), ...storage }]);
  const stdout = vi.spyOn(process.stdout, 'write').mockImplementation(() => true);
  await offerBackupServer(ui, storages, file).finally(() => stdout.mockRestore());
  expect(left).toEqual([]);
  return { env: parseEnvironmentFile(readFileSync(file, 'utf8')).value?.env, shown, sentBefore };
}

it("proposes the storage's address and fingerprint, and sends the token only after the certificate is accepted", async () => {
  const { env, shown, sentBefore } = await offer([ENTER, ENTER, ENTER, ENTER, secret, ENTER]);
  expect(env).toEqual(CONNECTED);
  expect(sentBefore.map((count) => count > 0)).toEqual([false, false, false, false, false, true]);
  expect(shown).toEqual(expect.arrayContaining([`SHA-256      ${server.fingerprint}`, ...createTokenLines(id)]));
  expect(shown.join()).not.toContain(secret);
  expect(new Set(server.requests.map(({ method }) => method))).toEqual(new Set(['GET']));
});

it("asks for a comparison, and by default refuses, if the certificate isn't the storage's", async () => {
  const replies = [ENTER, ENTER, 'pin', ENTER, 'pin', true, ENTER, secret, ENTER];
  const { env, shown } = await offer(replies, { storage: { fingerprint: OTHER_PIN } });
  expect(shown).toContain(`The cluster's storage nightly pins a different certificate: ${OTHER_PIN.toUpperCase()}`);
  expect(env).toEqual(CONNECTED);
});

it('saves a server that is switched off untested, or skips it', async () => {
  server.setPower('off');
  expect((await offer([ENTER, ENTER, 'untested', ENTER, secret, ENTER])).env).toEqual(CONNECTED);
  expect((await offer([ENTER, ENTER, 'again', 'skip'])).env).toEqual(CLUSTER);
});

it('asks again after a refused token', async () => {
  const wrong = '0badc0de-0000-4000-8000-00000badc0de';
  expect((await offer([ENTER, ENTER, ENTER, ENTER, wrong, ENTER, secret, ENTER])).env).toEqual(CONNECTED);
  expect((await offer([ENTER, ENTER, ENTER, ENTER, wrong, 'skip'])).env).toEqual(CLUSTER);
});

it('keeps a saved server by default, and the settings that it does not ask about in any case', async () => {
  const kept = { PBS_HEADERS: 'X-Gate: open', PBS_TIMEOUT: '30' };
  const saved = { ...kept, PBS_URL: 'https://old.example.test:8007', PBS_CA_FILE: 'old.pem', PBS_TOKEN_SECRET_FILE: 'old' };
  expect((await offer([ENTER], { saved })).env).toEqual({ ...CLUSTER, ...saved });
  expect((await offer(['0', ENTER, ENTER, ENTER, secret, ENTER], { saved })).env).toEqual({ ...CONNECTED, ...kept });
});

it('asks nothing if the cluster has no backup server', async () => {
  expect((await offer([], { storage: { type: 'nfs' } })).env).toEqual(CLUSTER);
});

it('proposes each address once, and only what is well-formed', () => {
  const storages = parseStorageDefinitions([
    { storage: 'a', type: 'pbs', server: 'pbs1.example.test' },
    { storage: 'b', type: 'pbs', server: 'PBS1.example.test', fingerprint: OTHER_PIN, disable: 1 },
    { storage: 'c', type: 'pbs', server: '2001:db8::7', port: 443, fingerprint: 'none' },
    { storage: 'd', type: 'pbs', server: 'two words' },
  ]);
  expect(proposalsFrom(storages)).toEqual([
    { storage: 'b', url: 'https://pbs1.example.test:8007', fingerprint: OTHER_PIN.toUpperCase() },
    { storage: 'c', url: 'https://[2001:db8::7]:443', fingerprint: undefined },
    { storage: 'd', url: undefined, fingerprint: undefined },
  ]);
});
