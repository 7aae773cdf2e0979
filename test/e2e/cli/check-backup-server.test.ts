import { startBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, beforeEach, expect, it } from 'vitest';
import { runCliInProcess } from '../../support/run-cli.ts';

const demo = await startDemoCluster();
const server = await startBackupServer(demo);
const ACL = [...server.world.acl];
const { id, secret } = server.token('auditor');
const SERVER = { PBS_URL: server.url, PBS_TOKEN_ID: id, PBS_TOKEN_SECRET: secret, PBS_TLS_FINGERPRINT: server.fingerprint };
const BOTH = {
  ...SERVER,
  PROXMOX_URL: demo.url,
  PROXMOX_TOKEN_ID: demo.token('auditor').id,
  PROXMOX_TOKEN_SECRET: demo.token('auditor').secret,
  PROXMOX_TLS_FINGERPRINT: demo.fingerprint,
};

beforeEach(() => {
  server.setPower('on');
  server.requests.length = 0;
  setAcl(ACL);
});
afterAll(() => Promise.all([demo.close(), server.close()]));

const setAcl = (entries: typeof ACL) => server.world.acl.splice(0, Number.POSITIVE_INFINITY, ...entries);
const check = async (env: Record<string, string>, ...flags: string[]) =>
  JSON.parse((await runCliInProcess(['check', '--json', ...flags], env)).stdout);

it('passes the recommended token, and sends the server only GET even with the write probe', async () => {
  const report = await check(BOTH, '--check-write-denied');
  expect(report).toMatchObject({ exit_code: 0, backup_servers: [{ exit_code: 0, excess: [], commands: [] }] });
  expect(report.clusters[0].write_probe).toHaveLength(10);
  expect(new Set(server.requests.map(({ method }) => method))).toEqual(new Set(['GET']));
});

it("doesn't report a server that is off as an outage of the cluster", async () => {
  server.setPower('off');
  expect(await check(BOTH)).toMatchObject({ exit_code: 1, clusters: [{ exit_code: 0 }], backup_servers: [{ exit_code: 3 }] });
  expect((await runCliInProcess(['check'], BOTH)).stdout).toMatch(/Problems were found on: backup server pbs\.\n$/);
  expect(await check(BOTH, '--cluster', 'default')).toMatchObject({ exit_code: 0 });
  expect(await check(SERVER)).toMatchObject({ exit_code: 3, clusters: [] });
});

it.each(['get_backup_server', 'check_health'])(
  'call %s gives a server that is off as a finding, and exits with 3',
  async (tool) => {
    server.setPower('off');
    const { code, stdout } = await runCliInProcess(['call', tool, '--output', 'json'], SERVER);
    expect([code, JSON.parse(stdout).findings]).toMatchObject([3, [{ id: 'PBS-H05' }]]);
  },
);

it("sends no token to a certificate that isn't the pinned one, and names the backup server's variable", async () => {
  const { code, stdout } = await runCliInProcess(['check'], { ...SERVER, PBS_TLS_FINGERPRINT: demo.fingerprint });
  expect([code, server.requests]).toEqual([3, []]);
  expect(stdout).toContain('it does not match PBS_TLS_FINGERPRINT');
  expect(stdout).toContain(`SHA-256      ${server.fingerprint}`);
});

it("checks the demo's backup server", async () => {
  expect(await check({}, '--demo')).toMatchObject({ exit_code: 0, backup_servers: [{ server: 'pbs', exit_code: 0 }] });
});

const both = (path: string, roleid: string, propagate = true) =>
  ['mcp@pbs', id].map((ugid) => ({ path, ugid, roleid, propagate }));

/** Does to the simulated ACL what `acl update` does to a real one. */
function runCommand(line: string) {
  const [, , , path = '', roleid = '', , ugid = '', remove] = line.replaceAll("'", '').split(' ');
  const others = server.world.acl.filter((entry) => !(entry.path === path && entry.ugid === ugid && entry.roleid === roleid));
  setAcl(remove === undefined ? [...others, { path, ugid, roleid, propagate: true }] : others);
}

it.each([
  ['nothing', []],
  ['a role for the token but not its user', both('/', 'Audit').slice(1)],
  ['a role that does not propagate', both('/', 'Audit', false)],
  ['Admin', both('/', 'Admin')],
  ['one namespace', both('/datastore/main/prod', 'DatastoreAudit')],
  ['DatastoreReader on one datastore', [...both('/', 'Audit'), ...both('/datastore/main', 'DatastoreReader')]],
  ['a NoAccess entry of its user', [...both('/', 'Audit'), ...both('/datastore/main/prod', 'NoAccess').slice(0, 1)]],
  ['a deeper entry that replaces the inherited roles', [...both('/', 'Audit'), ...both('/system', 'TapeAudit')]],
])('the commands that it prints fix a token with %s', async (_, acl) => {
  setAcl(acl);
  const [before] = (await check(SERVER)).backup_servers;
  expect(before.exit_code).toBe(1);
  for (const { lines } of before.commands) lines.forEach(runCommand);
  expect((await check(SERVER)).backup_servers[0].reasons).toEqual([]);
});

it('names optional write privileges last, and fails only the write check for them', async () => {
  const token = demo.token('backup-one');
  const env = { ...BOTH, PROXMOX_TOKEN_ID: token.id, PROXMOX_TOKEN_SECRET: token.secret };
  const { exit_code, clusters } = await check(env, '--check-write-denied');
  expect(clusters[0].write_probe.filter(({ outcome }) => outcome !== 'denied')).toEqual([]);
  expect(exit_code).toBe(1);
  const { code, stdout } = await runCliInProcess(['check'], env);
  expect(code).toBe(0);
  expect(stdout.split('\n\n').at(-1)).toContain('VM.Backup');
  expect(stdout.match(/All good/g)).toHaveLength(1);
});
