/**
 * Identical reads with the same token share one request, a caller that cancels doesn't affect other callers, and a cursor doesn't
 * work with another token.
 */

import type { DemoRole } from 'fake-proxmox/types.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Session } from '../../src/api/session.ts';
import { createCall } from '../../src/pve/api/call.ts';
import { runTool } from '../../src/toolkit/run-tool.ts';
import type { Args } from '../support/examples.ts';
import { type Harness, openHarness } from '../support/harness.ts';
import { toolNamed } from '../support/tool-named.ts';

let h: Harness;
beforeAll(async () => {
  h = await openHarness({ coarseHistory: true, frozenClock: true });
});
afterAll(() => h.close());

function sessionOf(role: DemoRole): Session {
  const { id, secret } = h.demo.token(role);
  return h.runtime.sessionFor('demo', id, secret, role);
}

const ask = (session: Session, name: string, args: Args = {}) =>
  runTool(toolNamed(name), args, session, { form: 'text', maxChars: 40_000 });

describe('identities', () => {
  it('each token gets a separate session, which is reused', () => {
    expect(sessionOf('auditor')).not.toBe(sessionOf('noacl'));
    expect(sessionOf('auditor').key).not.toBe(sessionOf('noacl').key);
    expect(sessionOf('auditor')).toBe(sessionOf('auditor'));
  });

  it('20 identical calls with the same token send each request only once', async () => {
    const session = sessionOf('auditor');
    session.clearCache();
    const off = h.demo.faults.add({ kind: 'slow', match: '/', delayMs: 300 });
    const from = h.demo.requests.length;
    const outcomes = await Promise.all(Array.from({ length: 20 }, () => ask(session, 'list_guests')));
    off();
    expect(new Set(outcomes.map(({ text }) => text)).size).toBe(1);
    const asked = h.demo.requests.slice(from).map(({ path, query }) => `${path} ${JSON.stringify(query)}`);
    expect(asked.length).toBe(new Set(asked).size);
    expect(asked.filter((path) => path.startsWith('/cluster/resources'))).toHaveLength(1);
  });

  it('the same query with a different token sends a separate request', async () => {
    for (const role of ['auditor', 'blind-one'] as const) sessionOf(role).clearCache();
    const from = h.demo.requests.length;
    await Promise.all([ask(sessionOf('auditor'), 'list_nodes'), ask(sessionOf('blind-one'), 'list_nodes')]);
    const tokens = h.demo.requests.slice(from).filter(({ path }) => path === '/cluster/resources');
    expect(tokens.map(({ token }) => token).sort()).toEqual([h.demo.token('auditor').id, h.demo.token('blind-one').id].sort());
  });

  it("cancelling one caller doesn't affect the others, and cancelling them all aborts the request", async () => {
    const session = sessionOf('auditor');
    session.clearCache();
    const off = h.demo.faults.add({ kind: 'slow', match: '/cluster/resources', delayMs: 400 });
    const from = h.demo.requests.length;
    const leaving = new AbortController();
    const first = createCall(session, { signal: leaving.signal }).get('/cluster/resources', {});
    const second = createCall(session).get('/cluster/resources', {});
    session.clock.after(100, () => leaving.abort());
    await expect(first).rejects.toMatchObject({ kind: 'cancelled' });
    await expect(second).resolves.toMatchObject({ redacted: expect.any(Number) });
    expect(h.demo.requests.slice(from).filter(({ path }) => path === '/cluster/resources')).toHaveLength(1);

    session.clearCache();
    const alone = new AbortController();
    const only = createCall(session, { signal: alone.signal }).get('/cluster/resources', {});
    session.clock.after(100, () => alone.abort());
    await expect(only).rejects.toMatchObject({ kind: 'cancelled' });
    off();
    // A later read doesn't reuse the cancelled request.
    await expect(createCall(session).get('/cluster/resources', {})).resolves.toBeDefined();
  });

  it("rejects another token's cursor and explains why", async () => {
    const { text } = await ask(sessionOf('auditor'), 'list_guests', { limit: 3 });
    const cursor = /cursor[=: ]+"?([\w-]{20,})/.exec(text)?.[1];
    expect(cursor).toBeDefined();
    const own = await ask(sessionOf('auditor'), 'list_guests', { limit: 3, cursor });
    expect(own.isError).toBe(false);
    const other = await ask(sessionOf('blind-one'), 'list_guests', { limit: 3, cursor });
    expect(other.errorKind).toBe('bad-argument');
    expect(other.text).toMatch(/it was not created for this cluster and token/);
    const elsewhere = await ask(sessionOf('auditor'), 'list_storage', { limit: 3, cursor });
    expect(elsewhere.errorKind).toBe('bad-argument');
  });
});
