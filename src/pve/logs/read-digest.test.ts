import { giveJournal, type JournalRow } from 'fake-proxmox/world/journal.ts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Harness, openHarness } from '../../../test/support/harness.ts';
import { summed } from '../../../test/support/summed.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { type Call, createCall } from '../api/call.ts';
import { readDigests, readLastDayDigests, readShortDigest } from './read-digest.ts';

let h: Harness;
beforeAll(async () => {
  h = await openHarness({ role: 'logs', frozenClock: true });
});
afterAll(() => h.close());

const DISK_ERROR = 'kernel: I/O error, dev sdb, sector 8';

test('a short read stops at 10,000 lines and says so, and the deep read goes on', async () => {
  const busy = Array.from({ length: 11_000 }, (_, n): JournalRow => [DAY - 7 * n, 'kernel: tick', 6]);
  giveJournal(h.demo.world, 'pve1', [[2 * DAY, 'app[7]: tick', 6], [23 * HOUR, DISK_ERROR, 6], ...busy]);
  const short = await readLastDayDigests(createCall(h.session), ['pve1']);
  expect(summed(short)).toMatchObject({ coverage: 'partial', data: [{ isWhole: false, faults: [] }] });
  expect(short.data[0]?.linesRead).toBeLessThanOrEqual(10_000);

  const now = h.demo.now() / 1000;
  const earlier = await readShortDigest(createCall(h.session), 'pve1', { from: now - DAY, to: now - HOUR });
  expect(earlier.data).toMatchObject([{ isWhole: false }]);

  const deep = await readDigests(createCall(h.session), ['pve1'], { from: now - DAY, to: now });
  expect(summed(deep)).toMatchObject({
    coverage: 'complete',
    data: [{ isWhole: true, hasBaseline: true, faults: [{ device: 'sdb' }] }],
  });
});

test("a journal that gives no line at all isn't taken for a quiet one", async () => {
  h.demo.faults.add({ kind: 'changed', match: /journal/, times: 1, change: () => ({ body: '{"data":[' }) });
  const read = await readLastDayDigests(createCall(h.session), ['pve1']);
  expect(summed(read)).toMatchObject({ coverage: 'partial', data: [{ isWhole: false, linesRead: 0 }] });
});

test('a call reads the last day of each node once', async () => {
  giveJournal(h.demo.world, 'pve2', [[HOUR, DISK_ERROR, 3]]);
  const call = createCall(h.session);
  const [one, other] = await Promise.all([readLastDayDigests(call, ['pve2']), readLastDayDigests(call, ['pve2'])]);
  expect(one.data).toHaveLength(1);
  expect(one.data[0]).toBe(other.data[0]);
});

test('a third node waits until one of two is done, also if it is asked for separately', async () => {
  const plain = createCall(h.session);
  const open: unknown[] = [];
  let most = 0;
  const get: Call['get'] = (path, params, query, options) => {
    // The third node is offline, so the second answers for it.
    const answered = params.node === 'pve3' ? { node: 'pve2' } : params;
    if (!path.endsWith('/journal')) return plain.get(path, answered, query, options);
    open.push(params.node);
    most = Math.max(most, new Set(open).size);
    return plain.get(path, answered, query, options).finally(() => open.splice(open.indexOf(params.node), 1));
  };
  const nodes = ['pve1', 'pve2', 'pve3'];
  for (const node of nodes) giveJournal(h.demo.world, node, [[HOUR, DISK_ERROR, 3]]);
  const call = { ...plain, get };
  const reads = await Promise.all(nodes.map((node) => readLastDayDigests(call, [node])));
  expect(reads.map(({ data, problems }) => [data.length, problems.length])).toEqual([
    [1, 0],
    [1, 0],
    [1, 0],
  ]);
  expect(most).toBe(2);
});

test.each(['switched-off', 'needs-logs'] as const)('a caller whose access is %s sends no request', async (journal) => {
  const call = createCall(h.session, { journal });
  expect(summed(await readLastDayDigests(call, ['pve1']))).toMatchObject({ data: [], coverage: 'partial' });
  expect(summed(await readShortDigest(call, 'pve1', { from: 0, to: HOUR }))).toMatchObject({ data: [], coverage: 'partial' });
  expect(call.stats.requests).toBe(0);
});

test('without Sys.Syslog the journal is hidden, and not empty', async () => {
  const auditor = await openHarness();
  const short = await readLastDayDigests(createCall(auditor.session), ['pve1']).finally(() => auditor.close());
  expect(short).toMatchObject({ data: [], problems: [], hidden: [{ privilege: 'Sys.Syslog', path: '/nodes/pve1' }] });
});
