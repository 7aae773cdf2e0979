import { expect, onTestFinished, test, vi } from 'vitest';
import { openHarness } from '../../test/support/harness.ts';
import { openWorkers } from '../../test/support/node-workers.ts';
import { readerOn, serverWithNas } from '../../test/support/server-with-nas.ts';
import { stubCall } from '../../test/support/stub-call.ts';
import { paced } from '../health/engine/pacing.ts';
import { type Call, createCall, failingFast, withCache } from '../pve/api/call.ts';
import { assumingFullView } from '../pve/api/full-view.ts';
import { withTimeout } from './call.ts';

const DNS = '/nodes/{node}/dns';
const pve1 = { node: 'pve1' };

async function slowCall(): Promise<Call> {
  const { demo, session, close } = await openHarness();
  onTestFinished(close);
  demo.faults.add({ kind: 'slow', match: '/nodes/pve1/dns', delayMs: 2_000 });
  return createCall(session);
}

test('a derived call never has more time than the one that it comes from', () => {
  const short = withTimeout(
    stubCall(() => []),
    1_000,
  );
  expect([400, 5_000].map((ms) => withTimeout(short, ms).remaining())).toEqual([400, 1_000]);
});

test("a derived call's request ends at the earliest deadline", async () => {
  const call = await slowCall();
  await expect(withTimeout(withTimeout(call, 1_500), 500).get(DNS, pve1)).rejects.toMatchObject({ kind: 'timeout' });
  expect(call.session.clock.elapsed()).toBe(500);
});

test('a read that is no longer waited for goes on for its other readers', async () => {
  const call = await slowCall();
  const read = call.get(DNS, pve1);
  expect(await withTimeout(call, 500).wait(read)).toBeUndefined();
  expect(await call.wait(read)).toHaveProperty('data');
});

test('a read whose request runs out of time still returns what it has', async () => {
  const short = withTimeout(await slowCall(), 500);
  expect(await short.wait(short.get(DNS, pve1).catch(() => 'half'))).toBe('half');
});

test('an impatient call gives up early on a request without a bound, which keeps its slot', async () => {
  const lab = await openWorkers();
  lab.hang(/disks/, 8_000);
  const read = failingFast(createCall(lab.start().session)).get('/nodes/{node}/disks/zfs', pve1);
  await expect(lab.run(read)).rejects.toMatchObject({ kind: 'timeout' });
  expect([lab.clock.elapsed(), lab.files().length]).toEqual([6_000, 1]);
});

test('on a backup server, a derived call stops waiting at its deadline', async () => {
  const { clock, hooks, newSession } = serverWithNas();
  hooks.before = () => clock.sleep(1_000);
  const read = withTimeout(readerOn(newSession()), 500).get('/nodes/localhost/time', {});
  await expect(read).rejects.toMatchObject({ kind: 'timeout' });
  expect(clock.elapsed()).toBe(500);
});

const STEPS: readonly ((call: Call) => Call)[] = [
  (call) => paced(call, false),
  (call) => withTimeout(call, 500),
  (call) => withCache(call, { ms: 60_000, oldResponses: 'all' }),
  failingFast,
  assumingFullView,
];

test.each([[STEPS], [STEPS.toReversed()]])('calls can be derived in any order (%#)', async (steps) => {
  const call = stubCall(() => []);
  const get = vi.spyOn(call.session, 'get');
  await steps.reduce((derived, step) => step(derived), call).get('/nodes/{node}/disks/zfs', pve1);
  expect(get.mock.lastCall?.[3]).toMatchObject({
    deadline: call.now() + 500,
    cachePolicy: { ms: 60_000 },
    hasShortTimeout: true,
  });
});
