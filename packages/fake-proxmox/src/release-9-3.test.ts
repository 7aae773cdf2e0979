/** Where 9.3 differs from 9.2.11. The expected values come from Proxmox's schema and changelogs, not from a recording. */

import { Agent, request } from 'undici';
import { afterAll, describe, expect, it } from 'vitest';
import { z } from 'zod';
import { startDemoCluster } from './start-demo-cluster.ts';
import type { DemoRelease, DemoRole } from './types.ts';
import { NOTIFIED } from './world/vzdump-log.ts';

const Body = z.object({ data: z.unknown(), message: z.string().optional() });
const Rows = z.array(z.record(z.string(), z.unknown()));

async function start(release: DemoRelease) {
  const cluster = await startDemoCluster({ authDelayMs: 0, release });
  const dispatcher = new Agent({ connect: { ca: cluster.ca } });
  afterAll(async () => {
    await dispatcher.close();
    await cluster.close();
  });
  const get = async (path: string, role: DemoRole = 'auditor') => {
    const { id, secret } = cluster.token(role);
    const headers = { authorization: `PVEAPIToken=${id}=${secret}` };
    const answer = await request(`${cluster.url}/api2/json${path}`, { dispatcher, headers });
    return { status: answer.statusCode, ...Body.parse(await answer.body.json()) };
  };
  return { cluster, get, rows: async (path: string, role?: DemoRole) => Rows.parse((await get(path, role)).data) };
}

const older = await start('9.2.11');
const { cluster, get, rows } = await start('9.3');

describe('the prune preview', () => {
  const preview = '/nodes/pve1/storage/pbs-main/prunebackups?prune-backups=keep-all%3D1';

  it.each([
    ['auditor', '', '/storage/pbs-main, Datastore.Allocate'],
    ['auditor', '&vmid=100', '/storage/pbs-main, Datastore.AllocateSpace'],
    ['logs', '', '/storage/pbs-main, Datastore.Allocate'],
  ] as const)('refuses the %s token with "%s"', async (role, query, missing) => {
    expect(await get(preview + query, role)).toMatchObject({ status: 403, message: `Permission check failed (${missing})\n` });
    expect((await older.get(preview + query, role)).status).toBe(200);
  });

  it('answers a token that could prune', async () => {
    expect(await rows(`${preview}&vmid=100`, 'logs')).toHaveLength(7);
    expect((await get(preview, 'full')).status).toBe(200);
  });
});

describe('packages', () => {
  const history = '/nodes/pve1/apt/history';

  it('an auditor can list the updates', async () => {
    expect(await rows('/nodes/pve1/apt/update')).toHaveLength(2);
    expect((await older.get('/nodes/pve1/apt/update')).status).toBe(403);
  });

  it('the history needs Sys.Audit, and holds a planted password', async () => {
    const commands = (await rows(history)).map((run) => run['command-line']).join('\n');
    expect(cluster.canaries.filter((canary) => commands.includes(canary))).toHaveLength(1);
    expect((await get(history, 'noacl')).status).toBe(403);
    expect((await older.get(history)).status).toBe(501);
  });

  it('the history is filtered by time, package and number', async () => {
    const [newest, oldest] = await rows(history);
    expect(await rows(`${history}?since=${newest?.['start-time']}`)).toEqual([newest]);
    expect(await rows(`${history}?until=${oldest?.['start-time']}`)).toEqual([oldest]);
    expect(await rows(`${history}?package=pve-manager`)).toEqual([oldest]);
    expect(await rows(`${history}?limit=1`)).toEqual([newest]);
  });
});

it('a single pool needs Pool.Audit', async () => {
  expect((await get('/pools?poolid=lab', 'noacl')).status).toBe(403);
  expect((await older.get('/pools?poolid=lab', 'noacl')).status).toBe(200);
});

it("a container's uid is in its configuration and in the inventory", async () => {
  const row = (await rows('/cluster/resources')).find(({ vmid }) => vmid === 203);
  expect((await get('/nodes/pve1/lxc/203/config')).data).toMatchObject({ meta: `rtime=${row?.rtime},uid=${row?.uid}` });
  expect((await older.get('/nodes/pve1/lxc/203/config')).data).not.toHaveProperty('meta');
});

it.each([
  ['/cluster/ha/rules?type=node-affinity', 'affinity', 5],
  ['/cluster/ha/status/current', 'maintenance-requested', 3],
  ['/cluster/notifications/matchers', 'expression', 1],
])('%s gains %s', async (path, key, count) => {
  expect((await rows(path)).filter((row) => key in row)).toHaveLength(count);
  expect((await older.rows(path)).filter((row) => key in row)).toEqual([]);
});

it("a notification's result moves from the task's log to the journal", () => {
  const places = [older.cluster, cluster].map(({ world }) => ({
    log: world.tasks.get('pve1')?.some((task) => task.log()?.includes(`INFO: ${NOTIFIED}`)),
    journal: world.areas.maintenance.journal('pve1').find(({ text }) => text === NOTIFIED)?.program,
  }));
  expect(places).toEqual([
    { log: true, journal: undefined },
    { log: false, journal: 'pve-notify-worker' },
  ]);
});
