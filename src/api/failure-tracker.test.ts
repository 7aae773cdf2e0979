import { expect, test, vi } from 'vitest';
import { pve } from '../pve/api/product.ts';
import { routeOf } from '../pve/api/routes.ts';
import { createFailureTracker } from './failure-tracker.ts';
import { createLimits } from './limits.ts';
import { TransportError } from './transport-error.ts';

test.each([
  ['trips the breaker if its token is verified', undefined, 1],
  ['leaves the breaker alone if its token is unverified', 'caller', 0],
])('a request that is abandoned after a long wait %s', async (_, unverifiedCaller, trips) => {
  let elapsedMs = 0;
  const breaker = { trip: vi.fn(), endProbe: vi.fn() };
  const send = createFailureTracker(pve, breaker, createLimits(), { elapsed: () => elapsedMs }, 30_000);
  const route = routeOf('/nodes/{node}/status', { node: 'pve1' });
  const abandon = () => {
    elapsedMs = 30_000;
    return Promise.reject(new Error('abandoned'));
  };
  await expect(send({ route, signal: AbortSignal.abort(), unverifiedCaller }, abandon)).rejects.toThrow('abandoned');
  expect(breaker.trip).toHaveBeenCalledTimes(trips);
});

test.each([
  ['abandoned', 10, () => Promise.reject(new Error('abandoned'))],
  ['failed fast', 10, async () => ({ blame: 'entry', response: new TransportError('connect', 'refused') })],
  ['silent', 30_000, async () => ({ blame: 'entry', response: new TransportError('timeout', 'no answer') })],
])('a probe ends as %s after %i ms', async (outcome, ms, ask) => {
  const times = [0];
  const breaker = { trip: vi.fn(), endProbe: vi.fn() };
  const send = createFailureTracker(pve, breaker, createLimits(), { elapsed: () => times.pop() ?? ms }, 30_000);
  const route = routeOf('/version', {});
  await expect(send({ route, signal: AbortSignal.abort() }, ask)).rejects.toThrow();
  expect(breaker.endProbe).toHaveBeenCalledExactlyOnceWith(route, outcome);
});
