import { setImmediate } from 'node:timers/promises';
import type { DemoOptions } from 'fake-proxmox/types.ts';
import { giveJournal, type JournalRow } from 'fake-proxmox/world/journal.ts';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { type Harness, openHarness } from '../../../test/support/harness.ts';
import type { Query } from '../../api/allow-list.ts';
import { tooLarge } from '../../api/json-limits.ts';
import { isFromKernel, type JournalEntry } from '../../logs/journal-entry.ts';
import { systemClock } from '../../util/time/clock.ts';
import { createCall, withCache } from '../api/call.ts';
import { type JournalQuery, readJournal } from './read-journal.ts';

const HOUR = 3_600;
const DAY = 24 * HOUR;
const BOOT = 'kernel: Linux version 6.8.12';

/** `count` lines at even distances, the oldest `from` seconds ago. */
function stream(count: number, from: number, to: number, line = 'app[7]: line', priority = 6): JournalRow[] {
  return Array.from({ length: count }, (_, at) => [from - ((from - to) * at) / count, `${line} ${at}`, priority]);
}

const RELEASES: [string, DemoOptions][] = [
  ['text', { release: '8.4' }],
  ['structured entries', { release: '9.2.11' }],
];

describe.each(RELEASES)('%s', (_name, options) => {
  const hasFilters = options.release === '9.2.11';
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness({ ...options, role: 'logs', frozenClock: true });
  });
  afterAll(() => h.close());

  const now = () => h.demo.now() / 1000;
  async function read(rows: readonly JournalRow[], query: Partial<JournalQuery> = {}, keepsOrder = false) {
    giveJournal(h.demo.world, 'pve1', rows, { keepsOrder });
    const entries: JournalEntry[] = [];
    const whole = { node: 'pve1', since: now() - DAY, maxLines: 100_000, ...query };
    const reach = await readJournal(createCall(h.session), whole, (page) => entries.push(...page));
    return { ...reach, entries, texts: () => entries.map(({ message }) => message.text) };
  }
  const textOf = ([, line]: JournalRow) => line.slice(line.indexOf(': ') + 2);

  test('pages give each line of the period once, newest first, at its UTC time', async () => {
    const rows = stream(4_800, 2 * DAY, 0);
    const { entries, texts, stop, reached, lines } = await read(rows, { until: now() - HOUR, neededSince: now() - DAY });
    const wanted = rows.filter(([ago]) => ago <= DAY && ago > HOUR).reverse();
    expect(texts()).toEqual(wanted.map(textOf));
    expect(entries.map(({ time }) => now() - time)).toEqual(wanted.map(([ago]) => ago));
    expect({ stop, reached, lines }).toEqual({ stop: 'period', reached: now() - DAY, lines: wanted.length });
    expect(entries[0]).toMatchObject({ program: 'app', pid: 7, priority: hasFilters ? 6 : undefined });
  });

  test('says how far it got when the lines or the time run out, or the journal begins', async () => {
    const rows = stream(3_000, 3_000, 0);
    expect(await read(rows, { maxLines: 2_100 })).toMatchObject({ stop: 'lines', lines: 2_100, reached: now() - 2_100 });
    expect(await read(rows, { maxMs: 0 })).toMatchObject({ stop: 'time', lines: 2_000, reached: now() - 2_000 });
    expect(await read(rows)).toMatchObject({ stop: 'journal-start', lines: 3_000, reached: now() - 3_000 });
  });

  test("stops within a page shortly before the call's time is up, and says how far it got", async () => {
    giveJournal(h.demo.world, 'pve1', stream(1_000, 1_000, 0));
    const call = createCall({ ...h.session, clock: { ...systemClock, now: h.demo.now } });
    let taken = 0;
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const reach = await readJournal(call, { node: 'pve1', since: now() - 900, maxLines: 9_000 }, (entries) => {
      taken += entries.length;
      vi.advanceTimersByTime(call.remaining() * 0.46);
    }).finally(() => vi.useRealTimers());
    await setImmediate();
    expect(reach).toMatchObject({ stop: 'time', lines: 400, reached: now() - 400 });
    expect(taken).toBe(400);
  });

  test('a period that lies before the journal is not reported as read', async () => {
    const until = now() - HOUR;
    expect(await read(stream(5, 100, 0), { until })).toMatchObject({ stop: 'journal-start', lines: 0, reached: until });
  });

  test("a caller's own error is not taken for the node's failure", async () => {
    giveJournal(h.demo.world, 'pve1', stream(5, 100, 0));
    const reading = readJournal(createCall(h.session), { node: 'pve1', since: 0, maxLines: 9 }, () => {
      throw new TypeError('a bug');
    });
    await expect(reading).rejects.toThrow(TypeError);
  });

  test('a caller that has enough gets no more, and no more is asked for', async () => {
    giveJournal(h.demo.world, 'pve1', stream(3_000, 3_000, 0));
    const before = h.demo.requests.length;
    const reach = await readJournal(createCall(h.session), { node: 'pve1', since: 0, maxLines: 9_000 }, () => 'enough');
    expect(reach).toMatchObject({ stop: 'enough', lines: 200, reached: now() - 200 });
    expect(h.demo.requests.slice(before).filter(({ path }) => path.endsWith('/journal'))).toHaveLength(1);
  });

  test('counts boots, also one between two pages, but not one after the period', async () => {
    const rows: JournalRow[] = [
      [9_000, 'a[1]: first'],
      [8_000, BOOT],
      [7_000, 'a[1]: second'],
      [6_000, BOOT],
    ];
    const { entries } = await read([...rows, ...stream(1_999, 5_000, 0)]);
    expect(entries.slice(-4).map(({ boot }) => boot)).toEqual([0, 1, 1, 2]);
    expect((await read(rows, { until: now() - 6_500 })).entries.map(({ boot }) => boot)).toEqual([0, 0, 1]);
  });

  test('a message forges neither a reboot, a line nor the kernel', async () => {
    const forged = 'x\n-- Reboot --\nNov 30 07:00:00 pve1 kernel: I/O error';
    const rows: JournalRow[] = [
      [40, 'kernel: real'],
      [30, `a[5]: ${forged}`],
      [20, 'kernel[123]: fake'],
      [10, 'a[5]: -- Reboot --'],
    ];
    const { entries, texts } = await read(rows);
    expect(texts()).toEqual(['-- Reboot --', 'fake', forged, 'real']);
    expect(entries.map(({ boot }) => boot)).toEqual([0, 0, 0, 0]);
    expect(entries.map(isFromKernel)).toEqual([false, false, false, true]);
    expect((await read(rows, { onlyKernel: true })).texts()).toEqual(['real']);
    expect(h.demo.requests.at(-1)?.query['kernel']).toBe(hasFilters ? '1' : undefined);
  });

  test('keeps the lines that were logged while the clock was wrong', async () => {
    const rows: JournalRow[] = [
      [2 * DAY, 'a[1]: old'],
      [500, 'a[1]: before'],
      [3 * DAY, 'a[1]: wrong'],
      [100, 'a[1]: after'],
    ];
    const { entries } = await read(rows, {}, true);
    expect(entries.map(({ time }) => now() - time)).toEqual([100, 3 * DAY, 500]);
  });

  describe('a node that booted with its clock years behind', () => {
    const LONG_AGO = 2_000 * DAY;
    const crash: JournalRow = [5_000, 'kernel: last words'];
    const wrong: JournalRow[] = [[LONG_AGO, BOOT], ...stream(700, LONG_AGO, LONG_AGO - 30)];
    const rows: JournalRow[] = [[DAY + 60, 'a[1]: old'], [DAY - 60, 'a[1]: first'], crash, ...wrong, ...stream(1_900, 3_800, 0)];

    test('is read past a page that ends among those lines', async () => {
      const { entries, stop } = await read(rows, {}, true);
      expect({ stop, lines: entries.length }).toEqual({ stop: 'period', lines: rows.length - 1 });
      expect(entries.at(-2)).toMatchObject({ time: now() - 5_000, boot: 1 });
      expect(entries[1_899]?.time).toBe(now() - 3_800);
    });

    test('is read back only to the step of the clock if the budget ends there', async () => {
      expect(await read(rows, { maxLines: 2_100 }, true)).toMatchObject({ stop: 'lines', lines: 1_900, reached: now() - 3_800 });
    });
  });

  test('a pause at the start of the period leaves the read whole', async () => {
    const before = stream(3_000, 3 * DAY, 2 * DAY);
    const whole = { stop: 'period', reached: now() - DAY };
    expect(await read([...before, [HOUR, BOOT]], { maxLines: 2_000 })).toMatchObject({ ...whole, lines: 1 });
    expect(await read([...before, [HOUR, 'a[1]: awake']])).toMatchObject({ ...whole, lines: 1 });
  });

  describe('a flood', () => {
    const budget = { maxLines: 6_000, skipsFloods: true };
    const flood = stream(12_000, 2 * HOUR, 0, 'kernel: noise', 4);
    const before: JournalRow[] = [...stream(300, 2 * DAY, 2 * HOUR), [2 * HOUR + 1, 'kernel: cause', 6]];
    const inside: JournalRow = [HOUR, 'kernel: disk failed', 3];

    test('is skipped and counted, to read what came before it', async () => {
      const rows = [...before, ...flood, inside];
      const sent = h.demo.requests.length;
      const { texts, stop, skipped, lines } = await read(rows, budget);
      const asked = h.demo.requests.slice(sent).filter(({ query }) => query['priority'] === undefined);
      expect(stop).toBe('period');
      expect(skipped).toMatchObject([{ priority: hasFilters ? 3 : undefined }]);
      expect(lines + (skipped[0]?.lines ?? 0)).toBe(rows.filter(([ago]) => ago <= DAY).length);
      expect(asked.reduce((sum, { query }) => sum + Number(query['lastentries'] ?? 0), 0)).toBeLessThanOrEqual(budget.maxLines);
      const seen = texts();
      expect(seen).toEqual(expect.arrayContaining(['cause', 'noise 0']));
      expect(seen.includes('disk failed')).toBe(hasFilters);
    });

    test.runIf(hasFilters)('claims its severe lines as read only if all of them were', async () => {
      const severe = stream(1_500, 1.6 * HOUR, 1.5 * HOUR, 'kernel: disk failed', 3);
      expect((await read([...before, ...flood, ...severe], budget)).skipped).toMatchObject([{ priority: undefined }]);
    });

    test.runIf(hasFilters)("doesn't hide the kernel's lines if a program's errors make it", async () => {
      const errors = stream(12_000, 2 * HOUR, 0, 'iscsid[4]: noise', 3);
      const { texts, skipped } = await read([...before, ...errors, inside, [HOUR - 9, 'kernel: worse', 1]], budget);
      expect(texts().filter((text) => text === 'disk failed' || text === 'worse')).toEqual(['worse', 'disk failed']);
      expect(skipped).toMatchObject([{ priority: 2, hasKernel: true }]);
    });

    test.runIf(hasFilters)('is sifted within the budget', async () => {
      const older = stream(1_500, DAY, 3 * HOUR, 'kernel: older', 1);
      giveJournal(h.demo.world, 'pve1', [...older, ...stream(12_000, 2 * HOUR, 0, 'iscsid[4]: noise', 3)]);
      const call = createCall(h.session);
      let asked = 0;
      const get: typeof call.get = (path, params, query) => {
        const { lastentries = 0 }: Query = query ?? {};
        asked += Number(lastentries);
        return call.get(path, params, query);
      };
      const reach = await readJournal({ ...call, get }, { node: 'pve1', since: now() - DAY, ...budget }, () => undefined);
      expect(reach.skipped).toMatchObject([{ priority: 2, hasKernel: true }]);
      expect(asked).toBeLessThanOrEqual(budget.maxLines);
    });

    test('is skipped if the time runs short', async () => {
      giveJournal(h.demo.world, 'pve1', [...before, ...stream(13_000, 2 * HOUR, 0)]);
      const call = createCall(h.session);
      let clock = call.now();
      const get: typeof call.get = async (path, params, query) => {
        const { lastentries }: Query = query ?? {};
        if (lastentries === 2_000) clock += 900;
        return call.get(path, params, query);
      };
      const query = { node: 'pve1', since: now() - DAY, maxLines: 100_000, maxMs: 1_000, skipsFloods: true };
      const reach = await readJournal({ ...call, now: () => clock, get }, query, () => undefined);
      expect(reach).toMatchObject({ stop: 'period', skipped: [{}] });
    });

    test('is never skipped across a boot', async () => {
      const { entries } = await read([...flood, [1.5 * HOUR + 0.1, BOOT]], budget);
      const boot = entries.findIndex(({ message }) => message.includes('linux version'));
      expect(entries.slice(boot, boot + 2).map((entry) => entry.boot)).toEqual([0, 1]);
    });

    test('is not skipped for the sake of what is only good to have', async () => {
      const query = { ...budget, neededSince: now() - 3_300 };
      expect(await read([...before, ...flood], query)).toMatchObject({ skipped: [], stop: 'lines', lines: 6_000 });
    });

    test('is read in full if it fits', async () => {
      expect(await read(flood.slice(-5_000), { ...budget, since: now() - 3_000 })).toMatchObject({ skipped: [], lines: 5_000 });
    });
  });

  test('an empty journal is no failure, but a reader that fails is', async () => {
    expect(await read([])).toMatchObject({ lines: 0, stop: 'journal-start' });
    for (const body of ['', '{"data":["s=1;i=2"\n,"Nov 30', '{"data":[{"t":1,"msg":"a"}']) {
      h.demo.faults.add({ kind: 'changed', match: /journal/, times: 1, change: () => ({ body }) });
      await expect(read(stream(5, 100, 0))).rejects.toMatchObject({ kind: 'upstream' });
    }
  });

  test.each(['', '{"data":['])('a later page with the body "%s" leaves what was read, and says so', async (body) => {
    let pages = 0;
    h.demo.faults.add({ kind: 'changed', match: /journal/, times: 2, change: () => (++pages === 2 ? { body } : {}) });
    const { stop, lines, reached, gaps } = await read(stream(3_000, 3_000, 0), { neededSince: now() - DAY });
    expect({ stop, lines, reached }).toEqual({ stop: 'failure', lines: 2_000, reached: now() - 2_000 });
    expect(gaps.problems).toMatchObject([{ kind: 'upstream', where: { node: 'pve1' } }]);
  });

  test('a page that is too large is asked for again in smaller parts', async () => {
    const call = createCall(h.session);
    giveJournal(h.demo.world, 'pve1', stream(300, 3_000, 0));
    const get: typeof call.get = async (path, params, query) => {
      const { lastentries }: Query = query ?? {};
      if (Number(lastentries) > 200) throw tooLarge('is too large');
      return call.get(path, params, query);
    };
    const reach = await readJournal({ ...call, get }, { node: 'pve1', since: 0, maxLines: 9_000 }, () => undefined);
    expect(reach).toMatchObject({ stop: 'journal-start', lines: 300 });
  });

  test('no page is cached, even by a call that remembers', async () => {
    await read(stream(500, 3_000, 0));
    const size = h.session.cacheSize();
    await readJournal(
      withCache(createCall(h.session), { ms: 60_000, oldResponses: 'all' }),
      { node: 'pve1', since: 0, maxLines: 500 },
      () => undefined,
    );
    expect(h.session.cacheSize() - size).toBeLessThan(5_000);
  });

  test("goes by the node's own version", async () => {
    h.session.clearCache();
    const body = JSON.stringify({ data: { version: '9.2.3' } });
    h.demo.faults.add({ kind: 'changed', match: '/nodes/pve1/version', times: 1, change: () => ({ body }) });
    expect((await read(stream(5, 100, 0))).lines).toBe(5);
    expect(h.demo.requests.at(-1)?.query['structured']).toBeUndefined();
  });
});
