/** Reads something for each guest of a list, in the list's order, for as long as the call has time. */

import { counted } from '../../answer/units.ts';
import { isOutOfTime } from '../../api/call.ts';
import { lateError } from '../../api/errors.ts';
import { type Gaps, mergeGaps, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { readByGuest } from '../../pve/inventory/guest-by-guest.ts';
import { type Guest, type Inventory, isOnline } from '../../pve/inventory/inventory.ts';

/** The most guests that one call reads, which is more than a page has room for. */
export const MAX_GUESTS = 1_000;
/**
 * The most guests that one call reads if it queries the running guests themselves. A page with addresses has room for fewer
 * rows, and guests shouldn't be queried for rows that aren't shown.
 */
export const MAX_LIVE_QUERIED_GUESTS = 300;
/** Number of guests to read at once. It is large, so that guests that wait for a silent agent leave room for the others. */
const GUESTS_AT_ONCE = 250;

export interface ListScan<T> {
  /** The guests up to where the scan stopped, including those that couldn't be read. */
  readonly reached: readonly Guest[];
  readonly data: ReadonlyMap<number, T | undefined>;
  readonly gaps: Gaps;
  /** Set if the scan stopped before the end of the list. */
  readonly stopReason: string | undefined;
}

/** Returns a call that reports no progress, for the reads within a scan: the scan counts its own progress, in guests. */
export function withoutProgress(call: Call): Call {
  return { ...call, progress: () => undefined };
}

/** Calls `read` for up to `maxGuests` guests. Guests on offline nodes are skipped; the caller reports those nodes. */
export async function scanGuests<T>(
  call: Call,
  { nodes }: Inventory,
  guests: readonly Guest[],
  maxGuests: number,
  read: (guest: Guest) => Promise<Reading<T>>,
): Promise<ListScan<T>> {
  async function readOne(guest: Guest): Promise<Reading<T | undefined>> {
    if (!isOnline(nodes, guest.node)) return withGaps(undefined);
    const reading = await read(guest);
    // A guest whose requests were cut short by the deadline belongs on the next page.
    if (reading.problems.length > 0 && isOutOfTime(call)) throw lateError(`Guest ${guest.vmid}`, 'details');
    return reading;
  }
  const callWithProgress: Call = { ...call, progress: (done) => call.progress(done, guests.length) };
  const { results, gaps, stoppedAfter } = await readByGuest(callWithProgress, guests, readOne, {
    maxGuests,
    atOnce: GUESTS_AT_ONCE,
    keepsOrder: true,
  });
  const reachedCount = stoppedAfter === undefined ? guests.length : guests.findIndex(({ vmid }) => vmid === stoppedAfter) + 1;
  return {
    reached: guests.slice(0, reachedCount),
    data: new Map(results.map(({ guest, data }) => [guest.vmid, data.data])),
    gaps: mergeGaps(gaps, ...results.map(({ data }) => data)),
    stopReason: whyStopped(reachedCount, guests.length, maxGuests),
  };
}

export function readCount({ data }: ListScan<unknown>): number {
  return [...data.values()].filter((guestData) => guestData !== undefined).length;
}

export function whyStopped(reachedCount: number, total: number, maxGuests: number): string | undefined {
  if (reachedCount === total) return undefined;
  return `${reachedCount} of ${counted(total, 'guest')} read${reachedCount < maxGuests ? ' before time ran out' : ', the most for one call'}`;
}
