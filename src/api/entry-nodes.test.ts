import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { EndpointPath } from '../pve/api/endpoints.ts';
import { pve } from '../pve/api/product.ts';
import { systemClock } from '../util/time/clock.ts';
import { createEntryNodes } from './entry-nodes.ts';
import { ApiError } from './errors.ts';
import type { Sender } from './http-client.ts';
import { type Phase, TransportError } from './transport-error.ts';
import { createUrlBackoff } from './url-backoff.ts';

/** How an entry node responds to a direct request, a relayed request and a relayed `/status` request. */
interface Behaviour {
  readonly own: number | Phase;
  readonly relayed?: number | Phase;
  readonly status?: Phase;
  /** How many of the three nodes this entry node reports as online. */
  readonly sees?: number;
}

/** Request timeout. The timeouts for checking an unresponsive node are derived from it. */
const TIMEOUT_MS = 100;

// With real timers on a busy machine, a request can time out before its node has been identified as unresponsive.
beforeEach(() => void vi.useFakeTimers().setTimerTickMode('nextTimerAsync'));
afterEach(() => void vi.useRealTimers());

const HEALTHY: Behaviour = { own: 200 };
const HANGING: Behaviour = { own: 'timeout' };

function reactionTo(behaviour: Behaviour, path: string): number | Phase {
  if (!path.includes('/pve3/')) return behaviour.own;
  return (path.endsWith('/status') ? behaviour.status : undefined) ?? behaviour.relayed ?? behaviour.own;
}

function resources(online = 3): string {
  const nodes = [1, 2, 3].map((i) => ({ type: 'node', node: `n${i}`, status: i <= online ? 'online' : 'offline' }));
  return JSON.stringify({ data: nodes });
}

/**
 * Sends the same request `times` times to a set of simulated nodes. Returns the last result and the requests that the nodes
 * received.
 */
async function ask(path: EndpointPath, a: Behaviour, b?: Behaviour, times = 1, c?: Behaviour) {
  const behaviours = new Map(
    [a, b, c].flatMap((behaviour, i) => (behaviour === undefined ? [] : [[`${'abc'[i]}:8006` as string, behaviour] as const])),
  );
  const asked: string[] = [];
  const sender: Sender = {
    async get(url, _authorization, { timeoutMs }) {
      const { host, pathname } = new URL(url);
      const behaviour = behaviours.get(host) ?? HEALTHY;
      asked.push(`${host.slice(0, 1)} ${pathname.replace('/api2/json', '')}`);
      const reaction = reactionTo(behaviour, pathname);
      if (reaction === 'timeout') await new Promise((resolve) => setTimeout(resolve, timeoutMs));
      if (typeof reaction === 'string') throw new TransportError(reaction, reaction);
      return { status: reaction, reason: '', contentType: '', body: resources(behaviour.sees), serverTime: undefined };
    },
    close: async () => undefined,
  };
  const urls = createUrlBackoff(
    [...behaviours.keys()].map((host) => `https://${host}`),
    () => 0,
  );
  const entryNodes = createEntryNodes(pve, urls, sender, systemClock, TIMEOUT_MS);
  const pathAndQuery = path.replace('{node}', 'pve3');
  const question = {
    path,
    route: pve.routeOf(path, { node: 'pve3' }),
    pathAndQuery,
    authorization: '',
    signal: new AbortController().signal,
  };
  let result = await entryNodes.ask(question);
  for (let i = 1; i < times; i += 1) result = await entryNodes.ask(question);
  const { blame, response } = result;
  return {
    blame,
    summary: response instanceof Error ? response.message : `${response.status} from ${response.host.slice(0, 1)}`,
    asked,
  };
}

const OWN = '/cluster/resources';
const RELAYED = '/nodes/{node}/status';

test.each<[string, EndpointPath, Behaviour, string, string[]]>([
  ['refuses the token', OWN, { own: 401 }, '200 from b', ['a /cluster/resources', 'b /cluster/resources']],
  ['cannot be trusted', OWN, { own: 'tls' }, '200 from b', ['a /cluster/resources', 'b /cluster/resources']],
  ["can't reach its pvedaemon", OWN, { own: 595 }, '200 from b', ['a /cluster/resources', 'b /cluster/resources']],
  ['hangs', OWN, HANGING, '200 from b', ['a /cluster/resources', 'a /version', 'b /cluster/resources']],
  [
    'hangs on a request for another node',
    RELAYED,
    HANGING,
    '200 from b',
    ['a /nodes/pve3/status', 'a /version', 'a /nodes/pve3/subscription', 'b /nodes/pve3/status'],
  ],
  [
    'cannot reach the node',
    RELAYED,
    { own: 200, relayed: 595 },
    '595 from a',
    ['a /nodes/pve3/status', 'a /nodes/pve3/subscription'],
  ],
])('the right requests are sent when the first entry node %s', async (_what, path, behaviour, summary, asked) => {
  expect(await ask(path, behaviour, HEALTHY)).toMatchObject({ summary, asked });
});

test('a failed entry node is skipped for a while if another one worked', async () => {
  const { asked } = await ask(OWN, { own: 401 }, HEALTHY, 3);
  expect(asked).toEqual(['a /cluster/resources', ...Array(3).fill('b /cluster/resources')]);
});

test.each<[string, Behaviour, Behaviour, string, string]>([
  ['that sees more of the cluster is used from then on', { own: 200, sees: 1 }, { own: 200, sees: 2 }, 'b', 'abbb'],
  [
    'is queried only occasionally if it sees no more nodes than the first',
    { own: 200, sees: 1 },
    { own: 200, sees: 1 },
    'a',
    'abaa',
  ],
  ['is retried only occasionally if it is unreachable', { own: 200, sees: 1 }, { own: 'connect' }, 'a', 'abaa'],
  ['is not queried if the first sees most nodes', { own: 200, sees: 2 }, { own: 200, sees: 3 }, 'a', 'aaa'],
])('another entry node %s', async (_what, a, b, chosen, order) => {
  const { summary, asked } = await ask(OWN, a, b, 3);
  expect({ summary, order: asked.map((line) => line.slice(0, 1)).join('') }).toEqual({ summary: `200 from ${chosen}`, order });
});

test('a third entry node is tried if the second sees no more of the cluster than the first', async () => {
  const { summary, asked } = await ask(OWN, { own: 200, sees: 1 }, { own: 200, sees: 1 }, 3, { own: 200, sees: 2 });
  expect({ summary, order: asked.map((line) => line.slice(0, 1)).join('') }).toEqual({ summary: '200 from c', order: 'abacc' });
});

test('a token rejected by every entry node is reported, without backing off from any node', async () => {
  const { summary, blame, asked } = await ask(OWN, { own: 401 }, { own: 401 }, 2);
  expect({ summary, blame }).toEqual({ summary: '401 from a', blame: 'entry' });
  expect(asked).toEqual(['a', 'b', 'a', 'b'].map((host) => `${host} /cluster/resources`));
});

test.each<[string, Behaviour, string, string, string[]]>([
  [
    'a node that hangs',
    { own: 200, relayed: 'timeout' },
    'node',
    'no answer within 0.1 s',
    ['/version', '/nodes/pve3/subscription'],
  ],
  ['a hung component on a node', { own: 200, status: 'timeout' }, 'part', 'timeout', ['/version', '/nodes/pve3/subscription']],
  ['a node that refuses every token', { own: 200, relayed: 401 }, 'node', '401 from a', ['/version']],
])('%s is blamed instead of the entry node', async (_what, behaviour, blamed, summary, asked) => {
  expect(await ask(RELAYED, behaviour, HEALTHY)).toEqual({
    blame: blamed,
    summary,
    asked: ['/nodes/pve3/status', ...asked].map((path) => `a ${path}`),
  });
});

test('if no entry node is usable, the error lists each node and why it failed', async () => {
  const both = async (a: Phase, b: Phase) => (await ask(OWN, { own: a }, { own: b })).summary;
  expect(await both('connect', 'connect')).toMatchInlineSnapshot(
    `"None of the configured nodes can be reached (a:8006: connect; b:8006: connect)."`,
  );
  expect(await both('tls', 'connect')).toMatchInlineSnapshot(
    `"None of the configured nodes can be reached (a:8006: tls; b:8006: connect)."`,
  );
  expect(await both('tls', 'tls')).toMatchInlineSnapshot(
    `"None of the configured nodes can be trusted (a:8006: tls; b:8006: tls)."`,
  );
  expect(await both('connect', 'timeout')).toContain('The cluster was reached, but did not respond (');
  expect((await ask(OWN, { own: 'connect' }, { own: 401 })).summary).toBe('401 from b');
});

test('a cancelled call does not try another entry node', async () => {
  const sender: Sender = {
    get: () => Promise.reject(new ApiError('cancelled', 'gone')),
    close: async () => undefined,
  };
  const entryNodes = createEntryNodes(pve, createUrlBackoff(['https://a', 'https://b'], Date.now), sender, systemClock, 1_000);
  const question = {
    path: OWN,
    route: pve.routeOf(OWN, {}),
    pathAndQuery: OWN,
    authorization: '',
    signal: new AbortController().signal,
  } as const;
  await expect(entryNodes.ask(question)).rejects.toThrow('gone');
});

test('a silent entry node is given up early only if there is another to try', async () => {
  async function durationWith(second?: Behaviour): Promise<number> {
    const start = Date.now();
    await ask(OWN, HANGING, second);
    return Date.now() - start;
  }
  // The node check starts after 30% of the timeout, and takes another 40%.
  expect(await durationWith(HEALTHY)).toBe(0.7 * TIMEOUT_MS);
  expect(await durationWith()).toBe(TIMEOUT_MS);
});
