import { createLocalCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import type { FaultKind } from 'fake-proxmox/types.ts';
import { afterAll, expect, test } from 'vitest';
import { createSender, type RawResponse, type Sender } from '../../src/api/http-client.ts';
import { pve } from '../../src/pve/api/product.ts';
import { inProcess } from './in-process.ts';

/** The tool tests rely on the in-process cluster, so it must respond exactly as it does over HTTPS. */
const AT = { now: Date.UTC(2026, 10, 30, 12), frozenClock: true, authDelayMs: 0 };
const served = await startDemoCluster(AT);
const local = await createLocalCluster(AT);
const tls = { verify: true, caPem: served.ca, fingerprints: [] };
const ways = [createSender, inProcess(local)].map((open) => open({ tls, connectMs: 5_000, help: pve.help, clock: local.clock }));

afterAll(async () => {
  await Promise.all(ways.map((way) => way.close()));
  await served.close();
});

async function ask(way: Sender, path: string, header = headerOf('auditor'), timeoutMs = 5_000): Promise<RawResponse> {
  const response = await way.get(`${served.url}/api2/json${path}`, header, { signal: new AbortController().signal, timeoutMs });
  // Only a connection has a certificate and a round trip.
  return { ...response, certificate: undefined, wasMostlyOnWire: undefined };
}

function headerOf(role: 'auditor' | 'noacl'): string {
  const { id, secret } = served.token(role);
  return `PVEAPIToken=${id}=${secret}`;
}

test.each([
  ['/cluster/resources', 200],
  ['/nodes/pve1/storage/local/content?content=iso', 200],
  ['/nodes/pve2/journal?lastentries=5', 403],
  ['/nodes/pve3/status', 595],
  ['/nodes/pve1/status?verbose=1', 400],
  ['/nodes/p%C3%BCve/status', 403],
  ['/nodes/pve1/nothing', 501],
])('%s: %i over HTTPS and in process', async (path, status) => {
  const [wired, called] = await Promise.all(ways.map((way) => ask(way, path)));
  expect(wired?.status).toBe(status);
  expect(called).toEqual(wired);
  expect(local.requests.at(-1)).toEqual({ ...served.requests.at(-1), at: expect.any(Number) });
});

test.each([
  [headerOf('noacl'), 403],
  ['PVEAPIToken=nobody@pve!x=1', 401],
])('%s: %i over HTTPS and in process', async (header, status) => {
  const [wired, called] = await Promise.all(ways.map((way) => ask(way, '/cluster/status', header)));
  expect(wired?.status).toBe(status);
  expect(called).toEqual(wired);
});

test.each<FaultKind>(['html', 'broken-json', 'status-500', 'status-595', 'status-596', 'slow'])(
  '%s over HTTPS and in process',
  async (kind) => {
    for (const { faults } of [served, local]) faults.add({ kind, match: '/nodes', times: 1, delayMs: 5 });
    const [wired, called] = await Promise.all(ways.map((way) => ask(way, '/nodes')));
    expect(called).toEqual(wired);
  },
);

test('a hanging request fails with the same error over HTTPS and in process', async () => {
  for (const { faults } of [served, local]) faults.add({ kind: 'hang', match: '/nodes', times: 1 });
  const [wired, called] = await Promise.allSettled(ways.map((way) => ask(way, '/nodes', headerOf('auditor'), 300)));
  expect(wired).toMatchObject({ status: 'rejected', reason: { name: 'TransportError', phase: 'timeout' } });
  expect(called).toMatchObject({ status: 'rejected', reason: { phase: 'timeout', message: 'no answer within 0.3 s' } });
  expect(wired).toMatchObject({ reason: { message: 'no answer within 0.3 s' } });
});

test("a connection fault can't be injected without a connection", () => {
  expect(() => local.faults.add({ kind: 'reset', match: '/' })).toThrow(/needs a connection/);
});
