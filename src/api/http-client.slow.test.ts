import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { IncomingMessage } from 'node:http';
import { Agent, get } from 'node:https';
import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { expect, test, vi } from 'vitest';
import { openHarness } from '../../test/support/harness.ts';
import { openTcpProxy } from '../../test/support/tcp-proxy.ts';
import { pve } from '../pve/api/product.ts';
import { systemClock } from '../util/time/clock.ts';
import { createSender, headersFor, readResponse } from './http-client.ts';
import { tlsOptions } from './tls.ts';

test('connections are kept alive, even after a relayed response with `Connection: close`', async () => {
  const demo = await startDemoCluster({ authDelayMs: 0, coarseHistory: true });
  const door = await openTcpProxy(demo.url);
  const harness = await openHarness({ demo, cluster: { urls: [door.url] } });
  for (const tool of ['get_cluster_overview', 'list_updates', 'check_backup_coverage', 'check_health']) {
    await harness.call(tool);
  }
  expect(demo.requests.length).toBeGreaterThan(60);
  expect(demo.requests.length / door.connections()).toBeGreaterThan(3);
  await harness.close();
  door.close();
  await demo.close();
});

test("a later connection still shows the certificate's dates, although a CA verifies it", async () => {
  const demo = await startDemoCluster({ nodes: 1, guests: 1, authDelayMs: 0, coarseHistory: true });
  const agent = new Agent(tlsOptions({ verify: true, fingerprints: [], caPem: demo.ca }));
  const ask = () => new Promise((resolve) => get(`${demo.url}/api2/json/version`, { agent }, resolve)).then(readResponse);
  const [first, second] = [await ask(), await ask()];
  await demo.close();
  expect(first.certificate.notBefore).toBeLessThan(first.certificate.notAfter);
  expect(second.certificate).toEqual(first.certificate);
});

test('a long response arrives compressed, and is read as text', async () => {
  const demo = await startDemoCluster({ authDelayMs: 0, coarseHistory: true });
  const { id, secret } = demo.token('auditor');
  const options = { ca: demo.ca, headers: headersFor(`PVEAPIToken=${id}=${secret}`, undefined) };
  const response = await new Promise<IncomingMessage>((resolve) =>
    get(`${demo.url}/api2/json/cluster/resources`, options, resolve),
  );
  const { body } = await readResponse(response);
  await demo.close();
  expect(JSON.parse(body).data.length).toBeGreaterThan(0);
  expect(Number(response.headers['content-length'])).toBeLessThan(body.length / 4);
});

test.each([
  ['distant', { connect: 40, handshake: 500, reply: 44 }, true],
  ['distant and slow', { connect: 40, handshake: 40, reply: 80 }, false],
  ['near, with a slow handshake', { connect: 1, handshake: 500, reply: 44 }, false],
])('a server that is %s', async (_, ms, wasMostlyOnWire) => {
  const demo = await startDemoCluster({ authDelayMs: 0, coarseHistory: true });
  const { id, secret } = demo.token('auditor');
  // The clock moves only at the client's own events, and when the server gets the request.
  let now = 0;
  const passes = (phase: keyof typeof ms) => () => {
    now += ms[phase];
  };
  const onRequest = passes('reply');
  const connect = Agent.prototype.createConnection;
  const spy = vi.spyOn(Agent.prototype, 'createConnection').mockImplementation(function (...args) {
    return connect.apply(this, args).once('connect', passes('connect')).once('secureConnect', passes('handshake'));
  });
  subscribe('http.server.request.start', onRequest);
  const clock = { ...systemClock, elapsed: () => now };
  const sender = createSender({
    tls: { verify: true, fingerprints: [], caPem: demo.ca },
    connectMs: 5_000,
    help: pve.help,
    clock,
  });
  const options = { signal: new AbortController().signal, timeoutMs: 5_000 };
  const response = await sender.get(`${demo.url}/api2/json/version`, `PVEAPIToken=${id}=${secret}`, options);
  unsubscribe('http.server.request.start', onRequest);
  spy.mockRestore();
  await Promise.all([sender.close(), demo.close()]);
  expect(response).toMatchObject({ status: 200, wasMostlyOnWire });
});
