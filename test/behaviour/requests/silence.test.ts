/** Tests how an unresponsive node is retried, using a fake clock and no network. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { createConnection } from '../../../src/api/connection.ts';
import { cancelledError } from '../../../src/api/errors.ts';
import type { OpenSender } from '../../../src/api/http-client.ts';
import { createSession, type Session } from '../../../src/api/session.ts';
import { TransportError } from '../../../src/api/transport-error.ts';
import { pve } from '../../../src/pve/api/product.ts';
import { systemClock } from '../../../src/util/time/clock.ts';
import { clusterAt } from '../../support/small-server.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Responds to each URL after `msFor(url)` milliseconds. */
function answering(msFor: (url: string) => number): OpenSender {
  return () => ({
    async get(url, _authorization, { timeoutMs, signal }) {
      const ms = msFor(url);
      await new Promise((resolve, reject) => {
        setTimeout(resolve, Math.min(ms, timeoutMs));
        signal.addEventListener('abort', () => reject(cancelledError()));
      });
      if (ms > timeoutMs) throw new TransportError('timeout', 'no answer');
      return { status: 200, reason: '', contentType: '', body: '{"data":{}}', serverTime: undefined };
    },
    close: async () => undefined,
  });
}

function sessionWith(open: OpenSender, timeoutMs = 10_000): Session {
  return createSession(createConnection(pve, clusterAt(['https://a:8006'], timeoutMs), systemClock, open), 'a@b!c', '');
}

/** Creates a cluster in which pve2 takes `takesMs` milliseconds to respond. */
function clusterWith(node: { takesMs: number }) {
  const session = sessionWith(answering((url) => (url.includes('/pve2/') ? node.takesMs : 10)));
  /** Waits, then sends a request. Returns the outcome and how many seconds it took. */
  return async (afterMs: number): Promise<string> => {
    await vi.advanceTimersByTimeAsync(afterMs);
    const asked = Date.now();
    const caller = { signal: new AbortController().signal, deadline: asked + 20_000, sent: () => undefined };
    const told = (said: string): string => `${said} (${Math.round((Date.now() - asked) / 1000)} s)`;
    const read = session.get('/nodes/{node}/status', { node: 'pve2' }, {}, caller).then(
      () => told('answers'),
      (error: unknown) => told(error instanceof Error ? error.message : ''),
    );
    await vi.advanceTimersByTimeAsync(11_000);
    return read;
  };
}

test('a hanging node delays the first call by several seconds, and later calls by at most a second', async () => {
  const ask = clusterWith({ takesMs: 60_000 });
  expect(await ask(0)).toBe('node pve2: no answer within 7 s. (7 s)');
  expect(await ask(0)).toBe('node pve2 did not respond 4 s ago; next retry in 4 s. (0 s)');
  expect(await ask(0)).toBe('node pve2 is still not responding. (1 s)');
});

test('after 10 s, a recovered node is used by the next call, or by the call after that if the node is slow', async () => {
  const node = { takesMs: 60_000 };
  const ask = clusterWith(node);
  await ask(0);
  node.takesMs = 10;
  expect(await ask(10_000)).toBe('answers (0 s)');

  node.takesMs = 60_000;
  await ask(0);
  node.takesMs = 3_000;
  expect(await ask(10_000)).toBe('node pve2 is still not responding. (1 s)');
  expect(await ask(0)).toBe('answers (3 s)');
});

test('a hanging component is recorded even if the entry node is slow to pass its check', async () => {
  const session = sessionWith(answering((url) => (url.includes('/dns') ? 60_000 : 5_000)));
  const caller = { signal: new AbortController().signal, deadline: Date.now() + 60_000, sent: () => undefined };
  const ask = () =>
    session.get('/nodes/{node}/dns', { node: 'pve2' }, {}, caller).then(
      () => 'answers',
      (error: unknown) => (error instanceof Error ? error.message : ''),
    );
  const first = ask();
  const other = session.get('/cluster/resources', {}, {}, caller);
  await vi.advanceTimersByTimeAsync(11_000);
  await Promise.all([first, other]);
  const second = ask();
  await vi.advanceTimersByTimeAsync(10);
  expect(await Promise.race([second, Promise.resolve('waits')])).toMatch(/did not respond .* next retry in/);
});

test('with a short timeout, a node is recorded as silent even if an earlier request made the check', async () => {
  const session = sessionWith(
    answering((url) => (url.includes('/pve2/') ? 60_000 : 10)),
    2_000,
  );
  const ask = (withinMs: number) => {
    const caller = { signal: new AbortController().signal, deadline: Date.now() + withinMs, sent: () => undefined };
    return session.get('/nodes/{node}/status', { node: 'pve2' }, {}, caller).catch((error: unknown) => error);
  };
  // The first caller gives up while the node is being checked. The second gets the result of that check, and so waits only briefly.
  void ask(700);
  await vi.advanceTimersByTimeAsync(1_500);
  void ask(20_000);
  await vi.advanceTimersByTimeAsync(700);
  const third = ask(20_000);
  await vi.advanceTimersByTimeAsync(10);
  expect(await Promise.race([third, Promise.resolve('waits')])).toMatchObject({ kind: 'timeout' });
});

test('a request that hung is not repeated because an older one to the same component got its response', async () => {
  const sent: string[] = [];
  const session = sessionWith(
    answering((url) => {
      sent.push(url);
      if (url.includes('/220/')) return 60_000;
      return url.includes('/200/') ? 6_000 : 10;
    }),
  );
  const caller = { signal: new AbortController().signal, deadline: Date.now() + 60_000, sent: () => undefined };
  const rulesOf = (vmid: number) =>
    session.get('/nodes/{node}/lxc/{vmid}/firewall/rules', { node: 'pve1', vmid }, {}, caller).catch((error: unknown) => error);
  const hung = rulesOf(220);
  await vi.advanceTimersByTimeAsync(5_000);
  // This one is answered a second after the first has timed out.
  const slow = rulesOf(200);
  await vi.advanceTimersByTimeAsync(7_000);
  expect(await hung).toMatchObject({ kind: 'timeout' });
  expect(await slow).not.toBeInstanceOf(Error);

  void rulesOf(220);
  await vi.advanceTimersByTimeAsync(10);
  expect(sent.filter((url) => url.includes('/220/'))).toHaveLength(1);
});
