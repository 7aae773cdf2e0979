import { expect, test, vi } from 'vitest';
import { pve } from '../pve/api/product.ts';
import { routeOf } from '../pve/api/routes.ts';
import { createFailureTracker } from './failure-tracker.ts';

test.each([
  ['trips the breaker if its token is verified', undefined, 1],
  ['leaves the breaker alone if its token is unverified', 'caller', 0],
])('a request that is abandoned after a long wait %s', async (_, unverifiedCaller, trips) => {
  let elapsedMs = 0;
  const breaker = { trip: vi.fn(), endProbe: vi.fn() };
  const send = createFailureTracker(pve, breaker, {}, { elapsed: () => elapsedMs }, 30_000);
  const route = routeOf('/nodes/{node}/status', { node: 'pve1' });
  const abandon = () => {
    elapsedMs = 30_000;
    return Promise.reject(new Error('abandoned'));
  };
  await expect(send({ route, signal: AbortSignal.abort(), unverifiedCaller }, abandon)).rejects.toThrow('abandoned');
  expect(breaker.trip).toHaveBeenCalledTimes(trips);
});
