import { once } from 'node:events';
import { createServer } from 'node:tls';
import { startBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import type { DemoRole } from 'fake-proxmox/types.ts';
import { generate } from 'selfsigned';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { liftTimeLimits } from '../../test/support/lift-time-limits.ts';
import { type CliResult, runCliInProcess } from '../../test/support/run-cli.ts';

liftTimeLimits();

const demo = await startDemoCluster({ authDelayMs: 0 });
const server = await startBackupServer(demo);
afterAll(() => Promise.all([demo.close(), server.close()]));

const PINNED = { PROXMOX_TLS_FINGERPRINT: demo.fingerprint };

/** The backup server is checked last, so its report could push the cluster's off the screen. */
function check(role: DemoRole, more: Readonly<Record<string, string>>): Promise<CliResult> {
  return runCliInProcess(['check'], {
    PROXMOX_URL: demo.url,
    PROXMOX_TOKEN_ID: demo.token(role).id,
    PROXMOX_TOKEN_SECRET: demo.token(role).secret,
    PBS_URL: server.url,
    PBS_TOKEN_ID: server.token('auditor').id,
    PBS_TOKEN_SECRET: server.token('auditor').secret,
    PBS_TLS_FINGERPRINT: server.fingerprint,
    ...more,
  });
}

const lastLines = (text: string, count: number): string => text.trimEnd().split('\n').slice(-count).join('\n');

test('the last screen has the two commands for a token without permissions', async () => {
  const { code, stdout } = await check('noacl', PINNED);
  expect(code).toBe(1);
  expect(lastLines(stdout, 24).match(/This token has no permissions|pveum .*/g)).toEqual([
    'This token has no permissions',
    "pveum acl modify / --tokens 'mcp@pve!noacl' --roles PVEAuditor",
    "pveum acl modify / --users 'mcp@pve' --roles PVEAuditor",
  ]);
});

test('a token with only the role for the system log gets the same two commands', async () => {
  const { acl } = demo.world;
  acl.push({ path: '/', type: 'token', ugid: demo.token('noacl').id, roleid: 'LogReader', propagate: 1 });
  onTestFinished(() => void acl.pop());
  const { stdout } = await check('noacl', PINNED);
  expect(lastLines(stdout, 24).match(/no permissions, except|PVEAuditor/g)).toEqual([
    'no permissions, except',
    'PVEAuditor',
    'PVEAuditor',
  ]);
});

test.each(['mcp@pbs', server.token('auditor').id])(
  "a backup server's commands fit on that screen too, if only %s has the roles",
  async (holder) => {
    const { acl } = server.world;
    const before = acl.splice(0, acl.length, ...acl.filter(({ ugid }) => ugid === holder));
    onTestFinished(() => void acl.splice(0, acl.length, ...before));
    const screen = lastLines((await check('noacl', PINNED)).stdout, 24);
    const counts = [/has no permissions/g, /pveum /g, /acl update /g].map((pattern) => screen.match(pattern)?.length);
    expect(counts).toEqual([2, 2, 6]);
  },
);

test('says once how to trust the certificates, and does not suggest itself', async () => {
  const { stdout } = await check('auditor', { PROXMOX_URL: `${demo.url},${demo.url.replace('127.0.0.1', 'localhost')}` });
  expect(stdout.match(/PROXMOX_CA_FILE|mcp-proxmox\s+check/g)).toEqual(['PROXMOX_CA_FILE']);
});

test('passes without verification, but ends with the warning', async () => {
  const { code, stdout } = await check('auditor', { PROXMOX_VERIFY_TLS: 'false' });
  expect([code, lastLines(stdout, 1)]).toEqual([0, expect.stringContaining('NOT verified for cluster default:')]);
  expect(stdout).not.toMatch(/Over\s+HTTP/);
});

test("the advice on a custom certificate names its file, and doesn't offer the cluster's CA", async () => {
  const { cert, private: key } = await generate([{ name: 'commonName', value: 'pve1' }], { keyType: 'ec', algorithm: 'sha256' });
  const node = createServer({ cert, key }).listen(0, '127.0.0.1');
  onTestFinished(() => void node.close());
  await once(node, 'listening');
  const filesAt = async (url: string) => new Set((await check('auditor', { PROXMOX_URL: url })).stdout.match(/pve[\w-]+\.pem/g));
  expect(await filesAt(`https://127.0.0.1:${node.address().port}`)).toEqual(new Set(['pve-ssl.pem', 'pveproxy-ssl.pem']));
  expect(await filesAt(demo.url)).toContain('pve-root-ca.pem');
});
