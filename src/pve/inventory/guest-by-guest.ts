/**
 * Paging for tools that make per-guest requests. Each page reads guests in vmid order until time runs out. A tool can go
 * through the guests in several passes, called stages. The cursor, `[stage, vmid]`, records the last guest read, so that the
 * next page can resume from there.
 */

import { compareSortKeys } from '../../answer/sort-key.ts';
import type { Paged, SortKey } from '../../answer/spec.ts';
import { fanOut } from '../../api/fan-out.ts';
import { unreadGaps } from '../../api/make-gaps.ts';
import { type Gaps, mergeGaps, NO_GAPS } from '../../api/reading.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import { phrase, variable } from '../../util/words/phrase.ts';
import type { Call } from '../api/call.ts';

interface Guest {
  readonly vmid: number;
  readonly node: string;
}

/** The per-guest results collected before time ran out. */
export interface GuestScan<G, T> {
  readonly results: readonly { readonly guest: G; readonly data: T }[];
  /** One problem for each guest that could not be read. */
  readonly gaps: Gaps;
  /** Set if unread guests remain: only guests up to and including this vmid were read. */
  readonly stoppedAfter: number | undefined;
}

/** Returns the guests still to be read in this stage of the scan, or undefined if the cursor is already past this stage. */
export function remainingGuests<G extends Guest>(
  guests: readonly G[],
  after: SortKey | undefined,
  stage: number | string,
): readonly G[] | undefined {
  // Without a cursor, start at the beginning of this stage.
  const [cursorStage = stage, lastReadVmid = 0] = after ?? [];
  const order = compareSortKeys([cursorStage], [stage]);
  if (order > 0) return undefined;
  return order < 0 ? guests : guests.filter((guest) => guest.vmid > Number(lastReadVmid));
}

/** Returns the position at which the next page resumes, or undefined if this stage of the scan has read all guests. */
export function resumePoint(stage: number | string, stoppedAfter: number | undefined, why: string): Paged<object>['unfinished'] {
  return stoppedAfter === undefined ? undefined : { after: [stage, stoppedAfter], why };
}

/** For tools without paging: reports which guests were not read and how to query them. */
export function unreadGuestGaps(stoppedAfter: number | undefined, guests: readonly Guest[]): Gaps {
  if (stoppedAfter === undefined) return NO_GAPS;
  const unreadCount = guests.filter((guest) => guest.vmid > stoppedAfter).length;
  const why = `${unreadCount} of ${guests.length} guests were not read (vmids above ${stoppedAfter}): use node= to read one node at a time`;
  return unreadGaps(unreadCount > 0, why);
}

interface ScanOptions {
  /** Maximum number of guests per page. */
  readonly maxGuests?: number;
  /** Number of guests to read between deadline checks; use fewer if each needs several requests. */
  readonly chunk?: number;
  /** Reads the guests in the order given, instead of by vmid. */
  readonly keepsOrder?: boolean;
}

/**
 * Calls `read` for each guest. Every page advances by at least one guest, however slow its node is, so that paging always
 * terminates.
 */
export async function readByGuest<G extends Guest, T>(
  call: Call,
  guests: readonly G[],
  read: (guest: G) => Promise<T>,
  { maxGuests = guests.length, chunk: batchSize = 64, keepsOrder = false }: ScanOptions = {},
): Promise<GuestScan<G, T>> {
  const wanted = (keepsOrder ? guests : guests.toSorted((a, b) => a.vmid - b.vmid)).slice(0, maxGuests);
  const results: { guest: G; data: T }[] = [];
  const gaps: Gaps[] = [];
  let stoppedAfter = wanted.length < guests.length ? wanted.at(-1)?.vmid : undefined;
  for (let from = 0; from < wanted.length; from += batchSize) {
    const previousGuest = wanted[from - 1];
    if (previousGuest !== undefined && call.remaining() < LIMIT_MS.batch) {
      stoppedAfter = previousGuest.vmid;
      break;
    }
    const batch = wanted.slice(from, from + batchSize);
    const batchCall: Call = { ...call, progress: (done) => call.progress(from + done, wanted.length) };
    const outcome = await fanOut(batchCall, batch, ({ node, vmid }) => ({ node, vmid }), read);
    const [firstUnread] = outcome.left;
    const isOutOfTime = firstUnread !== undefined;
    // The page ends before the first unread guest. But it must advance, so its very first guest is skipped instead.
    const skipsFirstGuest = isOutOfTime && firstUnread === wanted[0];
    const readInTime = isOutOfTime ? batch.slice(0, batch.indexOf(firstUnread)) : batch;
    const guestsOnPage = skipsFirstGuest ? [firstUnread] : readInTime;
    const pagePart = keepOnly(guestsOnPage, outcome);
    results.push(...pagePart.results);
    gaps.push(pagePart.gaps);
    if (skipsFirstGuest) gaps.push(skippedGuestGaps(firstUnread));
    if (isOutOfTime) {
      stoppedAfter = (guestsOnPage.at(-1) ?? previousGuest)?.vmid;
      break;
    }
  }
  return { results, gaps: mergeGaps(NO_GAPS, ...gaps), stoppedAfter };
}

interface BatchOutcome<G, T> {
  readonly results: readonly { readonly item: G; readonly data: T }[];
  readonly gaps: Gaps;
}

/** Drops the results and problems of a batch's other guests. They don't count as missing, because the next page reads them. */
function keepOnly<G extends Guest, T>(guests: readonly G[], outcome: BatchOutcome<G, T>): Omit<GuestScan<G, T>, 'stoppedAfter'> {
  const vmids = new Set(guests.map(({ vmid }) => vmid));
  const problems = outcome.gaps.problems.filter(({ where }) => where.vmid === undefined || vmids.has(where.vmid));
  return {
    results: outcome.results.filter(({ item }) => vmids.has(item.vmid)).map(({ item, data }) => ({ guest: item, data })),
    gaps: { ...NO_GAPS, problems, coverage: problems.length === 0 ? 'complete' : 'partial' },
  };
}

/** If even the first guest of a page takes too long, it is reported and skipped; otherwise the cursor would never advance. */
function skippedGuestGaps({ node, vmid }: Guest): Gaps {
  const message = phrase`Guest ${variable('vmid', vmid)} was not read in time.`;
  return { ...NO_GAPS, problems: [{ where: { node, vmid }, kind: 'timeout', message, about: ['details'] }], coverage: 'partial' };
}
