import { expect, test, vi } from 'vitest';
import { stubCall } from '../../test/support/stub-call.ts';
import { createCall, withCache } from '../pve/api/call.ts';
import { oncePerCall, sharingResponses } from './call-cache.ts';
import { ApiError } from './errors.ts';

const STATUS = '/nodes/{node}/status';
const n1 = { node: 'n1' };

/** A call whose server answers at once with responses of this size and age. */
function served(chars: number, ageMs = 0) {
  const call = stubCall(() => []);
  const ask = vi.fn(async () => {
    const at = call.now() - ageMs;
    return { data: [], total: undefined, changes: undefined, chars, redacted: 0, clockOffset: 0, at };
  });
  return { ask, get: sharingResponses({ ...call, get: ask }, () => false) };
}

test('a call sends each request once, also through a copy of it', async () => {
  const call = stubCall(() => []);
  await call.get(STATUS, n1);
  await withCache(call, { ms: 1_000, oldResponses: 'all' }).get(STATUS, n1, {});
  expect(call.stats.requests).toBe(1);
  await call.get(STATUS, { node: 'n2' });
  expect(call.stats.requests).toBe(2);
});

test('a request that has failed is not repeated, however long the call takes', async () => {
  const call = stubCall(() => new ApiError('timeout', 'It hangs.'));
  await expect(call.get(STATUS, n1)).rejects.toMatchObject({ kind: 'timeout' });
  await call.session.clock.sleep(300_000);
  await expect(call.get(STATUS, n1)).rejects.toMatchObject({ kind: 'timeout' });
  expect(call.stats.requests).toBe(1);
});

test.each([
  ['/nodes/{node}/qemu/{vmid}/status/current', { ...n1, vmid: 100 }, {}, 2],
  ['/nodes/{node}/tasks', n1, { source: 'active' }, 2],
  ['/nodes/{node}/qemu/{vmid}/agent/info', { ...n1, vmid: 100 }, {}, 2],
  ['/nodes/{node}/qemu/{vmid}/pending', { ...n1, vmid: 100 }, {}, 1],
])('a long call reads again only what is running: %s', async (path, params, query, requests) => {
  const call = stubCall(() => []);
  await call.get(path, params, query);
  await call.session.clock.sleep(21_000);
  await call.get(path, params, query);
  expect(call.stats.requests).toBe(requests);
});

test.each([
  ['/cluster/resources', {}, {}],
  ['/nodes/{node}/time', n1, { bypassCache: true }],
  ['/nodes/{node}/dns', n1, { keep: 'never' }],
])('%s is read anew', async (path, params, options) => {
  const call = stubCall(() => []);
  await call.get(path, params, {}, options);
  await call.get(path, params, {}, options);
  expect(call.stats.requests).toBe(2);
});

test('only the responses that were used last are kept', async () => {
  const { ask, get } = served(3_000_000);
  for (const node of ['n1', 'n2', 'n3', 'n3']) await get(STATUS, { node });
  expect(ask).toHaveBeenCalledTimes(3);
  await get(STATUS, n1);
  expect(ask).toHaveBeenCalledTimes(4);
});

test("an earlier call's response doesn't reach a reader that wants a new one", async () => {
  const { ask, get } = served(10, 60_000);
  await get(STATUS, n1, {}, { cachePolicy: { ms: 120_000, isLasting: () => false } });
  await get(STATUS, n1);
  expect(ask).toHaveBeenCalledTimes(2);
});

test('after a guest has moved, the call reads everything again', async () => {
  const call = stubCall((path) => {
    if (path === '/cluster/resources') return [{ vmid: 100, node: 'n2' }];
    return path === STATUS ? {} : new ApiError('not-found', 'No such guest.');
  });
  const before = await call.get(STATUS, n1);
  await expect(call.get('/nodes/{node}/qemu/{vmid}/config', { ...n1, vmid: 100 })).rejects.toMatchObject({ kind: 'not-found' });
  expect(await call.guestMoved()).toBe(true);
  expect(await call.get(STATUS, n1)).not.toBe(before);
});

test('a function runs once for each call and key', () => {
  const once = oncePerCall(
    (_call, name: string) => ({ name }),
    (name) => name,
  );
  const call = stubCall(() => []);
  const first = once(call, 'a');
  expect(once({ ...call }, 'a')).toBe(first);
  expect(once(call, 'b')).toEqual({ name: 'b' });
  const other = stubCall(() => []);
  expect(once(other, 'a')).not.toBe(first);
});

test("a report's question asks again what another had no time for", async () => {
  const { session } = stubCall(vi.fn().mockReturnValueOnce(new ApiError('timeout', 'late')).mockReturnValue('read'));
  const backlog = { earlier: {}, today: {} };
  const ask = () => createCall(session, { backlog }).get(STATUS, n1);
  await expect(ask()).rejects.toMatchObject({ kind: 'timeout' });
  expect((await ask()).data).toBe('read');
});

test("a report's sessions share no responses", async () => {
  const backlog = { earlier: {}, today: {} };
  for (const name of ['first', 'second']) {
    const call = createCall(stubCall(() => name).session, { backlog });
    expect((await call.get(STATUS, n1)).data).toBe(name);
  }
});

test('a response that has grown large replaces the small one', async () => {
  const { ask, get } = served(1);
  ask.mockResolvedValueOnce({ ...(await get(STATUS, n1)), chars: 100_000 });
  await get(STATUS, n1, {}, { bypassCache: true });
  expect((await get(STATUS, n1)).chars).toBe(100_000);
});

test("a report's questions share an error only for a moment", async () => {
  const { session } = stubCall(vi.fn().mockReturnValueOnce(new ApiError('upstream', 'busy')).mockReturnValue('read'));
  const backlog = { earlier: {}, today: {} };
  const ask = () =>
    createCall(session, { backlog })
      .get(STATUS, n1)
      .then(
        ({ data }) => data,
        ({ kind }) => kind,
      );
  expect([await ask(), await ask()]).toEqual(['upstream', 'upstream']);
  await session.clock.sleep(21_000);
  expect(await ask()).toBe('read');
});

test('a report reads anew once a guest has moved', async () => {
  let node = 'n1';
  const { session } = stubCall((path) => (path.endsWith('/pending') ? new ApiError('not-found', 'gone') : [{ vmid: 100, node }]));
  const call = createCall(session, { backlog: { earlier: {}, today: {} } });
  await call.get(STATUS, n1);
  node = 'n2';
  await expect(call.get('/nodes/{node}/qemu/{vmid}/pending', { ...n1, vmid: 100 })).rejects.toThrow();
  expect(await call.guestMoved()).toBe(true);
  expect((await call.get(STATUS, n1)).data).toMatchObject([{ node }]);
});
