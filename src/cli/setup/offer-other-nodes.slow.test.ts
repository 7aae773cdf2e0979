import { X509Certificate } from 'node:crypto';
import dns from 'node:dns';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { connect, createServer } from 'node:tls';
import { generate } from 'selfsigned';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { liftTimeLimits } from '../../../test/support/lift-time-limits.ts';
import { hasLoopbackRange, startReachableNodes } from '../../../test/support/reachable-nodes.ts';
import { offerOtherNodes } from './offer-other-nodes.ts';
import { CLUSTER } from './setup-targets.ts';

liftTimeLimits();

const OTHER_PIN = Array(32).fill('AA').join(':');

describe.runIf(hasLoopbackRange)('given one node', () => {
  let demo: Awaited<ReturnType<typeof startReachableNodes>>;
  beforeEach(async () => {
    demo = await startReachableNodes();
  });
  afterEach(() => demo.close());

  async function offer({ agrees = true, options = {}, ...more } = {}) {
    const { id, secret } = demo.token('auditor');
    const before = {
      PROXMOX_URL: demo.url,
      PROXMOX_TOKEN_ID: id,
      PROXMOX_TOKEN_SECRET: secret,
      PROXMOX_TLS_FINGERPRINT: demo.fingerprint,
      ...more,
    };
    const ui = { info: vi.fn(), warn: vi.fn(), show: vi.fn(), confirm: vi.fn(async () => agrees) };
    const connected = { target: CLUSTER, variables: before, checked: { exit: 0, reasons: [], nodes: demo.nodes } };
    const { variables, stepsLeft = [] } = await offerOtherNodes(ui, connected, undefined, options);
    const list = (name) => variables[name]?.split(',');
    return {
      urls: list('PROXMOX_URL'),
      pins: list('PROXMOX_TLS_FINGERPRINT'),
      stepsLeft,
      questions: ui.confirm.mock.calls,
      warnings: ui.warn.mock.calls.flat(),
    };
  }
  const savedWith = (...indexes) => ({
    urls: indexes.map((index) => demo.nodes[index].url),
    pins: indexes.map((index) => demo.nodes[index].fingerprint),
  });
  function caFile(ca = demo.ca) {
    const file = join(mkdtempSync(join(tmpdir(), 'ca-')), 'ca.pem');
    writeFileSync(file, ca);
    return file;
  }

  test.each([
    [true, [0, 1, 2]],
    [false, [0]],
  ])('it adds and pins the others if the owner agrees (%s), and sends them no request', async (agrees, kept) => {
    expect(await offer({ agrees })).toMatchObject({ ...savedWith(...kept), stepsLeft: [] });
    expect(new Set(demo.requests.map(({ node }) => node))).toEqual(new Set(['pve1']));
  });

  test.each([true, false])('Enter means %s if that is preselected', async (isPreselected) => {
    expect((await offer({ options: { isPreselected } })).questions).toEqual([[expect.any(String), isPreselected]]);
  });

  test('it leaves out a node that presents another certificate than the cluster lists', async () => {
    demo.nodes[1].listed.fingerprint = OTHER_PIN;
    expect(await offer()).toMatchObject({ ...savedWith(0, 2), warnings: [expect.stringContaining('another certificate')] });
  });

  test("it leaves out an address that leads to another node, although that one's certificate is pinned", async () => {
    demo.world.nodes[1].ip = '127.0.0.1';
    demo.nodes[1].listed.subject = '/CN=127.0.0.1';
    expect(await offer()).toMatchObject(savedWith(0, 2));
  });

  test('it leaves out a node that is unreachable', async () => {
    demo.faults.add('node-refuses');
    expect(await offer()).toMatchObject({ ...savedWith(0, 2), warnings: [expect.stringContaining('pve2')] });
  });

  test("the name in a certificate that the nodes share doesn't pass the known node off as another", async () => {
    demo.world.nodes[1].ip = '127.0.0.9';
    Object.assign(demo.nodes[1].listed, { fingerprint: demo.fingerprint, subject: '/CN=localhost' });
    expect(await offer()).toMatchObject(savedWith(0, 2));
  });

  test('nor does the name in one that two other nodes share', async () => {
    demo.world.nodes[2].ip = '127.0.0.9';
    Object.assign(demo.nodes[2].listed, { fingerprint: demo.nodes[1].fingerprint, subject: '/CN=127.0.0.2' });
    expect(await offer()).toMatchObject({ ...savedWith(0, 1), warnings: [expect.stringContaining('pve3')] });
  });

  test('it offers nothing at an address with a path', async () => {
    expect(await offer({ PROXMOX_URL: `${demo.url}/pve` })).toMatchObject({
      questions: [],
      warnings: [expect.stringContaining('proxy')],
    });
  });

  test("it goes by a node's custom certificate, if it has one", async () => {
    const { certificates } = demo.world.areas.maintenance.node('pve2');
    certificates.push({ ...demo.nodes[1].listed, filename: 'pveproxy-ssl.pem', fingerprint: demo.nodes[1].fingerprint });
    demo.nodes[1].listed.fingerprint = OTHER_PIN;
    expect(await offer()).toMatchObject(savedWith(0, 1, 2));
  });

  test("it offers nothing if a proxy's headers would go to the nodes", async () => {
    expect(await offer({ PROXMOX_HEADERS: 'X-Gate: open' })).toMatchObject({ ...savedWith(0), questions: [] });
  });

  test("it tries the name in a node's certificate if its address fails", async () => {
    demo.world.nodes[1].ip = '127.0.0.9';
    expect(await offer()).toMatchObject(savedWith(0, 1, 2));
  });

  test('it offers nothing behind a proxy, and says why', async () => {
    demo.nodes[0].listed.fingerprint = OTHER_PIN;
    expect(await offer()).toMatchObject({
      ...savedWith(0),
      questions: [],
      stepsLeft: [expect.any(String)],
      warnings: [expect.stringContaining('proxy')],
    });
  });

  test('with a CA, it adds no pin, and only nodes that the CA vouches for', async () => {
    const withCa = { PROXMOX_TLS_FINGERPRINT: undefined, PROXMOX_CA_FILE: caFile() };
    // The simulated certificates are valid for `localhost`, but not for the other nodes' addresses.
    expect(await offer(withCa)).toMatchObject({ urls: [demo.url], pins: undefined, questions: [] });
    const withName = { ...withCa, PROXMOX_TLS_SERVERNAME: 'localhost' };
    expect(await offer(withName)).toMatchObject({ urls: savedWith(0, 1, 2).urls, pins: undefined });
  });

  /** Serves the nodes on another port with one trusted certificate, and returns the settings and the names that get looked up. */
  async function shareCertificate(san: string[], addressOf: (name: string) => string) {
    const { cert, private: key } = await generate([{ name: 'commonName', value: san[0] }], {
      keyType: 'ec',
      algorithm: 'sha256',
      extensions: [{ name: 'subjectAltName', altNames: san.map((value) => ({ type: 2, value })) }],
    });
    let port = 0;
    for (const { ip, url, listed } of demo.nodes) {
      Object.assign(listed, { subject: `/CN=${san[0]}`, san, fingerprint: new X509Certificate(cert).fingerprint256 });
      const node = { host: ip, port: Number(new URL(url).port), rejectUnauthorized: false };
      const server = createServer({ cert, key }, (socket) => pipeline(socket, connect(node), socket, () => undefined));
      onTestFinished(() => void server.close());
      await once(server.listen(port, ip), 'listening');
      port = server.address().port;
    }
    const { lookup } = dns;
    const resolver = vi.spyOn(dns, 'lookup').mockImplementation((name, ...rest) => lookup(addressOf(name), ...rest));
    onTestFinished(() => resolver.mockRestore());
    const settings = {
      PROXMOX_URL: `https://pve1.lab.example:${port}`,
      PROXMOX_TLS_FINGERPRINT: undefined,
      PROXMOX_CA_FILE: caFile(cert),
    };
    return { settings, lookedUp: () => new Set(resolver.mock.calls.map(([name]) => name)) };
  }
  const NAMES = ['pve1', 'pve2', 'pve3'].map((node) => `${node}.lab.example`);
  const ownAddress = (name: string) => demo.nodes[NAMES.indexOf(name)].ip;

  test.each([
    ['a wildcard', ['*.lab.example'], ownAddress, NAMES],
    ['all their names', NAMES, ownAddress, NAMES],
    ['a wildcard, and DNS leads every name to the first', ['*.lab.example'], () => demo.nodes[0].ip, NAMES.slice(0, 1)],
  ])("it tries the nodes' names in the known domain if their certificate has %s", async (_, san, addressOf, hosts) => {
    const { urls } = await offer((await shareCertificate(san, addressOf)).settings);
    expect(urls.map((url) => new URL(url).hostname)).toEqual(hosts);
  });

  test("it looks up no name that the certificate doesn't cover", async () => {
    const { settings, lookedUp } = await shareCertificate(NAMES.slice(0, 1), ownAddress);
    await offer(settings);
    expect(lookedUp()).toEqual(new Set(NAMES.slice(0, 1)));
  });

  test('through a VPN, it names each address that it tried, why that failed, and what to type', async () => {
    const tried = [1, 2].map((index) => {
      demo.world.nodes[index].ip = `127.0.0.1${index}`;
      demo.nodes[index].listed.subject = `/CN=127.0.0.2${index}`;
      return [1, 2].map((kind) => expect.stringMatching(`pve${index + 1} .*https://127.0.0.${kind}${index}:\\d+.*ECONNREFUSED`));
    });
    const { warnings, stepsLeft } = await offer();
    expect(warnings.join('\n').split('\n').slice(1)).toEqual(tried.flat());
    expect(stepsLeft).toEqual([expect.stringContaining(`${demo.url},https://OTHER_NODE:`)]);
  });

  test("behind a proxy, it advises an address for each node, and doesn't suggest balancing", async () => {
    const { stepsLeft } = await offer({ PROXMOX_HEADERS: 'X-Gate: open' });
    expect(stepsLeft).toEqual([expect.stringMatching(/^(?!.*balanc).*docs\/reverse-proxy\.md/)]);
  });

  test('it offers nothing if certificates are not verified, and says so', async () => {
    const unverified = { PROXMOX_TLS_FINGERPRINT: undefined, PROXMOX_VERIFY_TLS: 'false' };
    expect(await offer(unverified)).toMatchObject({
      urls: [demo.url],
      questions: [],
      warnings: [expect.stringContaining('PROXMOX_VERIFY_TLS')],
    });
  });

  test('it asks nothing if there are two addresses already', async () => {
    const { urls } = savedWith(0, 1);
    expect(await offer({ PROXMOX_URL: urls.join() })).toMatchObject({ urls, questions: [], stepsLeft: [] });
    expect(demo.requests).toEqual([]);
  });
});
