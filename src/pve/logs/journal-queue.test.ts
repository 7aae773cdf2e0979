import { giveJournal, type JournalRow } from 'fake-proxmox/world/journal.ts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Harness, openHarness } from '../../../test/support/harness.ts';
import { type Call, createCall } from '../api/call.ts';
import { readJournal } from './read-journal.ts';

let h: Harness;
beforeAll(async () => {
  h = await openHarness({ role: 'logs', frozenClock: true });
  giveJournal(
    h.demo.world,
    'pve1',
    Array.from({ length: 2_100 }, (_, n): JournalRow => [2_100 - n, 'app[7]: tick', 6]),
  );
});
afterAll(() => h.close());

/** Reads whose older pages are held back until `release`. */
function heldReads() {
  let release = (): void => undefined;
  const gate = new Promise<void>((resolve) => {
    release = resolve;
  });
  const seen = { olderPages: 0, lines: 0 };
  function read(maxLines: number, maxMs?: number) {
    const plain = createCall(h.session);
    const get: Call['get'] = async (path, params, query, options) => {
      if (JSON.stringify(query ?? {}).includes('endcursor')) {
        seen.olderPages += 1;
        await gate;
      }
      return plain.get(path, params, query, options);
    };
    const since = h.demo.now() / 1000 - 2_050;
    return readJournal({ ...plain, get }, { node: 'pve1', since, neededSince: since, maxLines, maxMs }, (entries) => {
      seen.lines += entries.length;
    });
  }
  return { read, seen, release };
}

test('every deep read gets the newest page while two ask for older ones, and all finish', async () => {
  const { read, seen, release } = heldReads();
  const reads = Array.from({ length: 6 }, () => read(300_000));
  await expect.poll(() => seen.lines).toBe(6 * 2_000);
  expect(seen.olderPages).toBe(2);
  release();
  expect(await Promise.all(reads)).toMatchObject(Array(6).fill({ stop: 'period', lines: 2_050 }));
});

test("a deep read whose turn doesn't come keeps its newest page, and a short read doesn't wait", async () => {
  const { read, seen, release } = heldReads();
  const reads = [read(300_000), read(300_000)];
  await expect.poll(() => seen.olderPages).toBe(2);
  const late = read(300_000, 20);
  await expect.poll(() => seen.lines).toBe(3 * 2_000);
  await h.runtime.clock.sleep(20);
  expect(await late).toMatchObject({ stop: 'time', lines: 2_000 });
  reads.push(read(10_000));
  await expect.poll(() => seen.olderPages).toBe(3);
  release();
  await Promise.all(reads);
  expect(seen.olderPages).toBe(3);
});

test('many deep reads share the lines of two', async () => {
  const { read, seen, release } = heldReads();
  const reads = Array.from({ length: 12 }, () => read(10_500));
  await expect.poll(() => seen.lines).toBe(12 * 2_000);
  release();
  expect((await Promise.all(reads)).filter(({ stop }) => stop === 'lines')).toHaveLength(2);
});
