import { once } from 'node:events';
import { Agent } from 'node:https';
import { connect } from 'node:tls';
import { afterAll, afterEach, expect, test } from 'vitest';
import { call, type WireAnswer } from './engine-fixture.ts';
import { startDemoCluster } from './start-demo-cluster.ts';
import type { DemoRole } from './types.ts';

const cluster = await startDemoCluster({ authDelayMs: 0, entryNodes: ['pve1', 'pve2'] });
afterEach(() => cluster.faults.clear());
afterAll(() => cluster.close());

const urlOf = (node: string): string => cluster.entryNodes.find((entry) => entry.node === node)?.url ?? '';

function ask(node: string, path: string, options: { agent?: Agent; role?: DemoRole } = {}): Promise<WireAnswer> {
  const { id, secret } = cluster.token(options.role ?? 'auditor');
  const headers = { authorization: `PVEAPIToken=${id}=${secret}` };
  return call({ url: urlOf(node), ca: cluster.ca }, `/api2/json${path}`, { ...options, token: null, headers });
}

/** Fingerprint of the certificate that pve1 presents to a new connection. */
async function shownCertificate(): Promise<string | undefined> {
  const socket = connect({ port: Number(new URL(cluster.url).port), host: '127.0.0.1', ca: cluster.ca });
  await once(socket, 'secureConnect');
  const fingerprint = socket.getPeerX509Certificate()?.fingerprint256;
  socket.destroy();
  return fingerprint;
}

test('each entry node identifies as itself but serves the same data', async () => {
  for (const node of ['pve1', 'pve2']) {
    const { data } = JSON.parse((await ask(node, '/cluster/status')).text);
    expect(data.filter((row: { local?: number }) => row.local === 1)).toMatchObject([{ name: node }]);
    expect(cluster.requests.at(-1)?.node).toBe(node);
  }
});

test('node-hangs: existing and new connections wait, and get a response after the outage', async () => {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  await ask('pve2', '/version', { agent });
  const answered: string[] = [];
  const recover = cluster.faults.add('node-hangs');
  const waiting = [ask('pve2', '/version', { agent }), ask('pve2', '/version')].map((answer) =>
    answer.then(({ status }) => answered.push(`pve2 ${status}`)),
  );
  // pve1 reports the timeout while the two requests to pve2 are still pending.
  answered.push(`pve1 ${(await ask('pve1', '/nodes/pve2/status')).status}`);
  recover();
  await Promise.all(waiting);
  expect(answered).toEqual(['pve1 596', 'pve2 200', 'pve2 200']);
  agent.destroy();
});

test('node-refuses, node-without-tls: the node recovers on the same port', async () => {
  const recover = cluster.faults.add('node-refuses');
  await expect(ask('pve2', '/version')).rejects.toThrow('ECONNREFUSED');
  recover();
  expect((await ask('pve2', '/version')).status).toBe(200);
  cluster.faults.add('node-without-tls');
  await expect(ask('pve2', '/version')).rejects.toThrow(/wrong version number/i);
  cluster.faults.clear();
  expect((await ask('pve2', '/version')).status).toBe(200);
});

test('entry-node-dies: one entry node goes down on the next request while the other keeps working', async () => {
  cluster.faults.add('entry-node-dies');
  await expect(ask('pve1', '/nodes')).rejects.toThrow(/hang up|ECONNRESET/);
  expect(cluster.requests.at(-1)).toMatchObject({ node: 'pve1', path: '/nodes', status: 0 });
  await expect(ask('pve1', '/nodes')).rejects.toThrow('ECONNREFUSED');
  // Adding another fault doesn't bring the node back.
  cluster.faults.add('guest-moved');
  await expect(ask('pve1', '/nodes')).rejects.toThrow('ECONNREFUSED');
  expect(await ask('pve2', '/nodes/pve1/status')).toMatchObject({ status: 595, reason: 'Connection refused' });
  cluster.faults.clear();
  expect((await ask('pve1', '/nodes')).status).toBe(200);
});

test('certificate-renewed: the next connection gets a new certificate from the same CA', async () => {
  const recover = cluster.faults.add('certificate-renewed');
  const renewed = await shownCertificate();
  expect(renewed).not.toBe(cluster.fingerprint);
  recover();
  expect(await shownCertificate()).toBe(cluster.fingerprint);
  cluster.faults.add('certificate-renewed');
  expect(await shownCertificate()).toBe(renewed);
});

test("guest-moved: the guest's configuration is on the other node", async () => {
  cluster.faults.add('guest-moved');
  expect((await ask('pve1', '/nodes/pve1/qemu/124/config')).status).toBe(200);
  expect((await ask('pve1', '/nodes/pve2/qemu/124/config')).reason).toMatch(/does not exist$/);
});

test('rights-extended: the auditor can read logs', async () => {
  expect((await ask('pve1', '/nodes/pve1/syslog')).status).toBe(403);
  cluster.faults.add('privileges-added');
  expect((await ask('pve1', '/nodes/pve1/syslog')).status).toBe(200);
});

test('pvestatd-stopped: /cluster/resources shows stale metrics, but the node status is current', async () => {
  cluster.faults.add('pvestatd-stopped');
  const { data: resources } = JSON.parse((await ask('pve1', '/cluster/resources?type=node')).text);
  const { data: status } = JSON.parse((await ask('pve1', '/nodes/pve2/status')).text);
  const shown = resources.find((row: { node: string }) => row.node === 'pve2');
  expect(shown.status).toBe('online');
  expect(status.uptime - shown.uptime).toBeGreaterThanOrEqual(120);
});

test('outages can be combined with each other and with path faults', async () => {
  cluster.faults.add('pvedaemon-stopped');
  cluster.faults.add('metrics-missing');
  cluster.faults.add({ kind: 'status-500', match: '/version' });
  expect((await ask('pve1', '/nodes/pve1/qemu')).status).toBe(595);
  expect((await ask('pve1', '/nodes')).text).toContain('"status":"unknown"');
  expect((await ask('pve1', '/version')).status).toBe(500);
});
