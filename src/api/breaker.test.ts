import { beforeEach, expect, test } from 'vitest';
import { pve } from '../pve/api/product.ts';
import { routeOf } from '../pve/api/routes.ts';
import { type Breaker, createBreaker, SILENCE_MS } from './breaker.ts';
import { ApiError } from './errors.ts';
import type { Route } from './product.ts';

let clock = 0;
let breaker: Breaker;
beforeEach(() => {
  clock = 1_000_000;
  breaker = createBreaker(pve, () => clock);
});

const NODE = routeOf('/nodes/{node}/status', { node: 'pve1' });
const guest = (vmid: number) => routeOf('/nodes/{node}/qemu/{vmid}/config', { node: 'pve1', vmid });

/** Returns the breaker's error message, or undefined if the request is allowed. */
function refusal(on: Route): string | undefined {
  try {
    admit(on);
    return undefined;
  } catch (thrown) {
    return thrown instanceof ApiError ? `${thrown.message} ${thrown.hint ?? ''}` : String(thrown);
  }
}

test('an unresponsive node is skipped for a while, then exactly one probe is let through', () => {
  expect(admit(NODE)).toBeUndefined();
  breaker.trip(NODE, 'node');
  clock += 4_000;
  expect(refusal(NODE)).toContain('node pve1 did not respond 4 s ago; next retry in 4 s.');
  clock += SILENCE_MS;
  expect(String(admit(NODE)?.target.label)).toBe('node pve1');
  expect(refusal(NODE)).toContain('is still not responding');
  breaker.reset(NODE);
  expect(refusal(NODE)).toBeUndefined();
});

test('if a probe ends without a result, the next request becomes the probe', () => {
  breaker.trip(NODE, 'node');
  breaker.endProbe(NODE, 'abandoned');
  expect(refusal(NODE), 'only a probe has something to give back').toBeDefined();
  clock += SILENCE_MS;
  admit(NODE);
  breaker.endProbe(NODE, 'abandoned');
  expect(String(admit(NODE)?.target.label)).toBe('node pve1');
});

test.each([
  ['silent', true],
  ['failed fast', false],
])('after a probe that ended as %s, requests are refused: %s', (outcome, isRefused) => {
  breaker.trip(NODE, 'node');
  clock += SILENCE_MS;
  admit(NODE);
  breaker.endProbe(NODE, outcome);
  expect([refusal(NODE), refusal(NODE)].map((message) => message !== undefined)).toEqual([isRefused, isRefused]);
});

test('only its probe clears a component, but any response clears a node or /cluster/resources', () => {
  const resources = routeOf('/cluster/resources', {});
  breaker.trip(guest(100), 'part');
  breaker.trip(resources, 'part');
  breaker.trip(NODE, 'node');
  breaker.reset(guest(100));
  breaker.reset(resources);
  expect(refusal(NODE)).toBeUndefined();
  expect(refusal(resources)).toBeUndefined();
  expect(refusal(guest(100))).toBeDefined();

  clock += SILENCE_MS;
  admit(guest(100));
  breaker.reset(guest(100));
  expect(refusal(guest(100))).toBeUndefined();
});

test('an unresponsive component does not block its node, and an unresponsive node does not block the cluster', () => {
  breaker.trip(guest(100), 'part');
  expect(refusal(guest(100))).toContain('guest 100 on node pve1 did not respond');
  expect(refusal(guest(101))).toBeUndefined();
  expect(refusal(NODE)).toBeUndefined();
  breaker.trip(NODE, 'node');
  expect(refusal(guest(101))).toContain('node pve1 did not respond');
  expect(refusal(routeOf('/nodes/{node}/status', { node: 'pve2' }))).toBeUndefined();
  breaker.trip(NODE, 'entry');
  expect(refusal(routeOf('/nodes/{node}/status', { node: 'pve2' }))).toContain('the cluster did not respond');
});

test('a request without a bound is left to the limiter', () => {
  const pools = routeOf('/nodes/{node}/disks/zfs', { node: 'pve1' });
  breaker.trip(pools, 'part');
  expect(refusal(pools)).toBeUndefined();
});

test('the error says that other answers are not affected, except for /cluster/resources', () => {
  for (const on of [NODE, routeOf('/cluster/backup', {}), routeOf('/cluster/resources', {})]) breaker.trip(on, 'part');
  const reassurance = 'are not affected';
  expect(refusal(NODE)).toContain(reassurance);
  expect(refusal(routeOf('/cluster/backup', {}))).toContain(reassurance);
  expect(refusal(routeOf('/cluster/resources', {}))).not.toContain(reassurance);
});

function admit(route: Route) {
  breaker.throwIfTripped(route);
  const probe = breaker.claimProbe(route);
  probe?.releaseWaiting();
  return probe;
}
