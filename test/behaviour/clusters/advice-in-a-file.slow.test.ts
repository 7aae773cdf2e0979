/** A connection's variables are refused beside a configuration file that defines it, so advice names the file's fields. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { createSimulatedClock } from 'fake-proxmox/simulated-clock.ts';
import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, describe, expect, test } from 'vitest';
import { TransportError, timeoutError, transportError } from '../../../src/api/transport-error.ts';
import { loadSettings } from '../../../src/config/load-settings.ts';
import { dispatch } from '../../../src/server/dispatch.ts';
import { createRuntime } from '../../../src/server/runtime.ts';
import { HomeLab, NOW } from '../../support/home-lab.ts';
import { liftTimeLimits } from '../../support/lift-time-limits.ts';
import { runCliInProcess } from '../../support/run-cli.ts';
import { toolNamed } from '../../support/tool-named.ts';

liftTimeLimits();

const SECRET = '11111111-1111-4111-8111-111111111111';
const VARIABLE = /\b(?:PROXMOX|PBS)_(?!CONFIG|LOG_EXCERPTS)[A-Z_]+/g;

const entry = (url: string, more = {}) => ({ urls: [url], tokenId: 'mcp@pve!test', tokenSecret: SECRET, ...more });

function writeConfig(content: object): string {
  const file = join(mkdtempSync(join(tmpdir(), 'advice-')), 'lab.json');
  writeFileSync(file, JSON.stringify(content), { mode: 0o600 });
  return file;
}

async function askWith(get, content: object, tool: string, args = {}, env = {}): Promise<string> {
  const settings = await loadSettings({ env, flags: { config: writeConfig(content) }, recordsOrigin: true });
  const clock = createSimulatedClock(1000 * NOW);
  const runtime = createRuntime(settings, clock, ({ help }) => ({ get: get(help, clock), close: async () => undefined }));
  const options = { form: 'text', maxChars: 10_000, configured: settings.clusters.size };
  const { text } = await clock.run(dispatch(toolNamed(tool), args, runtime, options));
  await clock.run(runtime.close());
  return text;
}

const failing = (code: string) => (help) => () => Promise.reject(transportError(Object.assign(new Error(code), { code }), help));
const responding = (status: number, body: string) => () => async () => ({ status, reason: '', contentType: '', body });

const FAULTS = [
  ['a refused connection', failing('ECONNREFUSED'), 'urls'],
  ['a port without TLS', failing('EPROTO'), 'urls'],
  ['an unknown CA', failing('SELF_SIGNED_CERT_IN_CHAIN'), 'fingerprints'],
  ['another host name', failing('ERR_TLS_CERT_ALTNAME_INVALID'), 'servername'],
  ['a missing client certificate', failing('ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED'), 'clientCertFile'],
  ['a redirect', responding(302, ''), 'headersFile'],
  ['a path that a proxy lacks', responding(404, '<html>'), 'urls'],
  ['a login page', responding(200, '<html>'), 'urls'],
] as const;

describe('an error names the field', () => {
  const clusters = { north: entry('https://north.invalid'), south: entry('https://south.invalid') };

  test.each([
    ...FAULTS,
    ['a refused token', responding(401, ''), 'tokenId'],
    ['a list that is none', responding(200, '{"data":1}'), 'urls'],
  ])('of a cluster, after %s', async (_, get, field) => {
    for (const [content, args] of [
      [{ clusters }, { cluster: 'south' }],
      [{ clusters: { south: clusters.south } }, {}],
    ]) {
      const text = await askWith(get, content, 'list_nodes', args);
      expect(text).toContain(`clusters.south.${field}`);
      expect(text.match(VARIABLE)).toBeNull();
    }
    expect((await askWith(get, { clusters }, 'list_nodes')).match(VARIABLE)).toBeNull();
  });

  test.each([...FAULTS, ['an odd status', responding(418, 'no'), 'urls']])(
    'of a backup server, after %s',
    async (_, get, field) => {
      const text = await askWith(get, { backupServers: { nas: entry('https://nas.invalid') } }, 'list_backup_server_tasks');
      expect(text).toContain(`backupServers.nas.${field}`);
      expect(text.match(VARIABLE)).toBeNull();
    },
  );

  test('of the timeout', async () => {
    const get = (_help, clock) => {
      const lab = new HomeLab().start(clock);
      return (url, ...rest) =>
        url.includes('/cluster/backup') ? Promise.reject(timeoutError('timeout', 10_000)) : lab.get(url, ...rest);
    };
    expect(await askWith(get, { clusters }, 'list_backup_jobs', { cluster: 'south' })).toContain('clusters.south.timeoutSeconds');
  });

  test("of the node that can't resolve another", async () => {
    const lab = Object.assign(new HomeLab(), { nodes: ['pve1', 'pve2'], offlineNodes: ['pve2'] });
    lab.fails = ({ node }) => (node === 'pve2' ? { status: 500, reason: "hostname lookup 'pve2' failed" } : undefined);
    const get = (_help, clock) => lab.start(clock).get;
    expect(await askWith(get, { clusters }, 'list_node_disks', { cluster: 'south', node: 'pve2' })).toContain(
      'clusters.south.urls',
    );
  });

  test('but the variable of a backup server that the file lacks', async () => {
    const env = { PBS_URL: 'https://nas.invalid', PBS_TOKEN_ID: 'mcp@pbs!test', PBS_TOKEN_SECRET: SECRET };
    const refuse = () => () => Promise.reject(new TransportError('connect', 'connection refused'));
    expect((await askWith(refuse, { clusters }, 'list_backup_server_tasks', {}, env)).match(VARIABLE)).toEqual(['PBS_URL']);
  });
});

describe('a command names the fields', async () => {
  const demo = await startDemoCluster({ authDelayMs: 0 });
  const server = await startBackupServer(demo);
  afterAll(() => Promise.all([demo.close(), server.close()]));

  test.each([
    ['nothing', {}, 'fingerprints'],
    ['a wrong fingerprint', { fingerprints: [Array(32).fill('AA').join(':')] }, 'fingerprints'],
    ['no verification', { verifyTls: false }, 'verifyTls'],
  ])('check, if they set %s', async (_, tls, field) => {
    const entryOf = ({ url, token }) =>
      entry(url, { ...tls, tokenId: token('auditor').id, tokenSecret: token('auditor').secret });
    const config = writeConfig({ clusters: { lab: entryOf(demo) }, backupServers: { nas: entryOf(server) } });
    const { stdout } = await runCliInProcess(['check', '--config', config], {});
    for (const path of ['clusters.lab', 'backupServers.nas']) expect(stdout).toContain(`${path}.${field}`);
    expect(stdout.match(VARIABLE)).toBeNull();
  });

  test.each([
    ['list_nodes', { backupServers: { nas: entry(server.url) } }, 'clusters'],
    ['get_backup_server', { clusters: { lab: entry(demo.url) } }, 'backupServers'],
  ])('call %s, if the file lacks its product', async (tool, content, section) => {
    const { stderr } = await runCliInProcess(['call', tool, '--config', writeConfig(content)], {});
    expect(stderr).toContain(section);
    expect(stderr.match(VARIABLE)).toBeNull();
  });
});
