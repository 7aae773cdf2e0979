import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { type DemoCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { demoClusterSettings } from '../../src/cli/demo-settings.ts';
import { untimedClock } from '../support/clocks.ts';
import { settingsFor } from '../support/harness.ts';
import { authFile, bearer, callTool, openHttp, post, rpcOf, send, type TestServer } from '../support/http.ts';

const alice = bearer('alice');
const bob = bearer('bob');
const ping = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'ping' });
/** How long the demo cluster takes to reject an invalid token. */
const AUTH_DELAY_MS = 700;

let demo: DemoCluster;
let server: TestServer;
let now = Date.now();

beforeAll(async () => {
  demo = await startDemoCluster({ authDelayMs: AUTH_DELAY_MS });
  const flags = {
    authFile: authFile([
      { name: 'alice', sha256: alice.sha256, maxConcurrent: 16 },
      { name: 'bob', sha256: bob.sha256, maxConcurrent: 2 },
    ]),
    callerProxmoxToken: true,
    metrics: '127.0.0.1:0',
  };
  server = await openHttp(settingsFor(demoClusterSettings(demo)), flags, { clock: { ...untimedClock, now: () => now } });
});
afterAll(async () => {
  await server.close();
  await demo.close();
});

async function open(): Promise<Socket> {
  const { hostname, port } = new URL(server.url);
  const socket = connect(Number(port), hostname);
  socket.on('error', () => undefined);
  await new Promise((resolve) => socket.once('connect', resolve));
  return socket;
}

/** Builds a raw HTTP request, preserving header order and duplicates. */
function bytes(headers: readonly string[], body = ping, length = Buffer.byteLength(body)): string {
  const accept = 'Accept: application/json, text/event-stream';
  return `POST /mcp HTTP/1.1\r\n${[...headers, accept, `Content-Length: ${length}`].join('\r\n')}\r\n\r\n${body}`;
}

/** Sends a raw request and returns the status code of the first response. */
async function statusOf(text: string): Promise<number> {
  const socket = await open();
  const answer = new Promise<string>((resolve) => socket.once('data', (chunk) => resolve(chunk.toString('latin1'))));
  socket.write(text);
  const status = Number(/^HTTP\/1\.1 (\d{3})/.exec(await answer)?.[1]);
  socket.destroy();
  return status;
}

async function inFlight(): Promise<number> {
  const { text } = await send(server.metricsUrl ?? '');
  return Number(/^mcp_proxmox_http_in_flight (\d+)$/m.exec(text)?.[1]);
}

const HOST = 'Host: localhost';
const TYPE = 'Content-Type: application/json';
const ALICE = `Authorization: ${alice.headers['authorization']}`;

describe('a duplicate header', () => {
  it.each<[string, string[]]>([
    ['Authorization', [HOST, TYPE, ALICE, 'Authorization: Bearer other']],
    ['Host', [HOST, 'Host: evil.example.com', TYPE, ALICE]],
    ['Origin', [HOST, TYPE, ALICE, 'Origin: http://localhost', 'Origin: https://evil.example.com']],
    ['Content-Type', [HOST, TYPE, 'Content-Type: text/plain', ALICE]],
  ])('is rejected: %s', async (_name, headers) => {
    expect(await statusOf(bytes(headers))).toBe(400);
  });

  it('never identifies a caller, even if Node would use the first one', async () => {
    for (const header of ['X-Forwarded-User', 'From']) {
      const behind = await openHttp(settingsFor(demoClusterSettings(demo)), { noAuth: undefined, trustProxyHeader: header });
      const { hostname, port } = new URL(behind.url);
      const socket = connect(Number(port), hostname);
      const answer = new Promise<string>((resolve) => socket.once('data', (chunk) => resolve(chunk.toString('latin1'))));
      socket.write(bytes([HOST, TYPE, `${header}: mallory`, `${header}: carol`]));
      expect(await answer, header).toMatch(/^HTTP\/1\.1 401/);
      socket.destroy();
      expect((await post(behind.url, JSON.parse(ping), { [header.toLowerCase()]: 'carol' })).status, header).toBe(200);
      await behind.close();
    }
  });
});

describe('a request body', () => {
  const call = (args: string) =>
    `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"list_guests","arguments":${args}}}`;
  const nested = (levels: number, open: string, close: string) => `${open.repeat(levels)}1${close.repeat(levels)}`;
  const sendBody = (body: string) =>
    send(server.url, { method: 'POST', headers: { ...alice.headers, 'content-type': 'application/json' } }, body);

  it.each([
    ['lists', nested(200_000, '[', ']')],
    ['objects', nested(100_000, '{"a":', '}')],
    ['an argument', call(`{"query":${nested(200_000, '[', ']')}}`)],
    ['metadata', `{"jsonrpc":"2.0","id":1,"method":"ping","params":{"_meta":${nested(100_000, '{"a":', '}')}}}`],
    ['unclosed brackets', '['.repeat(500_000)],
  ])('is rejected if nested too deeply: %s', async (_what, body) => {
    const response = await sendBody(body);
    expect(response.status).toBe(400);
    expect(rpcOf(response).error?.code).toBe(-32_600);
    expect(server.lines.join()).not.toContain('call stack');
  });

  it('can contain any number of brackets inside strings', async () => {
    const response = await post(server.url, JSON.parse(call(JSON.stringify({ query: '[{"\\'.repeat(40) }))), alice.headers);
    expect(response.status).toBe(200);
    expect(rpcOf(response).result?.isError ?? false).toBe(false);
  });

  it.each(['__proto__', 'constructor', 'prototype'])("can't change Object.prototype through the key %s", async (key) => {
    const response = await post(server.url, JSON.parse(call(`{"${key}":{"limit":1,"vmid":100}}`)), alice.headers);
    // The key is either rejected or dropped by the protocol parser. If it is dropped, the call runs without arguments.
    expect(rpcOf(response).result?.content?.[0]?.text).toMatch(
      /^Error \(bad-argument\)|^Found 35 guests: [^(]+ \(on pve3\), [^.]+, 3 templates\. /,
    );
    expect(Object.hasOwn(Object.prototype, 'limit')).toBe(false);
  });

  it("counts towards the caller's request limit from the first byte", async () => {
    const slow = await Promise.all([open(), open()]);
    for (const socket of slow) {
      socket.write(bytes([HOST, TYPE, `Authorization: ${bob.headers['authorization']}`], '{', 1_000));
    }
    await expect.poll(inFlight).toBe(2);
    expect((await post(server.url, JSON.parse(ping), bob.headers)).status).toBe(429);
    for (const socket of slow) socket.destroy();
    await expect.poll(inFlight).toBe(0);
    expect((await post(server.url, JSON.parse(ping), bob.headers)).status).toBe(200);
    expect(await inFlight()).toBe(0);
  });
});

describe('pipelined requests', () => {
  it('are cancelled, along with their upstream requests, when the connection closes', async () => {
    const off = demo.faults.add({ kind: 'hang', match: '/nodes/pve1/status' });
    const status = JSON.stringify({
      jsonrpc: '2.0',
      id: 1,
      method: 'tools/call',
      params: { name: 'get_node_status', arguments: { node: 'pve1' } },
    });
    const socket = await open();
    socket.write(bytes([HOST, TYPE, ALICE], status).repeat(12));
    await expect.poll(inFlight).toBe(12);
    socket.destroy();
    await expect.poll(inFlight).toBe(0);
    off();
    // The abandoned requests no longer count towards the limit.
    const all = Array.from({ length: 16 }, () => callTool(server.url, 'list_nodes', {}, alice.headers));
    expect(new Set((await Promise.all(all)).map((answer) => answer.status))).toEqual(new Set([200]));
  });
});

describe('a series of invalid Proxmox tokens', () => {
  const wrong = (i: number) => ({
    'x-proxmox-token': `mallory@pve!guess=00000000-0000-4000-8000-${String(i).padStart(12, '0')}`,
  });

  it("doesn't block the configured token or another caller's new token", async () => {
    await callTool(server.url, 'list_nodes', {}, alice.headers);
    // The two-second cache expires, so that the next calls reach the cluster.
    now += 2_200;
    let refused = 0;
    const guesses = Array.from({ length: 14 }, (_, i) =>
      callTool(server.url, 'list_nodes', {}, { ...alice.headers, ...wrong(i) }).finally(() => {
        refused += 1;
      }),
    );
    await sleep(100);
    const { id, secret } = demo.token('full');
    const others = await Promise.all([
      callTool(server.url, 'list_nodes', {}, bob.headers),
      callTool(server.url, 'list_nodes', {}, { ...bob.headers, 'x-proxmox-token': `${id}=${secret}` }),
    ]);
    // Had the others queued behind the guesses, nearly all of those would have been refused by now.
    expect(refused).toBeLessThan(guesses.length / 2);
    for (const answer of others) expect(answer, answer.text).toMatchObject({ status: 200, isError: false });
    // The remaining guesses are sent one by one, so let the cluster refuse them without its delay.
    onTestFinished(demo.faults.add({ kind: 'changed', match: '/', change: (answer) => ({ ...answer, afterMs: 0 }) }));
    for (const guess of await Promise.all(guesses)) expect(guess.text).toMatch(/^Error \(unauthenticated\)/);
  });
});

it("the server's own token can't be guessed piece by piece: right and wrong pieces get the same answer", async () => {
  const { secret } = demo.token('auditor');
  // Digits alone could be a guest's number.
  const wrong = [...secret].map((c) => (c === '-' ? c : c === 'e' ? 'f' : 'e')).join('');
  const ask = async (guess: string): Promise<string> => {
    const answers = await Promise.all([
      callTool(server.url, 'get_guest', { name: guess }, alice.headers),
      callTool(server.url, 'search_inventory', { query: guess }, alice.headers),
    ]);
    return answers.map((answer) => answer.text.replaceAll(guess, 'GUESS')).join('\n');
  };
  for (const length of [4, 8, 16, 24, 35]) {
    for (const end of ['', '…']) {
      const answer = await ask(secret.slice(0, length) + end);
      expect(answer).toContain('GUESS');
      expect(answer).toBe(await ask(wrong.slice(0, length) + end));
    }
  }
});
