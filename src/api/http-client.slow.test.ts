import type { IncomingMessage } from 'node:http';
import { Agent, get } from 'node:https';
import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { expect, test } from 'vitest';
import { openHarness } from '../../test/support/harness.ts';
import { openTcpProxy } from '../../test/support/tcp-proxy.ts';
import { headersFor, readResponse } from './http-client.ts';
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
