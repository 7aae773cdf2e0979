/** Proxmox VE delays every 401 by 3 s. That wait must not count as a hang, because all tokens share the circuit breaker. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { createConnection } from '../../../src/api/connection.ts';
import { cancelledError, toApiError } from '../../../src/api/errors.ts';
import type { OpenSender } from '../../../src/api/http-client.ts';
import { createSession, type Session } from '../../../src/api/session.ts';
import { TransportError } from '../../../src/api/transport-error.ts';
import { createCall } from '../../../src/pve/api/call.ts';
import { pve } from '../../../src/pve/api/product.ts';
import { systemClock } from '../../../src/util/time/clock.ts';
import { clusterAt } from '../../support/small-server.ts';

beforeEach(() => void vi.useFakeTimers().setTimerTickMode('nextTimerAsync'));
afterEach(() => void vi.useRealTimers());

const open: OpenSender = () => ({
  async get(_url, authorization, { timeoutMs, signal }) {
    const isWrong = authorization.includes('typo');
    const ms = isWrong ? 3_000 : 10;
    await new Promise((resolve) => setTimeout(resolve, Math.min(ms, timeoutMs)));
    if (signal.aborted) throw cancelledError();
    if (ms > timeoutMs) throw new TransportError('timeout', 'no answer');
    return { status: isWrong ? 401 : 200, reason: '', contentType: '', body: '{"data":[]}', serverTime: undefined };
  },
  close: async () => undefined,
});

function ask(session: Session): Promise<string> {
  return createCall(session)
    .get('/cluster/resources', {})
    .then(
      () => 'ok',
      (thrown: unknown) => toApiError(thrown).kind,
    );
}

test.each([
  { what: "a caller's token", nodes: 1, timeoutMs: 10_000, caller: 'alice', gets: 'unauthenticated' },
  { what: "the server's own token", nodes: 3, timeoutMs: 10_000, caller: undefined, gets: 'unauthenticated' },
  { what: 'a refusal that outlasts the timeout', nodes: 1, timeoutMs: 2_000, caller: 'alice', gets: 'unreachable' },
  { what: 'refusals that outlast the call', nodes: 8, timeoutMs: 10_000, caller: 'alice', gets: 'timeout' },
])('$what does not affect another token', async ({ nodes, timeoutMs, caller, gets }) => {
  const urls = Array.from({ length: nodes }, (_, i) => `https://pve${i}.test:8006`);
  const connection = createConnection(pve, clusterAt(urls, timeoutMs), systemClock, open);
  expect(await ask(createSession(connection, 'alice@pve!typo', '', undefined, caller))).toBe(gets);
  await new Promise((resolve) => setTimeout(resolve, 3_000));
  expect(await ask(createSession(connection, 'bob@pve!good', ''))).toBe('ok');
});
