import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { clockShowing } from '../../test/support/clocks.ts';
import { clusterAt } from '../../test/support/small-server.ts';
import { pve } from '../pve/api/product.ts';
import type { Clock } from '../util/time/clock.ts';
import { createConnection } from './connection.ts';
import type { OpenSender } from './http-client.ts';
import { createSession } from './session.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const open: OpenSender = () => ({
  get: async () => ({ status: 200, reason: '', contentType: '', body: '{"data":[]}', serverTime: undefined }),
  close: async () => undefined,
});

async function sessionWithInventory(clock?: Clock) {
  const session = createSession(createConnection(pve, clusterAt(['https://a:8006']), clock, open), 'a@b!c', '');
  const caller = { signal: new AbortController().signal, deadline: Date.now() + 20_000, sent: () => undefined };
  await session.get('/cluster/resources', {}, {}, caller);
  expect(session.cacheSize()).toBeGreaterThan(0);
  return session;
}

test('an idle session frees a response when it expires', async () => {
  const session = await sessionWithInventory();
  vi.advanceTimersByTime(24 * 3_600_000);
  expect(session.cacheSize()).toBe(0);
});

test('a clock that stands still leaves no timer behind', async () => {
  const time = Date.now();
  await sessionWithInventory(clockShowing(() => time));
  vi.advanceTimersByTime(24 * 3_600_000);
  expect(vi.getTimerCount()).toBe(0);
});
