import { createServer } from 'node:net';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { clusterAt, openSmallServer } from '../../test/support/small-server.ts';
import { createCall } from '../pve/api/call.ts';
import { pve } from '../pve/api/product.ts';
import { systemClock } from '../util/time/clock.ts';
import { SILENCE_MS } from './breaker.ts';
import { createConnection } from './connection.ts';
import { createSession, type Session } from './session.ts';

const opened: { close(): unknown }[] = [];
afterEach(async () => {
  for (const thing of opened.splice(0).reverse()) await thing.close();
});

function sessionAt(urls: readonly string[], timeoutMs?: number): Session {
  const connection = createConnection(pve, clusterAt(urls, timeoutMs));
  opened.push(connection);
  return createSession(connection, 'mcp@pve!ro', '99999999-0000-4000-8000-000000000000');
}

/** Returns an address that accepts connections but never responds, like an overloaded API. */
async function muteAddress(onConnection = (): void => undefined): Promise<string> {
  const server = createServer((socket) => void socket.on('error', () => undefined)).on('connection', onConnection);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  opened.push(server);
  const address = server.address();
  return `https://127.0.0.1:${typeof address === 'object' && address !== null ? address.port : 0}`;
}

async function failed(read: Promise<unknown>): Promise<{ kind: string; message: string }> {
  const error: unknown = await read.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  const kind = error instanceof Error && 'kind' in error ? String(error.kind) : 'none';
  return { kind, message: error instanceof Error ? error.message : '' };
}

/** Returns an address that drops every connection as soon as it is used. */
async function breakingAddress(): Promise<{ url: string; connections(): number }> {
  let connections = 0;
  const server = createServer((socket) => {
    connections += 1;
    socket.on('error', () => undefined);
    socket.on('data', () => socket.destroy());
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  opened.push(server);
  const address = server.address();
  const port = typeof address === 'object' && address !== null ? address.port : 0;
  return { url: `http://127.0.0.1:${port}`, connections: () => connections };
}

test('a connection that breaks twice is not blamed on the address', async () => {
  const breaking = await breakingAddress();
  const { kind, message } = await failed(createCall(sessionAt([breaking.url])).get('/version', {}));
  expect(kind).toBe('unreachable');
  expect(message).toBe(
    `The cluster was reached, but did not respond (${new URL(breaking.url).host}: the connection was lost, twice).`,
  );
  expect(breaking.connections()).toBe(2);
});

test('connecting can use the full request timeout, unless there is another entry node', async () => {
  const [mute, other] = [await muteAddress(), await muteAddress()];
  const [only, several] = await Promise.all([
    failed(createCall(sessionAt([mute], 6_000)).get('/version', {})),
    failed(createCall(sessionAt([mute, other], 6_000)).get('/version', {})),
  ]);
  expect(only).toMatchObject({ kind: 'unreachable', message: expect.stringContaining('no connection within 6 s') });
  expect(several.message.match(/no connection within 4 s/g)).toHaveLength(2);
});

describe('an unreachable entry node', () => {
  test('is abandoned after one request timeout, and the next call fails without connecting', async () => {
    const connected = vi.fn();
    const session = sessionAt([await muteAddress(connected)], 2_000);
    const first = await failed(createCall(session).get('/nodes/{node}/status', { node: 'pve2' }));
    expect(first).toMatchObject({ kind: 'unreachable', message: expect.stringContaining('no connection within 2 s') });
    expect(connected).toHaveBeenCalled();
    connected.mockClear();
    const second = await failed(createCall(session).get('/cluster/resources', {}));
    expect(second).toMatchObject({ kind: 'timeout', message: expect.stringContaining('the cluster did not respond') });
    expect(connected).not.toHaveBeenCalled();
  });

  test("is skipped for a node request, and the target node isn't blamed", async () => {
    const server = await openSmallServer((_request, response) => void response.end('{"data":{}}'));
    opened.push(server);
    const session = sessionAt([await muteAddress(), server.url], 1_000);
    const call = createCall(session);
    expect(await failed(call.get('/nodes/{node}/status', { node: 'pve2' }))).toMatchObject({ kind: 'none' });
    expect(server.asked).toEqual(['/nodes/pve2/status']);
  });

  test('a call that is cancelled while connecting ends as cancelled', async () => {
    const session = sessionAt([await muteAddress()]);
    const stop = new AbortController();
    setTimeout(() => stop.abort(), 50);
    const left = await failed(createCall(session, { signal: stop.signal }).get('/version', {}));
    expect(left.kind).toBe('cancelled');
  });
});

test('if Ceph hangs, the request is not retried on a second entry node, and the first stays in use', async () => {
  const silent = await openSmallServer((request, response) => {
    if (!(request.url ?? '').includes('/ceph/')) response.end('{"data":[]}');
  });
  const other = await openSmallServer((_request, response) => void response.end('{"data":[]}'));
  opened.push(silent, other);
  const session = sessionAt([silent.url, other.url], 500);
  const ceph = await failed(createCall(session).get('/cluster/ceph/status', {}));
  expect(ceph).toMatchObject({ kind: 'timeout', message: expect.stringContaining('Ceph') });
  await createCall(session).get('/cluster/resources', {});
  expect(other.asked).toEqual([]);
});

test("a port without TLS is reported as such, without the TLS library's error message", async () => {
  const plain = await openSmallServer((_request, response) => void response.end('{"data":[]}'));
  opened.push(plain);
  const { kind, message } = await failed(createCall(sessionAt([plain.url.replace('http:', 'https:')])).get('/version', {}));
  expect(kind).toBe('tls');
  expect(message).toBe(
    `None of the configured nodes can be trusted (${new URL(plain.url).host}: it does not speak TLS at this address and port).`,
  );
});

describe.each([
  [595, 'No route to host'],
  [401, 'permission denied - invalid PVE ticket'],
])('a node that fails slowly with status %d', (status, reason) => {
  test('keeps its kind of error and its outage while it is skipped, and while it is probed', async () => {
    let clock = 0;
    let asked = 0;
    const server = await openSmallServer((request, response) => {
      if (!(request.url ?? '').includes('/pve2/')) return void response.end('{"data":{}}');
      if ((request.url ?? '').endsWith('/status')) asked += 1;
      clock += 3_000;
      // The probe gets no response.
      if (asked < 2) response.writeHead(status, reason).end();
    });
    const connection = createConnection(pve, clusterAt([server.url], 60_000), {
      ...systemClock,
      now: () => clock,
      elapsed: () => clock,
    });
    opened.push(server, connection);
    const session = createSession(connection, 'mcp@pve!ro', '99999999-0000-4000-8000-000000000000');
    const read = () =>
      createCall(session)
        .get('/nodes/{node}/status', { node: 'pve2' })
        .catch(({ kind, outage }) => ({ kind, outage }));

    const first = await read();
    expect(first).toMatchObject({ kind: 'node-unreachable', outage: { node: 'pve2' } });
    expect([await read(), asked]).toEqual([first, 1]);
    clock += SILENCE_MS;
    expect(await read()).toEqual(first);
  });
});

test('a skipped node whose cluster file system is down is never reported as "not found"', async () => {
  let clock = 0;
  const server = await openSmallServer((request, response) => {
    if (!(request.url ?? '').includes('/pve2/')) return void response.end('{"data":{}}');
    clock += 3_000;
    response.writeHead(500, 'ipcc_send_rec[1] failed: No such file or directory').end();
  });
  const connection = createConnection(pve, clusterAt([server.url], 60_000), {
    ...systemClock,
    now: () => clock,
    elapsed: () => clock,
  });
  opened.push(server, connection);
  const read = (tokenId: string) =>
    createCall(createSession(connection, tokenId, '99999999-0000-4000-8000-000000000000')).get('/nodes/{node}/status', {
      node: 'pve2',
    });

  await expect(read('mcp@pve!ro')).rejects.toMatchObject({ status: 500 });
  await expect(read('other@pve!ro')).rejects.toMatchObject({ kind: 'timeout', outage: { node: 'pve2' }, reason: undefined });
});
