import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { createSimulatedClock } from 'fake-proxmox/simulated-clock.ts';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createCall } from '../../../src/pve/api/call.ts';
import { openHarness } from '../../support/harness.ts';
import { listRepoFiles } from '../../support/tree.ts';

const REAL_TIME =
  /\b(?:setTimeout|setInterval|Date\.now|performance\.now|process\.(?:hrtime|uptime)|AbortSignal\.timeout)\b|new Date\(\)/;

const sources = listRepoFiles('./src/').filter((file) => file.endsWith('.ts') && !file.endsWith('.test.ts'));

function namesWith(pattern: RegExp, files = sources): readonly string[] {
  const found = files.filter((file) => pattern.test(readFileSync(file, 'utf8')));
  return found.map((file) => basename(file)).sort();
}

test('only the clock reads the time or sets a timer', () => {
  expect(namesWith(REAL_TIME)).toEqual(['clock.ts']);
});

test("below the commands and the server, the system's clock is only a default", () => {
  const below = sources.filter((file) => !/^src\/(?:cli|server)\//.test(file));
  // `main.ts` starts the view in a browser, and hands the clock down as a command does.
  expect(namesWith(/\bsystemClock\b/, below)).toEqual(['call.ts', 'clock.ts', 'connection.ts', 'main.ts', 'response-cache.ts']);
});

test('readers stop waiting through their call', () => {
  const readers = sources.filter((file) => !file.includes('/api/'));
  // The last two wait for whole reports, outside any call.
  expect(namesWith(/\bwaitAtMost\b/, readers)).toEqual(['clock.ts', 'each-cluster.ts', 'turns.ts']);
});

test("the harness's clock moves by simulated delays, and by nothing else", async () => {
  const { demo, runtime, session, call, close } = await openHarness();
  onTestFinished(close);
  const started = runtime.clock.now();
  await call('list_guests');
  expect(runtime.clock.now()).toBe(started);
  demo.faults.add({ kind: 'slow', match: '/nodes/pve1/dns', delayMs: 9_000 });
  await createCall(session).get('/nodes/{node}/dns', { node: 'pve1' });
  expect([runtime.clock.now(), demo.now()]).toEqual([started + 9_000, started + 9_000]);
});

test('a sleep runs the timers on its way in order, and no later or cancelled one', async () => {
  const clock = createSimulatedClock(0);
  const ring = vi.fn(clock.now);
  const [cancel] = [5, 20, 10, 31].map((ms) => clock.after(ms, ring));
  cancel?.();
  await clock.sleep(30);
  expect(ring.mock.results.map(({ value }) => value)).toEqual([10, 20]);
});
