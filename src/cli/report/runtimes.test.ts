import { startBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { expect, onTestFinished, test } from 'vitest';
import { liftTimeLimits } from '../../../test/support/lift-time-limits.ts';
import { startBareNode } from '../../../test/support/mornings.ts';
import { withoutCall } from '../../api/session.ts';
import { loadSettings } from '../../config/load-settings.ts';
import { demoClusterSettings, demoServerSettings } from '../demo-settings.ts';
import { createSharedRuntimes } from './runtimes.ts';

liftTimeLimits();

const requester = () => withoutCall(Date.now() + 600_000);

test("the reports share a backup server's session, and read a datastore once until one of them begins anew", async () => {
  const server = await startBackupServer(await createLocalCluster({ nodes: 1, guests: 1 }));
  const settings = await loadSettings({
    env: {},
    clusters: new Map(),
    backupServers: new Map([['pbs', demoServerSettings(server)]]),
  });
  const runtimes = createSharedRuntimes(settings);
  onTestFinished(() => runtimes.close().then(server.close));
  const [first, second] = [1, 2].map(() => runtimes.open(settings, () => undefined));
  const [session] = second.backupServers();
  expect(first.backupServers()[0]).toBe(session);

  const [{ store }] = (await session.get('/admin/datastore', {}, {}, requester())).data;
  async function readAndCount(route: string) {
    await session.get(`/admin/datastore/{store}/${route}`, { store }, {}, requester());
    return server.requests.filter(({ target }) => target.endsWith(route)).length;
  }
  expect([await readAndCount('snapshots'), await readAndCount('active-operations')]).toEqual([1, 1]);
  await first.close();
  expect([await readAndCount('snapshots'), await readAndCount('active-operations')]).toEqual([1, 2]);
  session.clearCache();
  expect(await readAndCount('snapshots')).toBe(2);
});

test("each of a cluster's responses counts as progress", async () => {
  const demo = await startBareNode();
  const settings = await loadSettings({ env: {}, clusters: new Map([['demo', demoClusterSettings(demo)]]) });
  let responses = 0;
  const runtime = createSharedRuntimes(settings).open(settings, () => (responses += 1));
  onTestFinished(() => runtime.close().then(demo.close));
  await runtime.session().get('/version', {}, {}, requester());
  expect(responses).toBe(1);
});
