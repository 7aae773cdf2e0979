import { createSimulatedClock } from 'fake-proxmox/simulated-clock.ts';
import { describe, expect, test, vi } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { summed } from '../../../test/support/summed.ts';
import type { SortKey } from '../../answer/spec.ts';
import { withTimeout } from '../../api/call.ts';
import { ApiError, cancelledError } from '../../api/errors.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import type { Call } from '../api/call.ts';
import { readByGuest, readEachGuest, remainingGuests, resumePoint } from './guest-by-guest.ts';

const guests = (count: number) => Array.from({ length: count }, (_, i) => ({ vmid: 100 + i, node: 'pve1' }));
const vmids = (of: readonly { readonly vmid: number }[] | undefined) => of?.map((g) => g.vmid);

test.each<[string, SortKey | undefined, number | string, number[] | undefined]>([
  ['the first page', undefined, 1, [100, 101, 102]],
  ['an earlier stage', [0, 'x', 101], 1, [100, 101, 102]],
  ['this stage', [1, 101], 1, [102]],
  ['a later stage', [2, 100], 1, undefined],
  ['a sorted list', [30, 1_700_000_000, 101], 'scan', [100, 101, 102]],
  ['a named stage', ['scan', 100], 'scan', [101, 102]],
])('guests left to read after a cursor in %s', (_, after, stage, left) => {
  expect(vmids(remainingGuests(guests(3), after, stage))).toEqual(left);
});

describe('reading guest by guest', () => {
  /** Stubs a call that runs out of time at `vmid`. That guest and all later ones are left unread. */
  const timingOutAt = (vmid: number): { call: Call; read: (guest: { vmid: number }) => Promise<number> } => {
    let left = 5_000;
    return {
      call: { ...stubCall(() => []), remaining: () => left },
      read: async (guest) => {
        if (guest.vmid < vmid) return guest.vmid;
        left = 0;
        throw new ApiError('timeout', 'no answer');
      },
    };
  };

  test('reads all guests, and a failure affects only its own guest', async () => {
    const scan = await readByGuest(
      stubCall(() => []),
      guests(150),
      async ({ vmid }) => {
        if (vmid === 120) throw new ApiError('forbidden', 'no');
        return vmid;
      },
    );
    expect(scan.results).toHaveLength(149);
    expect(scan.gaps.problems).toMatchObject([{ kind: 'forbidden', where: { vmid: 120, node: 'pve1' } }]);
    expect(scan.stoppedAfter).toBeUndefined();
    expect(resumePoint(1, scan.stoppedAfter, 'time')).toBeUndefined();
  });

  test.each([
    ['in the middle', 105, 104, []],
    ['at the first guest beyond the first window', 104, 103, []],
    ['at the very first guest, which is then skipped', 100, 100, [{ kind: 'timeout', where: { vmid: 100 } }]],
  ])('continues on the next page if time runs out %s', async (_, at, stoppedAfter, problems) => {
    const { call, read } = timingOutAt(at);
    const scan = await readByGuest(call, guests(20), read, { atOnce: 4 });
    expect(scan.stoppedAfter).toBe(stoppedAfter);
    expect(scan.results.map((r) => r.data)).toEqual(vmids(guests(at - 100)));
    expect(scan.gaps.problems).toMatchObject(problems);
    expect(resumePoint(1, scan.stoppedAfter, 'time')).toEqual({ after: [1, stoppedAfter], why: 'time' });
  });

  test('reads no more guests than a page allows', async () => {
    const read = async ({ vmid }: { vmid: number }) => vmid;
    expect(
      await readByGuest(
        stubCall(() => []),
        guests(5),
        read,
        { maxGuests: 3 },
      ),
    ).toMatchObject({ stoppedAfter: 102 });
    expect(
      (
        await readByGuest(
          stubCall(() => []),
          guests(3),
          read,
          { maxGuests: 3 },
        )
      ).stoppedAfter,
    ).toBeUndefined();
  });
});

test('no guest is lost if they come in another order', async () => {
  const { results } = await readByGuest(
    stubCall(() => []),
    guests(3).reverse(),
    async ({ vmid }) => vmid,
  );
  expect(results.map(({ data }) => data)).toEqual([100, 101, 102]);
});

describe('slow guests', () => {
  type Guest = ReturnType<typeof guests>[number];
  const onNodes = (count: number, nodeCount: number) =>
    guests(count).map(({ vmid }, index) => ({ vmid, node: `pve${1 + (index % nodeCount)}` }));

  /** A call on simulated time, and a read that takes `msFor` each guest and records when it began. */
  function timed(msFor: (guest: Guest) => number) {
    const clock = createSimulatedClock(0);
    const startedAt = new Map<number, number>();
    async function read(guest: Guest): Promise<number> {
      startedAt.set(guest.vmid, clock.now());
      await clock.sleep(msFor(guest));
      return guest.vmid;
    }
    return { clock, startedAt, read, call: stubCall(() => [], undefined, clock) };
  }

  test("don't hold up the guests after them", async () => {
    const { clock, call, read } = timed(({ vmid }) => (vmid % 17 === 0 ? 3_000 : 10));
    const scan = await readByGuest(call, onNodes(160, 4), read, { atOnce: 16 });
    expect(scan.results.map(({ data }) => data)).toEqual(vmids(guests(160)));
    expect(clock.now()).toBeLessThan(4_000);
  });

  test("on one node don't hold up the other nodes", async () => {
    const { call, read, startedAt } = timed(({ node }) => (node === 'pve1' ? 1_000 : 10));
    const all = onNodes(120, 3);
    await readByGuest(call, all, read, { atOnce: 16 });
    const late = all.filter(({ vmid, node }) => node !== 'pve1' && (startedAt.get(vmid) ?? Number.POSITIVE_INFINITY) >= 1_000);
    expect(late).toEqual([]);
  });

  test('fill the window and no more, in the order of the list', async () => {
    const { call, read, startedAt } = timed(() => 1_000);
    await readByGuest(call, onNodes(48, 8), read, { atOnce: 16 });
    expect([...startedAt].filter(([, at]) => at === 0).map(([vmid]) => vmid)).toEqual(vmids(guests(16)));
  });

  test('are still read in the last moments if the list is short', async () => {
    const { call, read } = timed(() => 10);
    const { results } = await readEachGuest(withTimeout(call, LIMIT_MS.anotherGuest - 1), guests(3), read);
    expect(results.map(({ data }) => data)).toEqual([100, 101, 102]);
  });

  test("leave a later guest's failure to the page that has that guest", async () => {
    const { call, read } = timed(({ vmid }) => (vmid === 102 ? 60_000 : 10));
    const readOrFail = (guest: Guest) =>
      guest.vmid % 2 === 1 ? Promise.reject(new ApiError('upstream', 'Broken.')) : read(guest);
    const page = await readByGuest(call, guests(4), readOrFail);
    expect([page.stoppedAfter, page.gaps.problems.map(({ where }) => where.vmid)]).toEqual([101, [101]]);
  });

  test('end the page before the first unread guest, and no read begins when time is nearly up', async () => {
    const { clock, call, read, startedAt } = timed(({ node }) => (node === 'pve1' ? 6_000 : 10));
    const lastStart = call.remaining() - LIMIT_MS.anotherGuest;
    const scan = await readByGuest(call, onNodes(60, 2), read, { atOnce: 16 });
    // pve1 has every second guest, and reads four at a time, three times.
    expect(scan.stoppedAfter).toBe(123);
    expect(scan.results.map(({ data }) => data)).toEqual(vmids(guests(24)));
    await clock.sleep(60_000);
    expect(Math.max(...startedAt.values())).toBeLessThanOrEqual(lastStart);
  });

  test('cost an answer without pages only the rest of their own node', async () => {
    const { call, read } = timed(({ node }) => (node === 'pve1' ? 10_000 : 10));
    const { results, lateCount, gaps } = await readEachGuest(call, onNodes(100, 2), read);
    expect(results.filter(({ guest }) => guest.node === 'pve2')).toHaveLength(50);
    expect(lateCount).toBe(34);
    expect(summed(gaps)).toMatchObject({ coverage: 'partial', why: [expect.stringMatching(/34 of 100 .* node=.* pve1\)/)] });
  });
});

test('a cancelled scan starts no further guests', async () => {
  const read = vi.fn(() => Promise.reject(cancelledError()));
  const scan = readByGuest(
    stubCall(() => []),
    guests(100),
    read,
    { atOnce: 16 },
  );
  await expect(scan).rejects.toMatchObject({ kind: 'cancelled' });
  expect(read).toHaveBeenCalledTimes(4);
});

test('a scan without pages reports each guest that failed', async () => {
  const read = () => Promise.reject(new ApiError('upstream', 'Broken.'));
  const { gaps, lateCount } = await readEachGuest(
    stubCall(() => []),
    guests(2),
    read,
  );
  expect([lateCount, gaps.problems.map(({ where }) => where.vmid)]).toEqual([0, [100, 101]]);
});
