import { readFileSync } from 'node:fs';
import { serverTask } from 'fake-proxmox/pbs/tasks.ts';
import type { Manner, ServerDatastore, ServerRole } from 'fake-proxmox/pbs/types.ts';
import { describe, expect, test } from 'vitest';
import type { Data } from '../../../test/recorded/pbs/answers.ts';
import { openRecordedServer, PBS_AT } from '../../../test/recorded/pbs/replay.ts';
import {
  ask,
  BOTH_SILENT,
  GROUPS,
  LATER_MS,
  NAMESPACES,
  readerOn,
  SECONDS,
  serverWithNas,
  silenceIn,
  statesIn,
} from '../../../test/support/server-with-nas.ts';
import { listRepoFiles } from '../../../test/support/tree.ts';
import { timeoutError } from '../../api/transport-error.ts';
import { type BackupServerEndpoint, endpoints } from './endpoints.ts';
import { HeldBack } from './worker-lock.ts';

test('the simulated server freezes after two requests that open a dead mount on a worker', async () => {
  const { hang, sendRaw } = serverWithNas();
  hang({ on: 'open' });
  expect(await sendRaw('/admin/datastore/nas1/snapshots?ns=nosuch')).toMatchObject({ status: 400 });
  await sendRaw('/admin/datastore/nas1/snapshots');
  await sendRaw('/admin/datastore/nas1/namespace');
  expect(await sendRaw('/ping')).toMatchObject({ status: 200 });
  await sendRaw('/admin/datastore/nas2/groups');
  expect(await sendRaw('/ping')).toBeUndefined();
});

test.each(Object.entries<BackupServerEndpoint>(endpoints))(
  '%s opens what its entry says',
  async (path, { opens, query = {} }) => {
    const { world, nas, hang, sendRaw } = serverWithNas();
    hang();
    nas[0].isUnloaded = true;
    const response = await sendRaw(path.replace('{store}', 'nas1') + ('store' in query ? '?store=nas1' : ''));
    const onWorker = path.includes('{store}') || 'store' in query ? 'on-a-worker' : 'all-on-a-worker';
    const hung = world.blockedWorkers === 0 ? 'off-the-workers' : onWorker;
    expect(response?.status).not.toBe(404);
    expect(response === undefined ? hung : 'no-datastore').toBe(opens);
  },
);

describe.each<[string, Manner]>([
  ['everything blocks', {}],
  ['a cache answers for names and free space', { on: 'open' }],
  ['only files block', { on: 'files' }],
  ['one namespace blocks', { only: 'site' }],
  ['one group blocks', { only: 'site/vm/101' }],
])('two datastores on a mount where %s', (_, manner) => {
  test('take no worker from processes in a row or at once, and both are reported', async () => {
    const { world, hang, newSession } = serverWithNas();
    hang(manner);
    const answers = [await ask(newSession()), ...(await Promise.all([ask(newSession()), ask(newSession())]))];
    expect(world.blockedWorkers).toBe(0);
    for (const answer of answers) {
      expect(silenceIn(answer)).toEqual(BOTH_SILENT);
      expect(statesIn(answer)).toEqual({ main: 'available', second: 'available', nas1: 'unknown', nas2: 'unknown' });
    }
  });

  test('take no worker from a process that knew them healthy', async () => {
    const { world, clock, hang, newSession } = serverWithNas();
    const session = newSession();
    expect(silenceIn(await ask(session))).toEqual([]);
    hang(manner);
    for (let call = 0; call < 2; call += 1) {
      clock.skip(LATER_MS);
      expect(silenceIn(await ask(session))).toEqual(BOTH_SILENT);
    }
    expect(world.blockedWorkers).toBe(0);
  });
});

test.each<[string, object, ServerRole]>([
  ['get_backup_server', { datastore: 'main' }, 'auditor'],
  ['get_backup_server', {}, 'namespace'],
  ['get_backup_server', {}, 'owner'],
  ['list_backup_snapshots', {}, 'auditor'],
])('%s %j with the token %s blocks no worker, and reads the healthy datastore', async (tool, args, role) => {
  const { world, hang, newSession } = serverWithNas();
  hang({ on: 'open' });
  const { datastores, groups } = await ask(newSession(role), tool, args);
  expect(world.blockedWorkers).toBe(0);
  expect(datastores ?? groups).toContainEqual(expect.objectContaining({ datastore: 'main' }));
});

test.each(['namespace', 'owner'] as const)('the token %s blocks no worker on its own datastore', async (role) => {
  const { world, hang, newSession } = serverWithNas();
  hang({ on: 'files' }, world.datastores);
  expect(silenceIn(await ask(newSession(role)))).toEqual(['PBS-D01 main']);
  expect(world.blockedWorkers).toBe(0);
});

test('an empty datastore is read while it responds, and takes no worker when it hangs', async () => {
  const { world, nas, hang, newSession } = serverWithNas();
  for (const store of nas) store.namespaces = new Map([['', []]]);
  expect(statesIn(await ask(newSession()))).toMatchObject({ nas1: 'available' });
  hang({ on: 'open' });
  expect([silenceIn(await ask(newSession())), world.blockedWorkers]).toEqual([BOTH_SILENT, 0]);
});

test('a datastore that the server has yet to load takes the lock, but no worker', async () => {
  const { world, nas, requests, hang, newSession } = serverWithNas();
  hang();
  nas[0].isUnloaded = true;
  await ask(newSession());
  requests.length = 0;
  await ask(newSession());
  expect(world).toMatchObject({ isLocked: true, blockedWorkers: 0 });
  // Each other request for a datastore would wait for the lock on a worker.
  expect(requests.filter(({ target }) => /\/(?:namespace|groups|gc|datastore-usage)\b|verbose/.test(target))).toEqual([]);
});

test.each([1, 3, 5])('a mount that dies after %i requests takes one worker at most', async (after) => {
  const { world, clock, hang, newSession } = serverWithNas();
  hang({ on: 'open', after });
  const session = newSession();
  await ask(session);
  clock.skip(LATER_MS);
  const later = [await ask(session), await ask(newSession())];
  expect(world.blockedWorkers).toBeLessThanOrEqual(1);
  expect(later.map(silenceIn)).toEqual([BOTH_SILENT, BOTH_SILENT]);
});

test('a probe that has expired in the queue is made again', async () => {
  const { world, nas, clock, hooks, hang, newSession } = serverWithNas();
  const call = readerOn(newSession());
  await Promise.all(['main', 'nas1'].map((store) => call.get(NAMESPACES, { store })));
  hooks.before = (target) => {
    if (!target.endsWith('/main/status')) return;
    clock.skip(6_000);
    hang({}, nas);
  };
  const status = (store: string) => call.get('/admin/datastore/{store}/status', { store });
  await Promise.allSettled([status('main'), call.get(NAMESPACES, { store: 'nas1' })]);
  expect([call.silence.isSilent('nas1'), world.blockedWorkers]).toEqual([true, 0]);
});

describe('after a request has taken a worker', () => {
  async function afterLoss() {
    const server = serverWithNas();
    const as = server.newProcess();
    const session = as();
    const healthy = await ask(session, 'list_backup_snapshots', { datastore: 'main' });
    server.clock.skip(LATER_MS);
    server.hangAt('/nas1/groups');
    await expect(readerOn(session).get(GROUPS, { store: 'nas1' }, { ns: 'site' })).rejects.toMatchObject({ kind: 'timeout' });
    expect(server.world.blockedWorkers).toBe(1);
    server.hooks.before = () => undefined;
    server.clock.skip(LATER_MS);
    server.requests.length = 0;
    const readMain = (asker = session) => readerOn(asker).get(NAMESPACES, { store: 'main' });
    return { ...server, as, session, healthy, readMain };
  }

  test('no other is sent that could, and a healthy datastore is read without them', async () => {
    const { session, healthy, requests } = await afterLoss();
    const held = await ask(session, 'list_backup_snapshots', { datastore: 'main' });
    const essence = ({ groups }: Data) =>
      groups.map(({ namespace, group, state, snapshots }) => [namespace, group, state, snapshots]);
    expect(essence(held)).toEqual(essence(healthy));
    expect(held.coverage).toBe('partial');
    expect(held.problems.filter(({ kind }) => kind === 'timeout').flatMap(({ where }) => where)).not.toContainEqual(
      expect.objectContaining({ datastore: 'main' }),
    );
    expect(silenceIn(await ask(session))).toEqual(BOTH_SILENT);
    expect(requests.filter(({ target }) => /\/(?:namespace|groups|gc|datastore-usage)\b/.test(target))).toEqual([]);
  });

  test.each<[string, (store: ServerDatastore, all: ServerDatastore[]) => unknown, 'fulfilled' | 'rejected']>([
    ['responds again', (store) => Object.assign(store, { trouble: undefined }), 'fulfilled'],
    ['is removed', (store, all) => all.splice(all.indexOf(store), 1), 'fulfilled'],
    ['is offline', (store) => Object.assign(store, { maintenance: 'offline' }), 'rejected'],
    ['is read-only', (store) => Object.assign(store, { maintenance: 'read-only' }), 'rejected'],
    ['responds but for the part in question', (store) => Object.assign(store, { manner: { on: 'files' } }), 'rejected'],
  ])('whether the next one is sent if its datastore %s', async (_, change, status) => {
    const { world, nas, readMain } = await afterLoss();
    change(nas[0], world.datastores);
    expect(await Promise.allSettled([readMain()])).toMatchObject([{ status }]);
  });

  test("a token that can't see the datastore doesn't take it for removed", async () => {
    const { as, readMain } = await afterLoss();
    await expect(readMain(as('namespace'))).rejects.toBeInstanceOf(HeldBack);
  });
});

describe('large datastores', () => {
  function largeNas() {
    const server = serverWithNas();
    for (const store of server.nas) store.collectedFiles = 20_000;
    const walks = () => server.requests.filter(({ target }) => /nas\d\/status\?verbose/.test(target));
    return { ...server, walks };
  }

  const running = (type: string, id: string) => serverTask(type, id, SECONDS - 60, { status: null });

  test.each([
    ['verificationjob', 'nas1:daily'],
    ['syncjob', '-:nas1:main::copy'],
    ['syncjob', 'offsite:far:nas1::push'],
  ])('are not walked, even while the %s %s reads them', async (type, id) => {
    const { world, newSession, walks } = largeNas();
    world.jobs.push({ kind: 'sync', config: { id: 'push', store: 'nas1', remote: 'offsite', 'sync-direction': 'push' } });
    world.tasks.push(running(type, id));
    expect(statesIn(await ask(newSession()))).toMatchObject({ nas1: 'available', nas2: 'available' });
    expect(walks()).toEqual([]);
  });

  test('take one worker if a cache answers the probe', async () => {
    const { world, hang, newSession } = largeNas();
    hang({ on: 'open' });
    await ask(newSession());
    expect([silenceIn(await ask(newSession())), world.blockedWorkers]).toEqual([BOTH_SILENT, 1]);
  });

  test.each([
    ['syncjob', 'offsite:far:nas1::pull'],
    ['syncjob', '-:main:nas1::copy'],
    ['syncjob', 'offsite:nas1:main::pull'],
    ['verify', 'main:nas1'],
    ['verify', 'nas1:vm/100/695A0000'],
  ])("take one worker while the %s %s runs, which doesn't explain the lost request", async (type, id) => {
    const { world, nas, hang, newSession } = largeNas();
    world.tasks.push(running(type, id));
    hang({ on: 'open' }, [nas[0]]);
    const list = () => readerOn(newSession()).get(NAMESPACES, { store: 'nas1' });
    await expect(list()).rejects.toMatchObject({ kind: 'timeout' });
    await expect(list()).rejects.toBeInstanceOf(HeldBack);
    expect(world.blockedWorkers).toBe(1);
  });

  test('take one worker if one group hangs', async () => {
    const { world, hang, newSession } = largeNas();
    hang({ only: 'site/vm/101' });
    await ask(newSession());
    const second = await ask(newSession());
    expect([silenceIn(second), world.blockedWorkers]).toEqual([['PBS-D01 nas1'], 1]);
    expect(second.problems.flatMap(({ where }) => where)).toContainEqual(expect.objectContaining({ datastore: 'nas2' }));
  });
});

test.each([
  ['/nas1/snapshots?backup-id', 2_000, false],
  ['/nas1/snapshots?backup-id', 4_000, true],
  ['/nas1/status?verbose', 9_000, true],
  ['/nas1/groups', 7_000, false],
  ['/nas1/groups', 9_000, true],
])('whether waiting at %s for %i ms is silence: %s', async (part, ms, isSilent) => {
  const { clock, hooks, newSession } = serverWithNas();
  const call = readerOn(newSession());
  const whileWaiting: boolean[] = [];
  hooks.before = (target) => {
    if (!target.includes(part)) return;
    clock.skip(ms);
    whileWaiting.push(call.silence.isSilent('nas1'));
  };
  await call.get(NAMESPACES, { store: 'nas1' });
  await call.get(GROUPS, { store: 'nas1' });
  expect([whileWaiting, call.silence.isSilent('nas1')]).toEqual([[isSilent], false]);
});

test("requests that wait for one datastore don't take the slots of another", async () => {
  const { hooks, newSession } = serverWithNas();
  const call = readerOn(newSession());
  const list = (store: string, id: string) => call.get('/admin/datastore/{store}/snapshots', { store }, { 'backup-id': id });
  await call.release();
  // Those of nas1 are answered only after the one that is sent last.
  hooks.before = (target) => target.includes('/nas1/') && last;
  const waiting = ['1', '2', '3'].map((id) => list('nas1', id));
  const last = list('main', '1');
  expect(await Promise.all([...waiting, last])).toHaveLength(4);
});

test('a caller who disconnects pauses nothing, and the request keeps its turn until it is answered', async () => {
  const { clock, hooks, newSession } = serverWithNas();
  const [session, leaving, order] = [newSession(), new AbortController(), [] as string[]];
  const [mine, others] = [readerOn(session, leaving.signal), readerOn(session)];
  await others.get(NAMESPACES, { store: 'second' });
  let next: Promise<unknown> | undefined;
  hooks.before = async (target) => {
    if (target.endsWith('/second/status')) order.push('next sent');
    if (!target.endsWith('/main/namespace')) return;
    clock.skip(4_000);
    leaving.abort();
    next ??= others.get('/admin/datastore/{store}/status', { store: 'second' });
    await others.get('/nodes/localhost/time', {});
    order.push('answered');
  };
  await expect(mine.get(NAMESPACES, { store: 'main' })).rejects.toMatchObject({ kind: 'cancelled' });
  await next;
  expect(order).toEqual(['answered', 'next sent']);
  hooks.before = () => undefined;
  expect(silenceIn(await ask(session))).toEqual([]);
});

test('a request that hangs after its caller has left still holds the others back', async () => {
  const { hooks, hang, newSession } = serverWithNas();
  const [session, leaving] = [newSession(), new AbortController()];
  hooks.before = (target) => target.endsWith('/nas1/namespace') && [leaving.abort(), hang()];
  await expect(readerOn(session, leaving.signal).get(NAMESPACES, { store: 'nas1' })).rejects.toMatchObject({ kind: 'cancelled' });
  await expect(readerOn(session).get(NAMESPACES, { store: 'main' })).rejects.toBeInstanceOf(HeldBack);
});

test.each(['/nas1/namespace', '/nas1/groups', '/nas1/snapshots?ns=site', 'gc?store=nas1'])(
  'a datastore that dies at %s is reported in that very call',
  async (part) => {
    const { hangAt, newSession } = serverWithNas();
    hangAt(part);
    const answer = await ask(newSession());
    expect(silenceIn(answer)).toContain('PBS-D01 nas1');
    expect(statesIn(answer)).toMatchObject({ main: 'available', nas1: 'unknown' });
  },
);

test.each(['freezes', 'is switched off'])(
  'a server that %s during a call is reported, and no datastore is blamed',
  async (how) => {
    const { world, hooks, setPower, hang, newSession } = serverWithNas();
    hooks.before = (target) => {
      if (!target.includes('/groups')) return;
      if (how === 'is switched off') return setPower('off');
      hang();
      world.blockedWorkers = 2;
    };
    expect(silenceIn(await ask(newSession()))).toEqual([expect.stringMatching(/^PBS-H05/)]);
  },
);

test('a datastore that keeps hanging is probed ever more rarely, and is read again once it answers', async () => {
  let [now, hangs] = [PBS_AT * 1000, true];
  const server = openRecordedServer('auditplus', {
    now: () => now,
    change(path) {
      if (!hangs || !path.startsWith('/admin/datastore/main/')) return undefined;
      now += 10_000;
      throw timeoutError('timeout', 10_000);
    },
  });
  for (let minute = 0; minute < 240; minute += 1) {
    await expect(server.reader().get(NAMESPACES, { store: 'main' })).rejects.toMatchObject({ kind: 'timeout' });
    now += 60_000;
  }
  const sent = server.requests.filter((path) => path.startsWith('/admin/datastore/main/'));
  expect(sent).toEqual(Array(12).fill(expect.stringContaining('/snapshots?backup-id=mcp-proxmox-probe-')));
  expect(new Set(sent).size).toBe(12);
  [now, hangs] = [now + 3_600_000, false];
  expect((await server.reader().get(NAMESPACES, { store: 'main' })).data).toContainEqual({ ns: 'office' });
});

test('a release that is not reported in time is no evidence against a datastore', async () => {
  const server = openRecordedServer('auditplus', {
    change(path) {
      if (path === '/version') throw timeoutError('timeout', 10_000);
      return undefined;
    },
  });
  const call = server.reader();
  expect((await call.get('/admin/gc', {}, { store: 'main' })).data).toMatchObject([{ store: 'main' }]);
  expect(call.survived).toMatchObject([{ problems: [{ kind: 'timeout' }] }]);
  expect(call.silence.isSilent('main')).toBe(false);
});

test('a probe that is refused proves nothing', async () => {
  const refuse = (path: string) => (path.endsWith('/snapshots') ? { status: 403, error: 'permission check failed' } : undefined);
  const server = openRecordedServer('auditplus', { change: refuse });
  await expect(server.reader().get(NAMESPACES, { store: 'main' })).rejects.toMatchObject({ kind: 'forbidden' });
  expect(server.requests).not.toContain('/admin/datastore/main/namespace');
});

test('no code gets a call to a backup server without the guard', () => {
  const sources = listRepoFiles('./src/').filter((file) => /(?<!\.test)\.ts$/.test(file));
  expect(sources.filter((file) => readFileSync(file, 'utf8').includes('callsOn(pbs)'))).toEqual(['src/pbs/api/call.ts']);
});
