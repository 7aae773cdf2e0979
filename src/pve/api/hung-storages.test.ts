import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { clusterAt } from '../../../test/support/small-server.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { createConnection } from '../../api/connection.ts';
import { ApiError } from '../../api/errors.ts';
import type { OpenSender } from '../../api/http-client.ts';
import { attempt } from '../../api/reading.ts';
import { createSession } from '../../api/session.ts';
import { ALL_STORAGES, createStorageWatch } from '../storage/storage-watch.ts';
import { createCall } from './call.ts';
import { StillHangs, sparingStorages } from './hung-storages.ts';
import { silentNode } from './outages.ts';
import { pve } from './product.ts';

const CONTENT = '/nodes/{node}/storage/{storage}/content';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Asks for `nas`, which fails after `waitMs`, and a minute later for `nas` and `local`. Returns what reached the node then. */
async function askedAgain(later: object, { waitMs = 10_000, pauseMs = 60_000 } = {}): Promise<readonly unknown[]> {
  let node: object = { status: 'online', uptime: 1_000 };
  const asked: unknown[] = [];
  const { session } = stubCall((path, { storage }) => {
    if (path === '/cluster/resources') return [{ type: 'node', node: 'n1', ...node }];
    asked.push(storage);
    if (storage !== 'nas') return [];
    vi.advanceTimersByTime(waitMs);
    return new ApiError('timeout', 'no answer');
  });
  async function ask(storage: string): Promise<void> {
    const call = createCall(session);
    await call.get('/cluster/resources', {});
    await attempt({}, () => call.get('/nodes/{node}/storage/{storage}/content', { node: 'n1', storage }));
  }
  await ask('nas');
  vi.advanceTimersByTime(pauseMs);
  node = later;
  await ask('nas');
  await ask('local');
  return asked.slice(1);
}

test.each([
  ['has not reported since', { status: 'online', uptime: 1_000 }],
  ['reported once more before it reached the mount', { status: 'online', uptime: 1_010 }],
  ['has been silent for so long that its data has expired', { status: 'unknown' }],
])('a storage that hung is not asked again if pvestatd %s', async (_, later) => {
  expect(await askedAgain(later)).toEqual(['local']);
});

test.each([
  ['pvestatd reports again', { status: 'online', uptime: 1_060 }, {}],
  ['the node has restarted', { status: 'online', uptime: 30 }, {}],
  ["the token can't see the uptime", { status: 'online' }, {}],
  ['the request was given up at once', { status: 'online', uptime: 1_000 }, { waitMs: 500 }],
  ['an hour has passed', { status: 'unknown' }, { pauseMs: 3_600_000 }],
])('it is asked again if %s', async (_, later, times) => {
  expect(await askedAgain(later, times)).toEqual(['nas', 'local']);
});

test("a list that isn't asked for again still counts as hanging, although that took no time", async () => {
  const { watch, suspectsAmong } = createStorageWatch(Date.now);
  const { get } = stubCall(() => vi.advanceTimersByTime(50));
  await watch('n1', undefined, () => get('/nodes/{node}/time', { node: 'n1' }));
  await attempt({}, () => watch('n1', ALL_STORAGES, () => Promise.reject(new StillHangs())));
  vi.setSystemTime(Date.now() + 1);
  expect(suspectsAmong('n1', ['nas'])).toEqual(['nas']);
});

test.each([
  [true, ['n1', 'n2']],
  [false, ['n1', 'n1', 'n2']],
])('after a disk has hung, a later call with isUnhurried=%s asks %j', async (isUnhurried, expected) => {
  const asked: unknown[] = [];
  const stub = stubCall((_, { node }) => {
    asked.push(node);
    return new ApiError('timeout', 'no answer');
  });
  const session = { ...stub.session, isUnhurried };
  for (const node of ['n1', 'n1', 'n2']) await attempt({}, () => createCall(session).get('/nodes/{node}/disks/zfs', { node }));
  expect(asked).toEqual(expected);
});

/** A report's looks, a minute apart, at storages that all hang. Returns what each asked. */
async function looksAt(storages: readonly string[], uptimes: readonly number[]): Promise<readonly string[]> {
  let uptime = 0;
  let asked: unknown[] = [];
  const stub = stubCall((path, { storage }) => {
    if (path === '/cluster/resources') return [{ type: 'node', node: 'n1', status: 'online', uptime }];
    asked.push(storage);
    return new ApiError('timeout', 'no answer');
  });
  const session = { ...stub.session, isUnhurried: true };
  const looks: string[] = [];
  for (uptime of uptimes) {
    asked = [];
    const call = createCall(session);
    await call.get('/cluster/resources', {});
    for (const storage of storages)
      await attempt({}, () => call.get('/nodes/{node}/storage/{storage}/content', { node: 'n1', storage }));
    looks.push(asked.join());
    vi.advanceTimersByTime(60_000);
  }
  return looks;
}

test('a report asks again only once pvestatd has hung too, and recovered', async () => {
  expect(await looksAt(['nas'], [100, 160, 220])).toEqual(['nas', '', '']);
  expect(await looksAt(['nas'], [100, 100, 220])).toEqual(['nas', '', 'nas']);
});

test("a report's later look doesn't take a node's last worker", async () => {
  expect(await looksAt(['a', 'b', 'c'], [100, 100])).toEqual(['a,b', '']);
});

const NO_ANSWER = new ApiError('timeout', 'no answer');

test.each([
  ['/nodes/{node}/services', NO_ANSWER, true, ['n1', 'n2']],
  ['/nodes/{node}/ceph/osd', NO_ANSWER, true, ['n1', 'n2']],
  ['/nodes/{node}/services', NO_ANSWER, false, ['n1', 'n1', 'n2']],
  ['/nodes/{node}/services', new ApiError('timeout', 'not sent', { isUnsent: true }), true, ['n1', 'n1', 'n2']],
  ['/nodes/{node}/services', new ApiError('timeout', 'rebooting', { broken: silentNode('n1') }), true, ['n1', 'n1', 'n2']],
  ['/nodes/{node}/rrddata', NO_ANSWER, true, ['n1', 'n1', 'n2']],
] as const)(
  'after %s has failed with %s, a later call with isUnhurried=%s asks %j',
  async (path, error, isUnhurried, expected) => {
    const asked: unknown[] = [];
    const stub = stubCall((_, { node }) => {
      asked.push(node);
      return error;
    });
    const session = { ...stub.session, isUnhurried };
    const from = (node: string) => createCall(session).get(path, { node });
    await expect(from('n1')).rejects.toBe(error);
    // A request that isn't sent gets a copy of the error, which says so.
    const isUnsent = error.isUnsent || expected.length === 2;
    await expect(from('n1')).rejects.toMatchObject({ kind: error.kind, message: error.message, isUnsent });
    await expect(from('n2')).rejects.toBe(error);
    expect(asked).toEqual(expected);
  },
);

/** Each look of a report asks a node for the SMART data of two disks. Returns what it learnt of each. */
async function smartAt(...looks: readonly Record<string, string | ApiError>[]): Promise<readonly unknown[]> {
  let answers: Record<string, string | ApiError> = {};
  const stub = stubCall((_, __, query) => answers[String(query?.['disk'])]);
  const session = { ...stub.session, isUnhurried: true };
  const learnt: unknown[] = [];
  for (answers of looks)
    for (const disk of ['a', 'b']) {
      const { data } = await attempt({}, () => createCall(session).get('/nodes/{node}/disks/smart', { node: 'n1' }, { disk }));
      learnt.push(data?.data);
    }
  return learnt;
}

test("a disk that hangs doesn't hide from a later look what an earlier one saw of another", async () => {
  expect(await smartAt({ a: 'FAILED', b: NO_ANSWER }, {})).toEqual(['FAILED', undefined, 'FAILED', undefined]);
});

test("an earlier response doesn't hide that a disk has hung since", async () => {
  const learnt = await smartAt({ a: 'OK', b: 'OK' }, { a: 'OK', b: NO_ANSWER }, {});
  expect(learnt).toEqual(['OK', 'OK', 'OK', undefined, 'OK', undefined]);
});

test("a report's questions, side by side, send one request to a storage that hangs, and all to one that responds", async () => {
  const asked: unknown[] = [];
  const session = { ...stubCall(() => []).session, isUnhurried: true };
  async function get(_, { storage }) {
    asked.push(storage);
    await new Promise((done) => setTimeout(done, 30_000));
    if (storage === 'nas') throw NO_ANSWER;
    return { data: [] };
  }
  const all = ['nas', 'local', 'nas', 'local'].map((storage, vmid) =>
    attempt({}, () => sparingStorages(session, get)(CONTENT, { node: 'n1', storage }, { vmid })),
  );
  await vi.runAllTimersAsync();
  await Promise.all(all);
  expect(asked).toEqual(['nas', 'local', 'local']);
});

test("equal requests of a report's questions are sent as one, and another to that storage waits for it", async () => {
  const sent: string[] = [];
  const open: OpenSender = () => ({
    async get(url) {
      sent.push(new URL(url).search);
      await new Promise((done) => setTimeout(done, 500));
      return { status: 200, reason: '', contentType: '', body: '{"data":[]}', serverTime: undefined };
    },
    close: async () => undefined,
  });
  const settings = { ...clusterAt(['https://a:8006']), isUnhurried: true };
  const session = createSession(createConnection(pve, settings, Date.now, open), 'a@b!c', '');
  const ask = (content: string) => createCall(session).get(CONTENT, { node: 'n1', storage: 'nas' }, { content });
  const all = ['backup', 'iso', 'backup', 'iso'].map(ask);
  await vi.advanceTimersByTimeAsync(400);
  all.push(ask('backup'));
  expect(sent).toEqual(['?content=backup']);
  await vi.advanceTimersByTimeAsync(200);
  all.push(ask('backup'));
  await vi.advanceTimersByTimeAsync(200);
  expect(sent).toEqual(['?content=backup', '?content=iso']);
  await vi.runAllTimersAsync();
  await Promise.all(all);
  expect(sent).toEqual(['?content=backup', '?content=iso', '?content=backup']);
});

test.each([
  [true, ['nas', 'local']],
  [false, ['nas', 'local', 'nas']],
])('with isUnhurried=%s, a slow storage lets the requests %j through', async (isUnhurried, expected) => {
  const asked: unknown[] = [];
  const session = { ...stubCall(() => []).session, isUnhurried };
  const get = sparingStorages(session, (_, { storage }) => new Promise(() => asked.push(storage)));
  for (const [vmid, storage] of ['nas', 'local', 'nas'].entries()) void get(CONTENT, { node: 'n1', storage }, { vmid });
  await vi.advanceTimersByTimeAsync(1_000);
  expect(asked).toEqual(expected);
});

test('a shared turn lasts until the last of its requests has ended', async () => {
  const asked: unknown[] = [];
  const session = { ...stubCall(() => []).session, isUnhurried: true };
  // The first is answered from the session's memory.
  const get = sparingStorages(session, async (_, __, { vmid }) =>
    asked.push(vmid) === 1 ? { data: [] } : new Promise(() => {}),
  );
  for (const vmid of [100, 100, 101]) void get(CONTENT, { node: 'n1', storage: 'nas' }, { vmid });
  await vi.advanceTimersByTimeAsync(1_000);
  expect(asked).toEqual([100, 100]);
});
