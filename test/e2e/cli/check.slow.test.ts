import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type DemoBackupServer, startBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { type DemoCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import type { DemoRole } from 'fake-proxmox/types.ts';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { type CliResult, runCli, runCliInProcess } from '../../support/run-cli.ts';

let demo: DemoCluster;
/** Refuses connections. */
let stopped: DemoBackupServer;
let folder: string;
let caFile: string;
/** The output of every run in this file. */
const printed: string[] = [];

beforeAll(async () => {
  demo = await startDemoCluster({ authDelayMs: 50 });
  stopped = await startBackupServer(demo);
  stopped.setPower('off');
  folder = await mkdtemp(join(tmpdir(), 'mcp-proxmox-test-'));
  caFile = join(folder, 'ca.pem');
  await writeFile(caFile, demo.ca);
});

afterAll(async () => {
  await Promise.all([demo.close(), stopped.close()]);
  await rm(folder, { recursive: true, force: true });
});

beforeEach(() => {
  demo.requests.length = 0;
  demo.faults.clear();
});

function envOf(role: DemoRole, more: Readonly<Record<string, string>> = {}): Record<string, string> {
  const { id, secret } = demo.token(role);
  return { PROXMOX_URL: demo.url, PROXMOX_TOKEN_ID: id, PROXMOX_TOKEN_SECRET: secret, PROXMOX_CA_FILE: caFile, ...more };
}

async function check(env: Readonly<Record<string, string>>, ...args: string[]): Promise<CliResult> {
  const result = await runCliInProcess(['check', ...args], env);
  printed.push(result.stdout, result.stderr);
  return result;
}

/** Returns an area's entry under "What it can see", including its continuation lines. */
function area(stdout: string, name: string): string {
  const lines = stdout.slice(stdout.indexOf('\nWhat it can see')).split('\n');
  const start = lines.findIndex((line) => line.startsWith(`  ${name} `));
  expect(start, `area ${name}`).toBeGreaterThan(0);
  const end = lines.findIndex((line, i) => i > start && !line.startsWith('          '));
  return lines
    .slice(start, end)
    .map((line) => line.trim())
    .join(' ')
    .replace(/\s+/g, ' ');
}

describe("check, with each of the embedded cluster's tokens", () => {
  it('auditor: the check passes and sends only GET requests', async () => {
    const { code, stdout, stderr } = await check(envOf('auditor'), '--optional');
    expect(stderr).not.toMatch(/warning/i);
    expect(stdout).toContain('Proxmox VE 9.3.1 (repoid ');
    expect(stdout).toMatch(/nodes +2 of 3 online \(pve3 offline\)/);
    expect(stdout).toContain('TLS: verified by PROXMOX_CA_FILE');
    expect(stdout).toContain(demo.fingerprint);
    expect(stdout).toContain('clock    agrees');
    expect(stdout).toMatch(/privsep +yes/);
    expect(stdout).toMatch(/expires +\d{4}-\d\d-\d\dT/);
    for (const name of [
      'guests',
      'guest agents',
      'nodes',
      'tasks',
      'access',
      'pools',
      'SDN',
      'mappings',
      'HA/firewall/cluster',
    ]) {
      expect(area(stdout, name)).toBe(`${name} all`);
    }
    expect(area(stdout, 'backups')).toContain("some backups are judged by their tasks' logs");
    expect(area(stdout, 'logs')).toContain('none optional: Sys.Syslog on /nodes');
    expect(stdout).toContain('No: it holds audit privileges only.');
    expect(stdout).toContain("pveum acl modify / --tokens 'mcp@pve!auditor' --roles LogReader");
    for (const path of [
      '/version',
      '/access/permissions',
      '/cluster/resources',
      '/cluster/status',
      '/storage',
      '/cluster/tasks',
    ]) {
      expect(stdout).toMatch(new RegExp(`\\d+ ms +${path.replaceAll('/', '\\/')} +ok`));
    }
    expect(stdout.trimEnd().endsWith('All good.')).toBe(true);
    expect(code).toBe(0);
    expect(new Set(demo.requests.map((r) => r.method))).toEqual(new Set(['GET']));
    expect(demo.requests.length).toBeLessThan(25);
  });

  it('auditor: of the optional grants, only the system log is shown unasked', async () => {
    const { stdout } = await check(envOf('auditor'));
    expect(new Set(stdout.match(/(?<=--roles )\S+/g))).toEqual(new Set(['LogReader']));
  });

  it('noacl: nothing is visible, and both commands that grant access are shown', async () => {
    const { code, stdout } = await check(envOf('noacl'));
    expect(code).toBe(1);
    expect(stdout).toContain(
      "pveum acl modify / --tokens 'mcp@pve!noacl' --roles PVEAuditor\n  pveum acl modify / --users 'mcp@pve' --roles PVEAuditor",
    );
    const [{ areas, reasons }] = JSON.parse((await check(envOf('noacl'), '--json')).stdout).clusters;
    expect(reasons).toEqual(['the token has no audit permissions']);
    expect(areas.filter(({ area }) => ['guests', 'nodes', 'pools'].includes(area))).toMatchObject([
      { sees: 'none', missing: ['VM.Audit on /vms'] },
      { sees: 'none', missing: ['Sys.Audit on /nodes', 'Sys.Audit on /'] },
      { sees: 'none', missing: ['Pool.Audit on /pool'] },
    ]);
  });

  it('scoped: passes, and with --optional, partly visible areas are marked "some"', async () => {
    const { code, stdout } = await check(envOf('scoped'), '--optional');
    expect(code).toBe(0);
    expect(area(stdout, 'guests')).toMatch(/^guests some only \/vms\/\d+.* needs VM\.Audit on \/vms$/);
    expect(area(stdout, 'storage')).toMatch(/^storage some only \/storage\/.* needs Datastore\.Audit on \/storage/);
    expect(area(stdout, 'nodes')).toBe('nodes none needs Sys.Audit on /nodes, Sys.Audit on /');
    expect(stdout).toMatch(/\/cluster\/status +not permitted: needs Sys\.Audit on \//);
    expect(stdout).toMatch(/privsep +hidden: needs/);
  });

  it('full: lists every privilege beyond read access', async () => {
    const { code, stdout } = await check(envOf('full'));
    expect(code).toBe(1);
    expect(stdout).toContain('Yes. mcp-proxmox never does');
    for (const privilege of demo.world.roles['Administrator'] ?? []) {
      if (!privilege.endsWith('.Audit')) expect(stdout).toContain(privilege);
    }
    expect(stdout).toContain('Problems found: the token holds 33 privileges that no tool needs.');
  });

  it('auditor on 9.2.11: sees all backups, and is offered their details', async () => {
    const older = await startDemoCluster({ release: '9.2.11' });
    const olderCa = join(folder, 'older-ca.pem');
    await writeFile(olderCa, older.ca);
    const env = { ...envOf('auditor'), PROXMOX_URL: older.url, PROXMOX_CA_FILE: olderCa };
    const { stdout } = await check(env, '--optional');
    const [{ grants }] = JSON.parse((await check(env, '--json')).stdout).clusters;
    await older.close();
    expect(grants).toContainEqual(expect.objectContaining({ areas: ['updates'], kind: 'discouraged' }));
    expect(area(stdout, 'backups')).toContain('all optional: VM.Backup on /vms and Datastore.AllocateSpace on /storage');
    // BackupReader already exists. An ACL entry on /vms overrides the inherited one, so it must include PVEAuditor too.
    expect(stdout).toContain("pveum acl modify /vms --tokens 'mcp@pve!auditor' --roles PVEAuditor,BackupReader");
  });

  it('backup-one: lists the extra privileges, their paths and what they reveal', async () => {
    const { code, stdout } = await check(envOf('backup-one'));
    expect(area(stdout, 'backups')).toMatch(
      /^backups some VM\.Backup only on \/vms\/\d+; Datastore\.AllocateSpace only on \/storage\/\S+; backups are judged/,
    );
    expect(stdout).toMatch(/write +on \/storage\/\S+, \/vms\/\d+ +Datastore\.AllocateSpace, VM\.Backup \(shows/);
    expect(code).toBe(0);
  });

  it('logs: the optional areas are visible', async () => {
    const { code, stdout } = await check(envOf('logs'));
    expect(area(stdout, 'logs')).toBe('logs all');
    expect(area(stdout, 'backups')).toBe('backups all');
    expect(stdout).not.toContain('MCPLogView');
    expect(stdout).toMatch(/read +on \/ +Sys\.Syslog \(shows/);
    expect(code).toBe(0);
  });

  it('blind-one: reports the hidden guest and the ACL entry that hides it', async () => {
    const { code, stdout } = await check(envOf('blind-one'));
    const closed = demo.world.acl.find((row) => row.ugid === 'mcp@pve!blind-one' && row.roleid === 'NoAccess')?.path;
    expect(area(stdout, 'guests')).toBe(`guests all with exceptions no VM.Audit on ${closed}; needs VM.Audit on ${closed}`);
    expect(stdout).toContain(`pveum acl delete ${closed} --tokens 'mcp@pve!blind-one' --roles NoAccess`);
    expect(stdout).toContain("Problems found: the token can't see all of: guests");
    expect(code).toBe(1);
  });
});

it('check says which updates an auditor sees before 9.2.31', async () => {
  const older = await startDemoCluster({ release: '9.2.11' });
  onTestFinished(() => older.close());
  const ca = join(folder, 'updates-ca.pem');
  await writeFile(ca, older.ca);
  const { id, secret } = older.token('auditor');
  const env = { PROXMOX_URL: older.url, PROXMOX_TOKEN_ID: id, PROXMOX_TOKEN_SECRET: secret, PROXMOX_CA_FILE: ca };
  const { stdout } = await check(env);
  expect(area(stdout, 'updates')).toContain("only Proxmox VE's own packages; the rest would need Sys.Modify");
});

describe('check --check-write-denied', () => {
  it("proves that an auditor can't write, using ten harmless requests", async () => {
    const { code, stdout } = await check(envOf('auditor'), '--check-write-denied');
    const writes = demo.requests.filter((r) => r.method !== 'GET');
    expect(writes).toHaveLength(10);
    for (const { query, status } of writes) {
      expect(query).toEqual({ 'mcp-proxmox-probe': '1' });
      expect(status).toBe(403);
    }
    expect(stdout).toContain('Can it write? (based on its privileges)');
    expect(stdout).toContain('10 of 10 denied.');
    expect(code).toBe(0);
  });

  it("detects a full token's write access", async () => {
    const { code, stdout } = await check(envOf('full'), '--check-write-denied');
    expect(demo.requests.filter((r) => r.method !== 'GET').map((r) => r.status)).toEqual(Array(10).fill(400));
    expect(stdout.match(/400 +WOULD BE ALLOWED/g)).toHaveLength(10);
    expect(stdout).toContain('10 writes would be allowed');
    expect(code).toBe(1);
  });

  it("sends nothing if the token can't see any object to probe, and reports that", async () => {
    const { stdout } = await check(envOf('noacl'), '--check-write-denied');
    expect(demo.requests.filter((r) => r.method !== 'GET')).toHaveLength(7);
    expect(stdout).toContain('7 of 10 denied, 3 not asked.');
  });

  it('treats any other response as inconclusive, and fails', async () => {
    demo.faults.add({ kind: 'status-500', match: /^\/pools$/ });
    const { code, stdout } = await check(envOf('auditor'), '--check-write-denied');
    expect(stdout).toMatch(/500 +inconclusive +POST +\/pools/);
    expect(stdout).toContain('1 write probe gave no clear answer');
    expect(code).toBe(1);
  });

  it('sends no write probes without the flag', async () => {
    await check(envOf('full'), '--json');
    expect(new Set(demo.requests.map((r) => r.method))).toEqual(new Set(['GET']));
  });
});

describe("check, when the cluster can't be queried", () => {
  it('a wrong secret: exit 3, without printing the secret', async () => {
    const { code, stdout } = await check(envOf('auditor', { PROXMOX_TOKEN_SECRET: '0badc0de-0000-4000-8000-00000badc0de' }));
    expect(code).toBe(3);
    expect(stdout).toContain('Proxmox VE refused the token');
    expect(stdout).not.toContain('0badc0de');
  });

  it("no CA: exit 3, showing the server's fingerprint and both ways to trust it", async () => {
    const { PROXMOX_CA_FILE: _, ...env } = envOf('auditor');
    const { code, stdout } = await check(env);
    expect(code).toBe(3);
    expect(stdout).toContain('TLS: not trusted: it is not signed by a certificate authority that this machine trusts');
    expect(stdout).toContain(`SHA-256      ${demo.fingerprint}`);
    expect(stdout).toContain('PROXMOX_TLS_FINGERPRINT=');
    expect(stdout).toContain('PROXMOX_CA_FILE=');
    expect(stdout).not.toMatch(/PROXMOX_VERIFY_TLS|NODE_TLS/);
    // Only the handshake took place, so the token was never sent to the untrusted server.
    expect(demo.requests).toEqual([]);
  });

  it('a wrong fingerprint: exit 3, showing the actual fingerprint', async () => {
    const { PROXMOX_CA_FILE: _, ...env } = envOf('auditor', { PROXMOX_TLS_FINGERPRINT: Array(32).fill('AB').join(':') });
    const { code, stdout } = await check(env);
    expect(code).toBe(3);
    expect(stdout).toContain('TLS: not trusted: it does not match PROXMOX_TLS_FINGERPRINT');
    expect(stdout).toContain(`SHA-256      ${demo.fingerprint}`);
    expect(demo.requests).toEqual([]);
  });

  it('the right fingerprint: the certificate is pinned and the check passes', async () => {
    const { PROXMOX_CA_FILE: _, ...env } = envOf('auditor', { PROXMOX_TLS_FINGERPRINT: demo.fingerprint.toLowerCase() });
    const { code, stdout } = await check(env);
    expect(stdout).toContain('TLS: pinned by PROXMOX_TLS_FINGERPRINT');
    expect(code).toBe(0);
  });

  it('verification off: a warning says that TLS is not verified', async () => {
    const { PROXMOX_CA_FILE: _, ...env } = envOf('auditor', { PROXMOX_VERIFY_TLS: 'false' });
    const { stdout } = await check(env);
    expect(stdout).toContain('TLS: NOT verified');
    expect(stdout).toContain(demo.fingerprint);
    expect(stdout).toContain('PROXMOX_CA_FILE=');
  });

  it('one entry node down: uses the other node and reports the unreachable one', async () => {
    const { code, stdout } = await check(envOf('auditor', { PROXMOX_URL: `${stopped.url},${demo.url}` }));
    expect(stdout).toMatch(new RegExp(`${stopped.url} +no answer\\n.*connection refused`));
    expect(area(stdout, 'guests')).toBe('guests all');
    expect(stdout).toContain(`Problems found: ${new URL(stopped.url).host} is not responding.`);
    expect(code).toBe(1);
  });

  it('no entry node reachable: exit 3', async () => {
    const { code, stdout } = await check(envOf('auditor', { PROXMOX_URL: stopped.url }));
    expect(stdout).toContain('connection refused');
    expect(code).toBe(3);
  });

  it('a misspelt variable: exit 2, without sending a request', async () => {
    const { code, stdout, stderr } = await check(envOf('auditor', { PROXMOX_VERFIY_TLS: 'true' }));
    expect(code).toBe(2);
    expect(stdout).toBe('');
    expect(stderr).toContain('PROXMOX_VERFIY_TLS');
    expect(stderr).toContain('PROXMOX_VERIFY_TLS');
    expect(demo.requests).toEqual([]);
  });

  it.each([
    ['an unknown flag', ['--nope']],
    ['an unknown demo token', ['--demo', 'nobody']],
    ['a cluster that is not configured', ['--cluster', 'other']],
  ])('%s: exit 2', async (_, args) => {
    const { code, stdout } = await check(envOf('auditor'), ...args);
    expect(code).toBe(2);
    expect(stdout).toBe('');
  });

  it('an unknown command: exit 2', async () => {
    expect((await runCli(['chekc'])).code).toBe(2);
  });
});

describe('check, with other options', () => {
  it('--json prints one JSON document with the same results', async () => {
    const { code, stdout } = await check(envOf('scoped'), '--json');
    const report = JSON.parse(stdout);
    expect(code).toBe(0);
    expect(report.exit_code).toBe(0);
    const [cluster] = report.clusters;
    expect(cluster).toMatchObject({ token: 'mcp@pve!scoped', release: '9.3.1', can_write: false });
    expect(cluster.targets[0].tls).toMatchObject({ state: 'verified', by: 'ca', certificate: { fingerprint: demo.fingerprint } });
    expect(cluster.areas.find((a: { area: string }) => a.area === 'nodes')).toMatchObject({
      sees: 'none',
      missing: ['Sys.Audit on /nodes', 'Sys.Audit on /'],
    });
  });

  it('accepts an env file, and can also be run as mcp-proxmox-check', async () => {
    const file = join(folder, 'settings.env');
    await writeFile(
      file,
      Object.entries(envOf('auditor'))
        .map(([key, value]) => `${key}=${value}\n`)
        .join(''),
      { mode: 0o600 },
    );
    const result = await runCli(['--env-file', file], {}, 'mcp-proxmox-check.mjs');
    printed.push(result.stdout, result.stderr);
    expect(result.stdout).toContain('default: mcp@pve!auditor');
    expect(result.code).toBe(0);
  });

  it('--demo needs no settings', async () => {
    const { code, stdout } = await check({}, '--demo', 'noacl');
    expect(stdout).toContain('demo: mcp@pve!noacl');
    expect(code).toBe(1);
  });

  it('a failed request is reported and fails the check', async () => {
    demo.faults.add({ kind: 'broken-json', match: /^\/cluster\/tasks$/ });
    const { code, stdout } = await check(envOf('auditor'));
    expect(stdout).toMatch(/\/cluster\/tasks +This is not a Proxmox VE API response/);
    expect(stdout).toContain('/cluster/tasks failed');
    expect(code).toBe(1);
  });

  it('reports clock skew', async () => {
    const late = await startDemoCluster({ now: Date.now() - 3_600_000 });
    try {
      const file = join(folder, 'late.pem');
      await writeFile(file, late.ca);
      const { id, secret } = late.token('auditor');
      const { stdout } = await check({
        PROXMOX_URL: late.url,
        PROXMOX_TOKEN_ID: id,
        PROXMOX_TOKEN_SECRET: secret,
        PROXMOX_CA_FILE: file,
      });
      expect(stdout).toMatch(/the node's clock is 1 h behind this machine's/);
    } finally {
      await late.close();
    }
  });
});

// Must run last, because it checks the output of all the tests above.
it('no run printed a secret', () => {
  const everything = printed.join('\n');
  expect(everything.length).toBeGreaterThan(10_000);
  for (const role of ['auditor', 'noacl', 'scoped', 'full', 'backup-one', 'blind-one', 'logs'] as const) {
    expect(everything).not.toContain(demo.token(role).secret);
  }
  for (const canary of demo.canaries) expect(everything).not.toContain(canary);
});
