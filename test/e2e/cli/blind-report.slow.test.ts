/** A report that can't see fails its monitor, and a token for one pool doesn't. */
import { join } from 'node:path';
import { startBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { expect, it, onTestFinished, vi } from 'vitest';
import { NOW } from '../../support/home-lab.ts';
import { failReads, labWithPool, limitTo, POOL_PATHS } from '../../support/limited-labs.ts';
import { runCli, runCliInProcess } from '../../support/run-cli.ts';
import { serveLab } from '../../support/served-lab.ts';
import { skipPauses } from '../../support/skip-pauses.ts';

const report = (env, ...flags: string[]) => runCli(['report', '--json', ...flags], env);
const codesOf = (env, levels: readonly string[]) =>
  Promise.all(levels.map(async (level) => (await report(env, '--fail-on', level)).code));

/** Returns a function that makes the next report. It runs in this process, so that its pauses before an alert can be skipped. */
async function startSeries(lab) {
  skipPauses();
  vi.useFakeTimers({ toFake: ['Date'], now: 1000 * NOW });
  onTestFinished(() => void vi.useRealTimers());
  const env = await serveLab(lab);
  const page = join(env.HOME, 'page.html');
  return () => runCliInProcess(['report', '--json', '--out', page, '--previous', page, '--fail-on', 'warning'], env);
}

it('unreadable disks fail only --fail-on warning, until the command on standard error accepts that', async () => {
  const env = await serveLab(failReads(labWithPool(), /disks\/list$/));
  const { code, stderr } = await report(env, '--fail-on', 'warning');
  expect([code, stderr]).toEqual([4, expect.stringMatching(/disks on pve1.* accept N20 --reason WHY/)]);
  expect(await codesOf(env, ['critical', 'never'])).toEqual([0, 0]);

  expect(await runCli(['accept', 'N20', '--reason', 'WHY', '--yes'], env)).toMatchObject({ code: 0 });
  expect(await report(env, '--fail-on', 'warning')).toMatchObject({ code: 0, stderr: '' });
});

it.each([
  ['no privileges', []],
  ['an empty pool', ['/pool/empty']],
])('a token with %s fails a plain report too', async (_, paths) => {
  const env = await serveLab(limitTo(labWithPool(), paths));
  expect(await codesOf(env, ['critical', 'warning', 'never'])).toEqual([4, 4, 0]);
  expect(await report(env)).toMatchObject({ code: 4, stderr: expect.stringMatching(/ check /) });
  expect(await runCli(['check'], env)).toMatchObject({ code: 1 });
});

it('a token for one pool passes, and the report names the pool once', async () => {
  const env = await serveLab(limitTo(labWithPool(), POOL_PATHS));
  const { code, stdout } = await runCli(['report', '--out', join(env.HOME, 'page.html'), '--fail-on', 'warning'], env);
  expect([code, stdout.match(/pool shop/g)?.length]).toEqual([0, 1]);
  expect(JSON.parse((await report(env)).stdout).scope).toContain('pool shop');
});

it('a token that is cut down to one pool is announced, and fails on every later run', async () => {
  const lab = labWithPool();
  const compare = await startSeries(lab);
  expect(await compare()).toMatchObject({ code: 0 });

  limitTo(lab, POOL_PATHS);
  const { code, stdout } = await compare();
  expect([code, JSON.parse(stdout).changes.lost_privileges]).toEqual([4, expect.arrayContaining(['Sys.Audit on /'])]);
  expect(await compare()).toMatchObject({ code: 4 });
});

it('check passes a token for one pool with one command that widens it, but not with a surplus privilege', async () => {
  const lab = limitTo(labWithPool(), POOL_PATHS);
  const env = await serveLab(lab);
  const { code, stdout } = await runCli(['check'], env);
  expect([code, stdout.match(/pveum .*/g)]).toEqual([
    0,
    ["pveum acl modify / --users 'mcp@pve' --tokens 'mcp@pve!test' --roles PVEAuditor"],
  ]);
  const [{ scope }] = JSON.parse((await runCli(['check', '--json'], env)).stdout).clusters;
  expect(scope).toEqual({ pools: ['shop'], guests: [100, 101] });

  lab.privileges.push('VM.PowerMgmt');
  expect(await runCli(['check'], env)).toMatchObject({ code: 1 });
});

it("a pool token's page gives a cautious all-clear", async () => {
  const { stdout } = await runCli(['report'], await serveLab(limitTo(labWithPool(), POOL_PATHS)));
  expect(stdout).toContain('nothing to act on in what could be checked');
});

it("check shows a pool token's failed request", async () => {
  const lab = limitTo(labWithPool(), POOL_PATHS);
  const refuse = lab.fails;
  lab.fails = (job) => (job.template.startsWith('/access/users/') ? { status: 500, reason: 'it broke' } : refuse(job));
  expect((await runCli(['check'], await serveLab(lab))).stdout).toContain('it broke');
});

it("a token whose only entry is for a guest that doesn't exist fails a plain report", async () => {
  expect(await report(await serveLab(limitTo(labWithPool(), ['/vms/999'])))).toMatchObject({ code: 4 });
});

it('without a cluster, a backup server whose token has no privileges fails a plain report', async () => {
  const demo = await createLocalCluster({ nodes: 1, guests: 1 });
  const server = await startBackupServer(demo, { authDelayMs: 0 });
  onTestFinished(() => server.close());
  const { id, secret } = server.token('noacl');
  const env = { PBS_URL: server.url, PBS_TOKEN_ID: id, PBS_TOKEN_SECRET: secret, PBS_TLS_FINGERPRINT: server.fingerprint };
  expect(await report(env)).toMatchObject({ code: 4 });
});

it('the loss of one of two pools is announced, and fails once', async () => {
  const lab = limitTo(labWithPool(), [...POOL_PATHS, '/pool/lab', '/vms/102']);
  const compare = await startSeries(lab);
  expect(await compare()).toMatchObject({ code: 0 });

  limitTo(lab, POOL_PATHS);
  const { code, stdout } = await compare();
  expect([code, JSON.parse(stdout)]).toMatchObject([
    4,
    { changed: true, changes: { lost_privileges: ['VM.Audit on /pool/lab'] } },
  ]);
  expect(await compare()).toMatchObject({ code: 0 });
});
