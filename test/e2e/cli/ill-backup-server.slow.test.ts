/** The built program against a backup server that hangs, and the tools against one that is large. */
import { get } from 'node:https';
import { type DemoBackupServer, startBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { serverTask } from 'fake-proxmox/pbs/tasks.ts';
import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { assert, expect, onTestFinished, test } from 'vitest';
import { openHarness } from '../../support/harness.ts';
import { runCli } from '../../support/run-cli.ts';

async function start() {
  const demo = await startDemoCluster({ coarseHistory: true });
  const server = await startBackupServer(demo);
  onTestFinished(async () => void (await Promise.all([demo.close(), server.close()])));
  const env = {
    PBS_URL: server.url,
    PBS_TOKEN_ID: server.token('auditor').id,
    PBS_TOKEN_SECRET: server.token('auditor').secret,
    PBS_TLS_FINGERPRINT: server.fingerprint,
    PROXMOX_URL: demo.url,
    PROXMOX_TOKEN_ID: demo.token('auditor').id,
    PROXMOX_TOKEN_SECRET: demo.token('auditor').secret,
    PROXMOX_TLS_FINGERPRINT: demo.fingerprint,
  };
  return { server, env };
}

function ping({ url, ca }: DemoBackupServer): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    get(`${url}/api2/json/ping`, { ca, agent: false }, (response) => resolve(response.resume().statusCode)).on('error', reject);
  });
}

/** The ids of the groups whose snapshots were asked for. */
function openedIn(requests: DemoBackupServer['requests']): readonly string[] {
  return requests.flatMap(({ target }) => /backup-id=(\d+)/.exec(target)?.[1] ?? []);
}

test('/ping still answers after ten overviews from ten processes', async () => {
  const { server, env } = await start();
  Object.assign(server.world.datastores.find(({ name }) => name === 'second') ?? {}, { trouble: 'hangs' });
  for (let run = 0; run < 10; run += 1) {
    // With a shorter limit, a busy machine fails the healthy requests that come before the probe.
    const { code } = await runCli(['call', 'get_cluster_overview'], { ...env, PBS_TIMEOUT: '5' });
    expect([code, server.world.blockedWorkers]).toEqual([0, 0]);
  }
  expect(server.requests.filter(({ target }) => target.startsWith('/admin/datastore/second/'))).toHaveLength(10);
  expect(await ping(server)).toBe(200);
});

// These run in-process, because the program's time for a call is fixed, and on a busy machine it leaves some groups unread.
const UNHURRIED = { budgetMs: 600_000 };

test('of 500 groups with 20,000 snapshots, the overview reads a sample', async () => {
  const h = await openHarness({ guests: 563, backupServer: { history: 40 } });
  onTestFinished(() => h.close());
  const server = h.backupServer();
  const now = Math.floor(h.demo.now() / 1000);
  const groups = server.world.datastores.flatMap(({ namespaces }) => [...namespaces.values()].flat());
  const damaged = groups.at(-1);
  assert(damaged?.snapshots[0]);
  const name = `${damaged.type}/${damaged.id}`;
  const log = [`verify bulk:${name}/2026-01-01T00:00:00Z/drive-scsi0.img.fidx failed: chunks could not be verified`];
  const task = serverTask('verificationjob', 'bulk:daily', now - 60, {
    status: 'verification failed - please check the log for details',
    log,
  });
  server.world.tasks.push(task);
  damaged.snapshots[0].verification = { state: 'failed', upid: task.upid };
  await h.call('get_cluster_overview', {}, UNHURRIED);
  expect(server.requests.length).toBeLessThanOrEqual(140);
  expect(openedIn(server.requests)).toContain(damaged.id);
});

test('of 500 groups with 20,000 snapshots, check_health reads all', async () => {
  const h = await openHarness({ guests: 563, backupServer: { history: 40 } });
  onTestFinished(() => h.close());
  await h.call('check_health', {}, UNHURRIED);
  const { world, requests } = h.backupServer();
  const groups = world.datastores.flatMap(({ namespaces }) => [...namespaces.values()].flat());
  // The guard may open one of them again, as its proof that the datastore responds.
  expect(new Set(openedIn(requests))).toEqual(new Set(groups.map(({ id }) => id)));
});
