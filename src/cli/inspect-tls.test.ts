import { createServer, type Server } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { type DemoCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { createServerIdentity } from 'fake-proxmox/tls.ts';
import { generate } from 'selfsigned';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { TlsSettings } from '../config/settings.ts';
import { inspectTls, judgeCertificate, type Leaf } from './inspect-tls.ts';

const PLAIN: TlsSettings = { verify: true, fingerprints: [] };
const OTHER = Array(32).fill('AB').join(':');

/** Starts the server on loopback and returns its port. */
async function listening(server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
}

describe('judge', () => {
  const leaf: Leaf = { fingerprint: 'AA:BB', subject: 'CN=pve1', issuer: 'CN=ca', names: [], validUntil: undefined };

  it.each([
    ['system CA', PLAIN, undefined, { state: 'verified', by: 'system' }],
    [
      'system CA, unknown issuer',
      PLAIN,
      'SELF_SIGNED_CERT_IN_CHAIN',
      { state: 'untrusted', by: 'system', why: 'SELF_SIGNED_CERT_IN_CHAIN' },
    ],
    ['custom CA', { ...PLAIN, caPem: 'x' }, undefined, { state: 'verified', by: 'ca' }],
    ['pin only, chain ignored', { ...PLAIN, fingerprints: ['AA:BB'] }, 'SELF_SIGNED_CERT_IN_CHAIN', { state: 'pinned' }],
    ['wrong pin, valid chain', { ...PLAIN, fingerprints: ['CC:DD'] }, undefined, { state: 'untrusted', why: 'pin' }],
    ['pin and CA', { ...PLAIN, fingerprints: ['AA:BB'], caPem: 'x' }, undefined, { state: 'pinned', by: 'ca' }],
    [
      'pin and CA, chain broken',
      { ...PLAIN, fingerprints: ['AA:BB'], caPem: 'x' },
      'CERT_HAS_EXPIRED',
      { state: 'untrusted', why: 'CERT_HAS_EXPIRED' },
    ],
    ['verification off', { ...PLAIN, verify: false }, 'SELF_SIGNED_CERT_IN_CHAIN', { state: 'unchecked' }],
  ] as const)('%s', (_, tls, fault, expected) => {
    expect(judgeCertificate(tls, leaf, fault)).toMatchObject(expected);
  });

  it('a missing certificate does not match a pin', () => {
    expect(judgeCertificate({ ...PLAIN, fingerprints: ['AA:BB'] }, undefined, undefined).state).toBe('untrusted');
  });
});

describe('inspectTls', () => {
  let demo: DemoCluster;
  beforeAll(async () => {
    demo = await startDemoCluster();
  });
  afterAll(() => demo.close());

  it('returns the certificate even if it is not trusted, and sends no request', async () => {
    const { state, why, leaf } = await inspectTls(demo.url, PLAIN);
    expect(state).toBe('untrusted');
    expect(why).toMatch(/SELF_SIGNED|UNABLE_TO/);
    expect(leaf).toMatchObject({
      fingerprint: demo.fingerprint,
      subject: expect.stringMatching(/^CN=/),
      names: expect.arrayContaining(['IP:127.0.0.1']),
    });
    expect(leaf?.validUntil).toBeGreaterThan(Date.now() / 1000);
    expect(demo.requests).toEqual([]);
  });

  it.each(['TLSv1.2', 'TLSv1.3'] as const)(
    'sends no data over %s, whether or not the certificate is trusted',
    async (version) => {
      const { ca, cert, key } = await createServerIdentity('pve1');
      let received = '';
      let connections = 0;
      const server = createTlsServer({ key, cert, minVersion: version, maxVersion: version }, (socket) => {
        // The client must send nothing, even if the server sends data first.
        socket
          .on('error', () => undefined)
          .on('data', (chunk: Buffer) => {
            received += chunk.toString('latin1');
          });
        socket.write('HTTP/1.1 401 Unauthorized\r\nwww-authenticate: Basic\r\ncontent-length: 0\r\n\r\n');
      });
      server.on('connection', () => {
        connections += 1;
      });
      const url = `https://user:pw@127.0.0.1:${await listening(server)}/api2/json?token=x`;
      const leaf = (await inspectTls(url, PLAIN)).leaf;
      for (const tls of [
        { ...PLAIN, verify: false },
        { ...PLAIN, caPem: ca },
        { ...PLAIN, fingerprints: [leaf?.fingerprint ?? ''] },
        { ...PLAIN, fingerprints: [OTHER], servername: 'pve1.example' },
      ])
        await inspectTls(url, tls);
      await new Promise((resolve) => server.close(resolve));
      expect(connections).toBe(5);
      expect(received).toBe('');
    },
  );

  it('sends only the TLS hello to a server that never responds', async () => {
    let received = Buffer.alloc(0);
    const server = createServer((socket) => {
      socket
        .on('error', () => undefined)
        .on('data', (chunk) => {
          received = Buffer.concat([received, chunk]);
          socket.end();
        });
    });
    const url = `https://user:pw@127.0.0.1:${await listening(server)}/?token=x`;
    expect((await inspectTls(url, PLAIN)).state).toBe('failed');
    await new Promise((resolve) => server.close(resolve));
    // Exactly one handshake record was sent: type 22, and as many bytes as its length field says.
    expect(received[0]).toBe(22);
    expect(received.length).toBe(5 + received.readUInt16BE(3));
    expect(received.toString('latin1')).not.toMatch(/PVEAPIToken|authorization|GET |user|token/i);
  });

  it('removes control characters from the names in a certificate', async () => {
    const name = 'pve1\u001b[2J\u001b]0;x\u0007\u202e';
    const { private: key, cert } = await generate([
      { name: 'commonName', value: name },
      { name: 'organizationName', value: `${name}\n  TLS: verified` },
    ]);
    const server = createTlsServer({ key, cert });
    server.on('tlsClientError', () => undefined);
    const { leaf } = await inspectTls(`https://127.0.0.1:${await listening(server)}`, PLAIN);
    await new Promise((resolve) => server.close(resolve));
    expect(leaf?.subject).toMatch(/^CN=pve1/);
    const texts = [leaf?.subject, leaf?.issuer, ...(leaf?.names ?? [])].join(' ');
    expect(texts).not.toMatch(/[\x00-\x1f\x7f-\x9f\u202e]/);
  });

  it('verifies by CA, and by pin', async () => {
    expect(await inspectTls(demo.url, { ...PLAIN, caPem: demo.ca })).toMatchObject({ state: 'verified', by: 'ca' });
    expect((await inspectTls(demo.url, { ...PLAIN, fingerprints: [demo.fingerprint] })).state).toBe('pinned');
    expect((await inspectTls(demo.url, { ...PLAIN, fingerprints: [OTHER] })).state).toBe('untrusted');
  });

  it('does not trust a certificate for another name', async () => {
    expect(await inspectTls(demo.url, { ...PLAIN, caPem: demo.ca, servername: 'pve9.example' })).toMatchObject({
      state: 'untrusted',
      why: 'ERR_TLS_CERT_ALTNAME_INVALID',
    });
  });

  it('gives up on a server that sends its handshake byte by byte', async () => {
    // Sends a 512-byte handshake record one byte at a time, so that the connection never goes idle but the handshake doesn't
    // finish.
    const server = createServer((socket) => {
      socket.on('error', () => undefined).resume();
      socket.write(Buffer.from([22, 3, 3, 2, 0]));
      const drip = setInterval(() => socket.write(Buffer.from([2])), 20);
      socket.once('close', () => clearInterval(drip));
    });
    const state = await inspectTls(`https://127.0.0.1:${await listening(server)}`, PLAIN, 300);
    expect(state).toMatchObject({ state: 'failed', why: 'no TLS handshake within 0.3 s' });
    await new Promise((resolve) => server.close(resolve));
  });

  it('handles a server without TLS, a closed port and an http URL', async () => {
    const plainServer = createServer((socket) =>
      socket
        .on('error', () => undefined)
        .resume()
        .end('HTTP/1.0 400 no\r\n\r\n'),
    );
    expect((await inspectTls(`https://127.0.0.1:${await listening(plainServer)}`, PLAIN)).state).toBe('failed');
    await new Promise((resolve) => plainServer.close(resolve));
    expect((await inspectTls('https://127.0.0.1:9', PLAIN)).state).toBe('failed');
    expect((await inspectTls('http://127.0.0.1:9', PLAIN)).state).toBe('none');
  });
});
