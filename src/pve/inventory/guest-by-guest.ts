/**
 * Scans for tools that make per-guest requests. An answer without a cursor takes what `readEachGuest` reaches in time.
 *
 * With a cursor, each page reads guests in vmid order until time runs out (`readByGuest`). A tool can go through the guests in
 * several passes, called stages. The cursor, `[stage, vmid]`, records the last guest read, so that the next page can resume there.
 */

import { compareSortKeys } from '../../answer/sort-key.ts';
import type { Paged, SortKey } from '../../answer/spec.ts';
import { counted, shortList } from '../../answer/units.ts';
import { collectOutcomes, type ItemOutcome } from '../../api/fan-out.ts';
import { problemGaps, unreadGaps } from '../../api/make-gaps.ts';
import { type Gaps, mergeGaps } from '../../api/reading.ts';
import { unique } from '../../util/collections/unique.ts';
import { phrase, variable } from '../../util/words/phrase.ts';
import type { Call } from '../api/call.ts';
import { readInWindow } from './guest-window.ts';

const GUESTS_AT_ONCE = 64;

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

interface ScanOptions {
  /** Maximum number of guests per page. */
  readonly maxGuests?: number;
  /** How many guests are read at once; use fewer if each needs several requests. */
  readonly atOnce?: number;
  /** Reads the guests in the order given, instead of by vmid. */
  readonly keepsOrder?: boolean;
}

/**
 * Calls `read` for each guest of a page, which ends before the first guest that wasn't read in time. Every page advances by at
 * least one guest, however slow its node is, so that paging always terminates.
 */
export async function readByGuest<G extends Guest, T>(
  call: Call,
  guests: readonly G[],
  read: (guest: G) => Promise<T>,
  { maxGuests = guests.length, atOnce = GUESTS_AT_ONCE, keepsOrder = false }: ScanOptions = {},
): Promise<GuestScan<G, T>> {
  const wanted = (keepsOrder ? guests : inVmidOrder(guests)).slice(0, maxGuests);
  const outcomes = await readInWindow(call, wanted, read, atOnce);
  const [first] = outcomes;
  if (first?.state === 'late') return { results: [], gaps: skippedGuestGaps(first.item), stoppedAfter: first.item.vmid };
  // The outcomes of later guests are dropped. They don't count as missing, because the next page reads them.
  const firstLate = outcomes.findIndex(({ state }) => state === 'late');
  const onPage = firstLate < 0 ? outcomes : outcomes.slice(0, firstLate);
  return { ...resultsOf(onPage), stoppedAfter: onPage.length < guests.length ? onPage.at(-1)?.item.vmid : undefined };
}

/** What a scan without pages has read. */
export interface WholeScan<G, T> extends Omit<GuestScan<G, T>, 'stoppedAfter'> {
  /** The number of guests that time didn't reach. `gaps` reports them too. */
  readonly lateCount: number;
}

/**
 * Calls `read` for each guest, for an answer without pages. It keeps all that was read in time, so a slow node costs only its own
 * guests.
 *
 * Limit: no cursor leads to the guests that time didn't reach, so the answer names a filter instead. If its rows take several
 * pages, each scans again, and leaves out a newly reached row that belongs on an earlier page.
 *
 * @param otherFilters the arguments besides `node=` that select fewer guests, such as `pool= or tag=`
 */
export async function readEachGuest<G extends Guest, T>(
  call: Call,
  guests: readonly G[],
  read: (guest: G) => Promise<T>,
  otherFilters?: string,
): Promise<WholeScan<G, T>> {
  const outcomes = await readInWindow(call, inVmidOrder(guests), read, GUESTS_AT_ONCE);
  const { results, gaps } = resultsOf(outcomes);
  const late = outcomes.filter(({ state }) => state === 'late').map(({ item }) => item);
  return { results, gaps: mergeGaps(gaps, lateGuestGaps(late, guests, otherFilters)), lateCount: late.length };
}

/** Says how many guests weren't read in time, and which narrower call reads them. */
function lateGuestGaps(late: readonly Guest[], all: readonly Guest[], otherFilters: string | undefined): Gaps {
  const nodesOf = (guests: readonly Guest[]): readonly string[] => unique(guests.map(({ node }) => node));
  const filters = nodesOf(all).length > 1 ? `node= (they are on ${shortList(nodesOf(late))})` : otherFilters;
  const advice = filters === undefined ? '' : `: narrow the call with ${filters}`;
  return unreadGaps(late.length > 0, `time ran out for ${late.length} of ${counted(all.length, 'guest')}${advice}`);
}

/** Returns the results of the guests that were read, and the problems of those that failed. */
function resultsOf<G extends Guest, T>(outcomes: readonly ItemOutcome<G, T>[]): Omit<GuestScan<G, T>, 'stoppedAfter'> {
  const { results, gaps } = collectOutcomes(outcomes, ({ node, vmid }) => ({ node, vmid }));
  return { results: results.map(({ item, data }) => ({ guest: item, data })), gaps: problemGaps(gaps.problems) };
}

function inVmidOrder<G extends Guest>(guests: readonly G[]): readonly G[] {
  return guests.toSorted((a, b) => a.vmid - b.vmid);
}

/** If even the first guest of a page takes too long, it is reported and skipped; otherwise the cursor would never advance. */
function skippedGuestGaps({ node, vmid }: Guest): Gaps {
  const message = phrase`Guest ${variable('vmid', vmid)} was not read in time.`;
  return problemGaps([{ where: { node, vmid }, kind: 'timeout', message, about: ['details'] }]);
}
