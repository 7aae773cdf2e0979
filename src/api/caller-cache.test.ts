import { afterAll, expect, test } from 'vitest';
import { openHarness } from '../../test/support/harness.ts';
import { type CallOptions, createCallContext } from './call.ts';
import { createCallerCache } from './caller-cache.ts';
import type { Session } from './session.ts';

const h = await openHarness({ backupServer: {} });
const otherToken = await openHarness({ demo: h.demo, backupServer: { role: 'full' } });
afterAll(() => Promise.all([h.close(), otherToken.close()]));

function asker(servers: readonly Session[], options: CallOptions = {}) {
  return { session: h.session, access: createCallContext([h.session, ...servers], options).access };
}

test('what was kept for one caller is served only to callers with the same tokens, clusters, tools and excerpts', () => {
  const servers = h.runtime.backupServers();
  const memory = createCallerCache<string>();
  memory.set(asker(servers), 'kept');
  expect(memory.get(asker(servers))).toBe('kept');
  expect(memory.get(asker([]))).toBeUndefined();
  expect(memory.get(asker(otherToken.runtime.backupServers()))).toBeUndefined();
  expect(memory.get(asker(servers, { missing: { names: new Set(['get_task']), everywhere: false } }))).toBeUndefined();
  expect(memory.get(asker(servers, { logExcerpts: false }))).toBeUndefined();
  expect(memory.get(asker(servers, { journal: 'needs-logs' }))).toBeUndefined();
  expect(memory.get(asker(servers, { lacksClusters: true }))).toBeUndefined();
});
