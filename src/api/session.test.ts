import type { ServerResponse } from 'node:http';
import { createSimulatedClock } from 'fake-proxmox/simulated-clock.ts';
import { afterEach, describe, expect, test } from 'vitest';
import { clockShowing } from '../../test/support/clocks.ts';
import { clusterAt, openSmallServer, type SmallServer } from '../../test/support/small-server.ts';
import { createCall, NEWEST_KNOWN } from '../pve/api/call.ts';
import { endpointSpec, endpoints, isEndpoint } from '../pve/api/endpoints.ts';
import { pve } from '../pve/api/product.ts';
import type { Clock } from '../util/time/clock.ts';
import type { QuerySpec } from './allow-list.ts';
import { createConnection } from './connection.ts';
import { atLeast, parseRelease } from './release.ts';
import type { ApiResponse } from './response.ts';
import { createSession, type Session, withoutCall } from './session.ts';

const opened: { close(): unknown }[] = [];
afterEach(async () => {
  for (const thing of opened.splice(0).reverse()) await thing.close();
});

function send(response: ServerResponse, data: unknown): void {
  response.end(JSON.stringify({ data }));
}

/** Creates a session against a local server that handles each request by calling `answer`. */
async function sessionAt(
  answer: (path: string, response: ServerResponse) => void,
  clock: Clock = createSimulatedClock(Date.now()),
): Promise<{ server: SmallServer; session: Session }> {
  const server = await openSmallServer((request, response) => answer(request.url ?? '', response));
  const connection = createConnection(pve, clusterAt([server.url]), clock);
  opened.push(server, connection);
  return { server, session: createSession(connection, 'mcp@pve!ro', '99999999-0000-4000-8000-000000000000') };
}

const outcome = (read: Promise<unknown>): Promise<string> =>
  read.then(
    () => 'ok',
    (error: unknown) => (error instanceof Error && 'kind' in error ? String(error.kind) : 'other'),
  );

describe('callers that share a request', () => {
  test('one caller timing out does not affect the others', async () => {
    const { server, session } = await sessionAt((_path, response) => session.clock.sleep(600).then(() => send(response, [])));
    const short = outcome(createCall(session, { budgetMs: 100 }).get('/cluster/resources', {}));
    const long = outcome(createCall(session).get('/cluster/resources', {}));
    expect(await Promise.all([short, long])).toEqual(['timeout', 'ok']);
    expect(server.asked).toHaveLength(1);
  });

  test('the request is cancelled when the last caller gives up, and the next caller sends a new one', async () => {
    let given = 0;
    const { server, session } = await sessionAt((_path, response) => {
      response.on('close', () => {
        if (!response.writableEnded) given += 1;
      });
      if (server.asked.length > 1) send(response, []);
    });
    const stop = new AbortController();
    const first = outcome(createCall(session, { signal: stop.signal }).get('/cluster/resources', {}));
    await expect.poll(() => server.asked.length).toBe(1);
    stop.abort();
    expect(await first).toBe('cancelled');
    expect(await outcome(createCall(session).get('/cluster/resources', {}))).toBe('ok');
    await expect.poll(() => given).toBe(1);
  });

  test('a cancelled or expired call sends nothing', async () => {
    const { server, session } = await sessionAt((_path, response) => send(response, []));
    expect(await outcome(createCall(session, { signal: AbortSignal.abort() }).get('/cluster/resources', {}))).toBe('cancelled');
    expect(await outcome(createCall(session, { budgetMs: 0 }).get('/cluster/resources', {}))).toBe('timeout');
    expect(server.asked).toEqual([]);
  });

  // Requests sent after a tool call has ended would use up concurrency slots that the next call needs.
  test.each([200, 2_000, 20_000])('a call with a %i ms budget sends nothing after its read deadline', async (budgetMs) => {
    let clock = 1_000_000;
    const { server, session } = await sessionAt(
      (_path, response) => send(response, []),
      clockShowing(() => clock),
    );
    const call = createCall(session, { budgetMs });
    expect(await outcome(call.get('/cluster/resources', {}))).toBe('ok');
    clock += call.remaining();
    expect(call.remaining()).toBe(0);
    expect(await outcome(call.get('/cluster/status', {}))).toBe('timeout');
    expect(server.asked).toHaveLength(1);
  });
});

describe('the allow-list', () => {
  test.each([
    ['/nodes/{node}/storage/{storage}/prunebackups', { node: 'pve1', storage: 'nfs' }, { 'prune-backups': 'keep-last=1' }],
    ['/nodes/{node}/qemu/{vmid}/cloudinit/dump', { node: 'pve1', vmid: 100 }, { type: 'user' }],
    ['/nodes/{node}/tasks', { node: 'pve1' }, { limit: '5&source=all' }],
    ['/access/users', {}, { full: 'yes' }],
    ['/access/users', {}, { delete: 1 }],
  ] as const)('%s is not requested with %j and %j', async (path, params, query) => {
    const { server, session } = await sessionAt((_path, response) => send(response, []));
    const caller = { signal: new AbortController().signal, deadline: Number.POSITIVE_INFINITY, sent: () => undefined };
    expect(await outcome(session.get(path, params, query, caller))).toBe('other');
    expect(server.asked).toEqual([]);
  });

  test('a query value with half a surrogate pair is sent with a replacement character', async () => {
    const { server, session } = await sessionAt((_path, response) => send(response, []));
    const read = createCall(session).get('/nodes/{node}/journal', { node: 'pve1' }, { endcursor: 'a\ud800;b&c' });
    expect(await outcome(read)).toBe('ok');
    expect(server.asked).toEqual(['/nodes/pve1/journal?endcursor=a%EF%BF%BD%3Bb%26c']);
  });
});

describe('query parameters added in newer releases', () => {
  const gated = Object.keys(endpoints)
    .filter(isEndpoint)
    .flatMap((path) =>
      Object.entries<QuerySpec>(endpointSpec(path).query ?? {}).flatMap(([key, spec]) =>
        typeof spec === 'object' && 'type' in spec && spec.since !== undefined
          ? [{ path, key, type: spec.type, since: spec.since }]
          : [],
      ),
    );

  test.each(gated)('$path?$key is not sent before $since', async ({ path, key, type, since }) => {
    for (const version of ['7.4-20', '8.0.9', '8.1.3', '8.4.1', '9.2.11']) {
      const { server, session } = await sessionAt((asked, response) =>
        send(response, asked.endsWith('/version') ? { version } : []),
      );
      const caller = { signal: new AbortController().signal, deadline: Date.now() + 60_000, sent: () => undefined };
      const query = { [key]: typeof type === 'object' ? type[0] : 1 };
      const known = atLeast(parseRelease(version) ?? NEWEST_KNOWN, since);
      expect(await outcome(session.get(path, {}, query, caller)), version).toBe(known ? 'ok' : 'unsupported-by-this-release');
      expect(server.asked.filter((asked) => asked.includes('?'))).toHaveLength(known ? 1 : 0);
      // If the parameter is omitted, the request works regardless of the Proxmox VE version.
      expect(await outcome(session.get(path, {}, { [key]: undefined }, caller))).toBe('ok');
    }
  });

  test('at least one exists, so the test above is not vacuous', () => {
    expect(gated.length).toBeGreaterThan(0);
  });
});

describe('a rejected token', () => {
  test('is retried only after a delay, however many calls need it', async () => {
    let clock = 1_000_000;
    let right = false;
    const { server, session } = await sessionAt(
      (_path, response) => {
        if (right) return send(response, []);
        response.writeHead(401, 'Authentication failed!');
        response.end();
      },
      clockShowing(() => clock),
    );
    const ask = (vmid: number) => outcome(createCall(session).get('/nodes/{node}/qemu/{vmid}/config', { node: 'pve1', vmid }));
    const outcomes = await Promise.all(Array.from({ length: 50 }, (_, i) => ask(100 + i)));
    expect(new Set(outcomes)).toEqual(new Set(['unauthenticated']));
    const asked = server.asked.length;
    // Only requests that were already in flight when the token was first rejected reached the server.
    expect(asked).toBeLessThanOrEqual(8);
    expect(await ask(200)).toBe('unauthenticated');
    expect(server.asked).toHaveLength(asked);
    right = true;
    clock += 11_000;
    expect(await ask(200)).toBe('ok');
  });
});

test('the new release is picked up after an upgrade', async () => {
  let version = '8.4.1';
  const { session } = await sessionAt((path, response) => send(response, path.endsWith('/version') ? { version } : []));
  const rules = () => outcome(createCall(session).get('/cluster/ha/rules', {}));
  expect(await rules()).toBe('unsupported-by-this-release');
  version = '9.2.1';
  session.clearCache();
  expect(await rules()).toBe('ok');
});

test.each([
  [{}, undefined],
  [{ total: null }, undefined],
  [{ total: '' }, undefined],
  [{ total: 'many' }, undefined],
  [{ total: 0 }, 0],
  [{ total: '12' }, 12],
])('the total for a response with %j is %s', async (beside, total) => {
  const { session } = await sessionAt((_path, response) => response.end(JSON.stringify({ data: [], ...beside })));
  expect((await createCall(session).get('/cluster/tasks', {})).total).toBe(total);
});

describe('what a requester remembers', () => {
  test('its store gets the response, and then answers in place of the server', async () => {
    const { server, session } = await sessionAt((_path, response) => send(response, []));
    const saved: ApiResponse[] = [];
    const store = { find: () => saved[0], save: (response: ApiResponse) => void saved.push(response) };
    const requester = { ...withoutCall(session.clock.now() + 60_000), store };
    const first = await session.get('/cluster/resources', {}, {}, requester);
    expect(saved).toEqual([first]);

    session.clearCache();
    expect(await session.get('/cluster/resources', {}, {}, requester)).toBe(first);
    expect(server.asked).toHaveLength(1);
  });

  test('a failed request that the gate also makes is repeated only for another requester', async () => {
    const { server, session } = await sessionAt((_path, response) => response.writeHead(500).end());
    const read = (failures: Map<string, unknown>): Promise<string> =>
      outcome(session.get('/cluster/resources', {}, {}, { ...withoutCall(session.clock.now() + 60_000), failures }));
    const failures = new Map<string, unknown>();
    expect([await read(failures), await read(failures)]).toEqual(['upstream', 'upstream']);
    expect(server.asked).toHaveLength(1);

    await read(new Map());
    expect(server.asked).toHaveLength(2);
  });
});

describe('what is remembered for each token', () => {
  /** Opens a server that responds with `state.status`, and a function that creates sessions on one connection to it. */
  async function openSharedConnection() {
    const state = { status: 200, now: 1_000_000 };
    const server = await openSmallServer((_request, response) => {
      response.statusCode = state.status;
      send(response, []);
    });
    const connection = createConnection(
      pve,
      clusterAt([server.url]),
      clockShowing(() => state.now),
    );
    opened.push(server, connection);
    const sessionFor = (name: string): Session =>
      createSession(connection, `mcp@pve!${name}`, '99999999-0000-4000-8000-000000000000', undefined, name);
    return { state, server, sessionFor };
  }
  const read = (session: Session): Promise<string> => outcome(createCall(session).get('/access/acl', {}));

  test('a missing privilege is cached for two seconds, and not for another token', async () => {
    const { state, server, sessionFor } = await openSharedConnection();
    const session = sessionFor('first');
    state.status = 403;
    expect(await read(session)).toBe('forbidden');
    state.status = 200;
    expect([await read(session), server.asked.length]).toEqual(['forbidden', 1]);
    expect(await read(sessionFor('second'))).toBe('ok');
    state.now += 2_001;
    expect([await read(session), server.asked.length]).toEqual(['ok', 3]);
  });

  test("a rejection makes a caller's token unverified again, and doesn't affect another token", async () => {
    const { state, sessionFor } = await openSharedConnection();
    const [session, other] = [sessionFor('first'), sessionFor('second')];
    expect([await read(session), session.isUnverified(), other.isUnverified()]).toEqual(['ok', false, true]);
    session.clearCache();
    state.status = 401;
    expect([await read(session), session.isUnverified()]).toEqual(['unauthenticated', true]);
    state.status = 200;
    expect([await read(session), await read(other)]).toEqual(['unauthenticated', 'ok']);
  });
});
