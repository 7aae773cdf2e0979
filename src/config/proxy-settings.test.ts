import { inspect } from 'node:util';
import { createAuthority } from 'fake-proxmox/tls.ts';
import { expect, test } from 'vitest';
import { failure, filesOf, load, SECRET, VALID_ENV } from '../../test/support/settings.ts';
import type { ConnectionSettings } from './settings.ts';

const VALUE = 'k3y-for-the-proxy';
const authority = await createAuthority();
const [client, other] = await Promise.all([authority.issue('client'), authority.issue('other')]);
const FILES = {
  '/x/headers': `# for the proxy\r\nX-Id: me\r\n\r\nX-Key:${VALUE}\r\n`,
  '/x/open-headers': { text: `X-Key: ${VALUE}`, mode: 0o100644 },
  '/x/client.pem': client.cert,
  '/x/client.key': client.key,
  '/x/both.pem': `${client.key}\n${client.cert}`,
  '/x/other.key': other.key,
  '/x/locked.key': client.key.replaceAll('PRIVATE KEY', 'ENCRYPTED PRIVATE KEY'),
};
const readFile = filesOf(FILES);
const optionsWith = (env: Record<string, string>) => ({ env: { ...VALID_ENV, ...env }, flags: {}, readFile });
const headersOf = (settings?: ConnectionSettings) =>
  [...(settings?.headers ?? [])].map(([name, value]) => [name, value.reveal()]);
const BOTH = [
  ['x-id', 'me'],
  ['x-key', VALUE],
];

test.each<Record<string, string>>([
  { PROXMOX_HEADERS: `X-Id: me\\nX-Key: ${VALUE}` },
  { PROXMOX_HEADERS: `X-Id: me\nX-Key: ${VALUE}` },
  { PROXMOX_HEADERS_FILE: '/x/headers' },
])('headers are read from %j, and are never printed', async (env) => {
  const settings = await load(optionsWith(env));
  expect(headersOf(settings.clusters.get('default'))).toEqual(BOTH);
  expect(inspect(settings, { depth: 10 })).not.toContain(VALUE);
});

test('a headers file that others can read gives a warning', async () => {
  const { warnings } = await load(optionsWith({ PROXMOX_HEADERS_FILE: '/x/open-headers' }));
  expect(warnings).toEqual([expect.stringMatching(/^PROXMOX_HEADERS_FILE: .*chmod 600/)]);
});

test.each<Record<string, string>>([
  { PROXMOX_CLIENT_CERT_FILE: '/x/client.pem', PROXMOX_CLIENT_KEY_FILE: '/x/client.key' },
  { PROXMOX_CLIENT_CERT_FILE: '/x/both.pem' },
])('a client certificate is read from %j', async (env) => {
  const { clientCertificate } = (await load(optionsWith(env))).clusters.get('default')?.tls ?? {};
  expect(clientCertificate?.certPem).not.toContain('PRIVATE KEY');
  expect(clientCertificate?.keyPem.reveal()).toContain('PRIVATE KEY');
});

test('the configuration file has the same settings, for clusters and backup servers', async () => {
  const entry = { urls: ['https://a'], tokenSecret: SECRET, clientCertFile: 'client.pem', clientKeyFile: 'client.key' };
  const config = JSON.stringify({
    clusters: { a: { ...entry, tokenId: 'mcp@pve!ro', headersFile: 'headers' } },
    backupServers: { b: { ...entry, tokenId: 'mcp@pbs!ro', headersEnv: 'MY_HEADERS' } },
  });
  const env = { PROXMOX_CONFIG: '/x/config.json', MY_HEADERS: `X-Id: me\\nX-Key: ${VALUE}` };
  const { clusters, backupServers } = await load({ env, flags: {}, readFile: filesOf({ ...FILES, '/x/config.json': config }) });
  for (const settings of [clusters.get('a'), backupServers?.get('b')]) {
    expect(headersOf(settings)).toEqual(BOTH);
    expect(settings?.tls.clientCertificate).toBeDefined();
  }
});

test.each<[Record<string, string>, RegExp]>([
  [{ PROXMOX_HEADERS: VALUE }, /PROXMOX_HEADERS.*line 1 does not start with a header name/],
  [{ PROXMOX_HEADERS: `X-Id: me\\nAuthorization: Basic ${VALUE}` }, /line 2 .*reserved/],
  [{ PROXMOX_HEADERS: 'X-HTTP-Method-Override: DELETE' }, /reserved/],
  [{ PROXMOX_HEADERS: `X-Key: ${VALUE}\\nx-key: b` }, /second time/],
  [{ PROXMOX_HEADERS: `X-Key: ${VALUE}é` }, /unusable value/],
  [{ PROXMOX_HEADERS: 'X-Key:' }, /unusable value/],
  [{ PROXMOX_HEADERS: 'X-Id: me', PROXMOX_HEADERS_FILE: '/x/headers' }, /both set/],
  [{ PROXMOX_CLIENT_KEY_FILE: '/x/client.key' }, /PROXMOX_CLIENT_CERT_FILE.*is not set/],
  [{ PROXMOX_CLIENT_CERT_FILE: '/x/client.pem' }, /PROXMOX_CLIENT_KEY_FILE.*is not set/],
  [{ PROXMOX_CLIENT_CERT_FILE: '/x/client.key' }, /no PEM certificate/],
  [{ PROXMOX_CLIENT_CERT_FILE: '/x/client.pem', PROXMOX_CLIENT_KEY_FILE: '/x/other.key' }, /does not belong/],
  [{ PROXMOX_CLIENT_CERT_FILE: '/x/client.pem', PROXMOX_CLIENT_KEY_FILE: '/x/locked.key' }, /protected by a passphrase/],
  [{ PROXMOX_URL: 'http://127.0.0.1:8080', PROXMOX_CLIENT_CERT_FILE: '/x/both.pem' }, /plain http/],
])('%j is refused with its cause', async (env, cause) => {
  const { message } = await failure(optionsWith(env));
  expect(message).toMatch(cause);
  expect(message).not.toContain(VALUE);
});
