/** Tests how much the program asks of a node, using a fake clock and no network. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { clusterAt } from '../../test/support/small-server.ts';
import { createCall, withCache } from '../pve/api/call.ts';
import { pve } from '../pve/api/product.ts';
import { systemClock } from '../util/time/clock.ts';
import { createConnection } from './connection.ts';
import { toApiError } from './errors.ts';
import type { OpenSender } from './http-client.ts';
import { createLimits } from './limits.ts';
import { createSession } from './session.ts';
import { TransportError } from './transport-error.ts';

beforeEach(() => void vi.useFakeTimers().setTimerTickMode('nextTimerAsync'));
afterEach(() => void vi.useRealTimers());

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

/** @param react decides on a request by its path and by how often that has been asked for */
function clusterThat(react: (path: string, nth: number) => { ms?: number; status?: number; reason?: string; isFar?: boolean }) {
  const asked: string[] = [];
  const load = { now: 0, peak: 0 };
  const open: OpenSender = () => ({
    async get(url, _authorization, { timeoutMs }) {
      const path = new URL(url).pathname.replace('/api2/json', '');
      asked.push(path);
      const { ms = 10, status = 200, reason = '', isFar } = react(path, asked.filter((other) => other === path).length);
      const weight = path.startsWith('/nodes/pve2/') ? 1 : 0;
      load.now += weight;
      load.peak = Math.max(load.peak, load.now);
      await sleep(Math.min(ms, timeoutMs));
      load.now -= weight;
      if (ms > timeoutMs) throw new TransportError('timeout', 'no answer');
      return { status, reason, contentType: '', body: '{"data":{}}', serverTime: undefined, wasMostlyOnWire: isFar };
    },
    close: async () => undefined,
  });
  const session = createSession(createConnection(pve, clusterAt(['https://a:8006'], 10_000), systemClock, open), 'a@b!c', '');
  return { asked, load, call: () => createCall(session) };
}

type Cluster = ReturnType<typeof clusterThat>;
const outcome = (read: Promise<unknown>) =>
  read.then(
    () => 'ok',
    (thrown) => toApiError(thrown).kind,
  );
const CONFIG = '/nodes/{node}/qemu/{vmid}/config';
const GUEST = { node: 'pve2', vmid: 100 };
const PATH = '/nodes/pve2/qemu/100/config';

/** Reads 20 guests of pve2, each in a call of its own, and returns the most requests that the node had at once. */
async function peakOfScan({ call, load }: Cluster): Promise<number> {
  load.peak = load.now;
  await Promise.all(Array.from({ length: 20 }, (_, i) => outcome(call().get(CONFIG, { node: 'pve2', vmid: 100 + i }))));
  return load.peak;
}

test('a healthy node gets three requests at a time, from all calls together', async () => {
  expect(await peakOfScan(clusterThat(() => ({})))).toBe(3);
});

test('a hanging node gets two requests and a check of its state, then none, then one trial and its check', async () => {
  const cluster = clusterThat((path) => ({ ms: path.includes('pve2') ? 60_000 : 10 }));
  expect(await peakOfScan(cluster)).toBe(3);
  const before = cluster.asked.length;
  await peakOfScan(cluster);
  expect(cluster.asked).toHaveLength(before);
  await sleep(10_000);
  await peakOfScan(cluster);
  await sleep(10_000);
  expect(cluster.asked.slice(before)).toEqual(['/nodes/pve2/subscription', '/version', '/nodes/pve2/subscription']);
  expect(cluster.load.peak).toBe(2);
});

test("a trial request that goes on in the background counts against its node's limit", async () => {
  const cluster = clusterThat((path) => ({ ms: path.endsWith('/dns') ? 60_000 : 10 }));
  for (const pause of [0, 10_000]) {
    await sleep(pause);
    await outcome(cluster.call().get('/nodes/{node}/dns', { node: 'pve2' }));
  }
  expect(cluster.load.now).toBe(1);
  expect(await peakOfScan(cluster)).toBe(3);
});

test.each([
  [596, 'Broken pipe', 2, 'ok'],
  [596, 'Connection reset by peer', 2, 'ok'],
  [596, 'Connection timed out', 1, 'timeout'],
  [595, 'Connection refused', 1, 'node-unreachable'],
  [500, 'command failed: Broken pipe', 1, 'upstream'],
])('after %i %s, the request has been sent %i times', async (status, reason, times, result) => {
  const { asked, call } = clusterThat((path, nth) => (path === PATH && nth === 1 ? { status, reason } : {}));
  expect(await outcome(call().get(CONFIG, GUEST))).toBe(result);
  expect(asked.filter((path) => path === PATH)).toHaveLength(times);
});

test('a request that is always dropped is sent only twice', async () => {
  const { asked, call } = clusterThat(() => ({ status: 596, reason: 'Broken pipe' }));
  expect(await outcome(call().get('/cluster/config/totem', {}))).toBe('node-unreachable');
  expect(asked).toHaveLength(2);
});

test('a remembering call reuses a response until it is too old, and tells its age', async () => {
  const { asked, call } = clusterThat(() => ({}));
  const { at } = await withCache(call(), { ms: 60_000, oldResponses: 'all' }).get(CONFIG, GUEST);
  await sleep(50_000);
  const later = withCache(call(), { ms: 60_000, oldResponses: 'all' });
  await later.get(CONFIG, GUEST);
  expect({ requests: asked.length, oldData: later.freshness.oldData }).toMatchObject({ requests: 1, oldData: [{ at }] });
  await sleep(11_000);
  await withCache(call(), { ms: 60_000, oldResponses: 'all' }).get(CONFIG, GUEST);
  expect(asked).toHaveLength(2);
});

test('other calls read anew, and what they read replaces the remembered response', async () => {
  const { asked, call } = clusterThat(() => ({}));
  await withCache(call(), { ms: 60_000, oldResponses: 'all' }).get(CONFIG, GUEST);
  await call().get(CONFIG, GUEST);
  const fresh = await call().get(CONFIG, GUEST);
  expect(await withCache(call(), { ms: 60_000, oldResponses: 'all' }).get(CONFIG, GUEST)).toBe(fresh);
  expect(asked).toHaveLength(3);
});

test('the inventory is never remembered', async () => {
  const { asked, call } = clusterThat(() => ({}));
  for (const pause of [0, 3_000])
    await sleep(pause).then(() => withCache(call(), { ms: 60_000, oldResponses: 'all' }).get('/cluster/resources', {}));
  expect(asked).toHaveLength(2);
});

test.each([
  ['QEMU guest agent is not running', 1],
  ['something else', 2],
])('after the failure "%s", two remembering calls send %i requests', async (reason, requests) => {
  const { asked, call } = clusterThat(() => ({ status: 500, reason }));
  const ask = () =>
    outcome(withCache(call(), { ms: 60_000, oldResponses: 'all' }).get('/nodes/{node}/qemu/{vmid}/agent/get-fsinfo', GUEST));
  expect(await ask()).toBe(await ask());
  expect(asked).toHaveLength(requests);
});

test('a distant node gets six requests at a time, and three again after one slow reply', async () => {
  let isFar = true;
  const cluster = clusterThat(() => ({ isFar }));
  expect(await peakOfScan(cluster)).toBe(6);
  isFar = false;
  await cluster.call().get(CONFIG, GUEST);
  expect(await peakOfScan(cluster)).toBe(3);
});

test('a distant node that falls silent gets its usual limits again', async () => {
  let ms = 10;
  const cluster = clusterThat((path) => ({ isFar: true, ms: path.includes('pve2') ? ms : 10 }));
  await peakOfScan(cluster);
  expect(cluster.call().session.widthOf('pve2')).toBe(2);
  ms = 60_000;
  await outcome(cluster.call().get(CONFIG, GUEST));
  expect(cluster.call().session.widthOf('pve2')).toBe(1);
});

test.each([
  ['near', 1, {}, 8],
  ['distant', 2, {}, 16],
  ['distant, and they can hang', 2, { blocking: {} }, 8],
])('a cluster that is %s', async (_, width, kind, expected) => {
  const limits = createLimits();
  limits.setWidth({}, 2);
  limits.setWidth({}, width);
  let running = 0;
  for (let node = 0; node < 30; node += 1)
    limits.run({ node: `pve${node}`, ...kind }, () => {
      running += 1;
      return sleep(100);
    });
  await sleep(1);
  expect(running).toBe(expected);
});

test("a node that hasn't answered yet gets two requests, however distant the cluster is", async () => {
  const limits = createLimits();
  limits.setWidth({ node: 'pve1' }, 2);
  let running = 0;
  for (let request = 0; request < 10; request += 1)
    limits.run({ node: 'pve2' }, () => {
      running += 1;
      return sleep(100);
    });
  await sleep(1);
  expect([running, limits.widthOf('pve2')]).toEqual([2, 1]);
});

test('a request in the background holds its place until it ends', async () => {
  const limits = createLimits();
  limits.countBackgroundRequest({}, sleep(100));
  let running = 0;
  for (let request = 0; request < 10; request += 1) limits.run({}, () => new Promise(() => (running += 1)));
  await sleep(1);
  expect(running).toBe(2);
  await sleep(100);
  expect(running).toBe(3);
});

test('each lane has a queue of its own', async () => {
  const limits = createLimits();
  const running = [];
  for (const lane of ['a', 'a', 'a', 'a', 'b']) limits.run({ lane }, () => new Promise(() => running.push(lane)));
  await sleep(1);
  expect(running.sort()).toEqual(['a', 'a', 'b']);
});
