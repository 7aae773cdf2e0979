/**
 * T15, T16, T20, T23 (test/field-faults.md): certificate verification. A pinned fingerprint matches only the leaf certificate. If
 * the certificate is wrong, nothing is sent, so the token can't leak. Disabling verification for one cluster doesn't affect other
 * clusters or the rest of the process, and no error message suggests disabling it.
 */

import { X509Certificate } from 'node:crypto';
import { networkInterfaces } from 'node:os';
import { createServer, type TLSSocket } from 'node:tls';
import { type DemoCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { createServerIdentity } from 'fake-proxmox/tls.ts';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { demoClusterSettings } from '../../src/cli/demo-settings.ts';
import type { ClusterSettings, TlsSettings } from '../../src/config/settings.ts';
import { createRuntime, type Runtime } from '../../src/server/runtime.ts';
import { runTool, type ToolOutcome } from '../../src/toolkit/run-tool.ts';
import { settingsFor } from '../support/harness.ts';
import { openTcpProxy } from '../support/tcp-proxy.ts';
import { toolNamed } from '../support/tool-named.ts';

let demo: DemoCluster;
beforeAll(async () => {
  demo = await startDemoCluster({ authDelayMs: 0 });
});
afterAll(() => demo.close());

const runtimes: Runtime[] = [];
afterEach(async () => {
  for (const runtime of runtimes.splice(0)) await runtime.close();
  demo.requests.length = 0;
});

/** Sends a request to the cluster with these settings. */
async function askWith(tls: Partial<TlsSettings>, overrides: Partial<ClusterSettings> = {}): Promise<ToolOutcome> {
  const cluster = {
    ...demoClusterSettings(demo),
    timeoutMs: 3_000,
    ...overrides,
    tls: { verify: true, fingerprints: [], ...tls },
  };
  const runtime = createRuntime(settingsFor(cluster));
  runtimes.push(runtime);
  return runTool(toolNamed('list_nodes'), {}, runtime.session(), { form: 'text', maxChars: 10_000 });
}

function expectRefused(outcome: ToolOutcome, says: RegExp): void {
  expect(outcome.errorKind).toBe('tls');
  expect(outcome.text).toMatch(says);
  expect(outcome.text).toMatch(/PROXMOX_(?:CA_FILE|TLS_FINGERPRINT|TLS_SERVERNAME)/);
  expect(outcome.text).not.toMatch(/VERIFY_TLS|rejectUnauthorized|insecure|NODE_TLS/i);
  expect(demo.requests).toEqual([]);
}

describe('an IPv6 address as the URL', () => {
  it('works, and must match the certificate', async ({ skip }) => {
    const here = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
    skip(!here.some(({ address }) => address === '::1'), 'this machine has no ::1');
    const door = await openTcpProxy(demo.url, '::1');
    try {
      const urls = [door.url];
      expect((await askWith({ caPem: demo.ca }, { urls })).isError).toBe(false);
      expect((await askWith({ fingerprints: [demo.fingerprint] }, { urls })).isError).toBe(false);
      demo.requests.length = 0;
      expectRefused(await askWith({}, { urls }), /signed by a CA that this machine does not know/);
    } finally {
      door.close();
    }
  });
});

describe('verification', () => {
  it("trusts the cluster's own CA", async () => {
    expect((await askWith({ caPem: demo.ca })).isError).toBe(false);
  });

  it('rejects an unknown certificate and explains how to trust it', async () => {
    expectRefused(await askWith({}), /signed by a CA that this machine does not know/);
  });

  it('rejects a certificate from another CA', async () => {
    const other = await createServerIdentity('other');
    expectRefused(await askWith({ caPem: other.ca }), /does not know/);
  });

  it('reports a host name mismatch as the reason', async () => {
    expectRefused(await askWith({ caPem: demo.ca, servername: 'elsewhere.example' }), /does not match the host name/);
    expect((await askWith({ caPem: demo.ca, servername: 'localhost' })).isError).toBe(false);
  });
});

describe('T15 pins', () => {
  const wrong = `${'AA:'.repeat(31)}AA`;

  it('accept the leaf certificate, alone or among several pins', async () => {
    expect((await askWith({ fingerprints: [demo.fingerprint] })).isError).toBe(false);
    expect((await askWith({ fingerprints: [wrong, demo.fingerprint] })).isError).toBe(false);
  });

  it('reject a different leaf certificate and show its fingerprint', async () => {
    const outcome = await askWith({ fingerprints: [wrong] });
    expectRefused(outcome, /does not match PROXMOX_TLS_FINGERPRINT/);
    expect(outcome.text).toContain(demo.fingerprint);
  });

  it("reject the CA's fingerprint, even though the CA signed the leaf", async () => {
    expectRefused(await askWith({ fingerprints: [new X509Certificate(demo.ca).fingerprint256] }), /does not match/);
  });

  it('must match even if the CA is trusted', async () => {
    const other = await createServerIdentity('other');
    expect((await askWith({ caPem: demo.ca, fingerprints: [demo.fingerprint] })).isError).toBe(false);
    demo.requests.length = 0;
    expectRefused(await askWith({ caPem: demo.ca, fingerprints: [wrong] }), /does not match/);
    expectRefused(await askWith({ caPem: other.ca, fingerprints: [demo.fingerprint] }), /does not know/);
  });

  it('send no request data to an attacker who adds the pinned certificate to their chain', async () => {
    const stranger = await createServerIdentity('stranger');
    const pinned = await createServerIdentity('pinned');
    const received: Buffer[] = [];
    const connected: TLSSocket[] = [];
    // With TLS 1.2 the server sends the last handshake message, so it sees the connection even if the client closes it immediately.
    const identity = { key: stranger.key, cert: `${stranger.cert}\n${pinned.cert}`, maxVersion: 'TLSv1.2' as const };
    const server = createServer(identity, (socket) => {
      connected.push(socket);
      socket.on('data', (chunk: Buffer) => received.push(chunk));
      socket.on('error', () => undefined);
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = server.address();
    const port = typeof address === 'object' && address !== null ? address.port : 0;
    const outcome = await askWith({ fingerprints: [pinned.fingerprint] }, { urls: [`https://127.0.0.1:${port}`] });
    expect(outcome.errorKind).toBe('tls');
    // Confirm that the handshake completed, which proves that it was the fingerprint check that kept the token from being sent.
    expect(connected.length).toBeGreaterThan(0);
    await new Promise((resolve) => setTimeout(resolve, 100));
    expect(Buffer.concat(received).length).toBe(0);
    for (const socket of connected) socket.destroy();
    await new Promise((resolve) => server.close(resolve));
  });
});

describe('T16 disabling verification', () => {
  it('affects only the cluster it is configured for', async () => {
    const other = await startDemoCluster({ authDelayMs: 0 });
    const insecure = { ...demoClusterSettings(demo, 'auditor', 'lab'), tls: { verify: false, fingerprints: [] } };
    const strict = { ...demoClusterSettings(other, 'auditor', 'prod'), tls: { verify: true, fingerprints: [] } };
    const settings = { ...settingsFor(insecure), clusters: new Map([insecure, strict].map((c) => [c.name, c])) };
    const runtime = createRuntime(settings);
    runtimes.push(runtime);
    const ask = (name: string) => runTool(toolNamed('list_nodes'), {}, runtime.session(name), { form: 'text', maxChars: 10_000 });
    expect((await ask('lab')).isError).toBe(false);
    const refused = await ask('prod');
    expect(refused.errorKind).toBe('tls');
    expect(other.requests).toEqual([]);
    expect((await ask('lab')).isError).toBe(false);
    expect(process.env['NODE_TLS_REJECT_UNAUTHORIZED']).toBeUndefined();
    await other.close();
  });
});

describe('T23 the API URL', () => {
  it('may have a host name and a path prefix', async () => {
    const { port } = new URL(demo.url);
    expect((await askWith({ caPem: demo.ca }, { urls: [`https://localhost:${port}`] })).isError).toBe(false);
    await askWith({ caPem: demo.ca }, { urls: [`${demo.url}/pve`] });
    expect(demo.requests.some(({ path }) => path.startsWith('/pve/api2/json/'))).toBe(true);
  });
});
