/**
 * Reads the backup servers' snapshots for one page of the answer on backup coverage. If they are too many, or time runs out,
 * the answer is split into parts, each for some of the guests, and a later page goes on with the next part.
 */

import { compareSortKeys } from '../../../answer/sort-key.ts';
import type { Paged, SortKey } from '../../../answer/spec.ts';
import { type Reading, withGaps } from '../../../api/reading.ts';
import type { Call } from '../../../pve/api/call.ts';
import type { Guest } from '../../../pve/inventory/inventory.ts';
import type { PageRequest } from '../../../toolkit/define-tool.ts';
import { type ClusterBackups, withSnapshots } from '../read-coverage.ts';
import { groupsOf } from './listing.ts';
import { firstWithinBudget, fitsBudget } from './read-guest-snapshots.ts';

/** Begins the sort keys of an answer that is in parts, so that its later pages keep their order. */
const PART_KEY_PREFIX = 'part';

/** The guests whose snapshots a page has read, if those aren't all. */
export interface SnapshotPart {
  readonly guests: readonly Guest[];
  /** The sort key of every guest, by vmid. */
  readonly keys: ReadonlyMap<number, SortKey>;
  /** Where the next page goes on, unless this is the last part. */
  readonly unfinished: Paged<object>['unfinished'];
}

/**
 * Returns the cluster's backups with their snapshots (`everywhere`), and `part` if these cover only some of the guests.
 *
 * @param getSortKeys orders the guests without using their snapshots, so that every page finds the same order; undefined if
 * the answer is paged in another way
 */
export async function readPageSnapshots(
  call: Call,
  clusterBackups: ClusterBackups,
  guests: readonly Guest[],
  { after: cursor, fields }: PageRequest,
  getSortKeys: (() => ReadonlyMap<number, SortKey>) | undefined,
): Promise<Reading<{ readonly everywhere: ClusterBackups; readonly part: SnapshotPart | undefined }>> {
  const { listing } = clusterBackups;
  // A request for the field `today` is for an overview of all guests, which has no later pages.
  const isUnpaged = fields?.includes('today') === true;
  if (listing === undefined || getSortKeys === undefined || isUnpaged) {
    const selectAllGroups = () => true;
    const { data, ...gaps } = await withSnapshots(call, clusterBackups, guests, isUnpaged ? selectAllGroups : undefined);
    return withGaps({ everywhere: data, part: undefined }, gaps);
  }

  const keys = new Map([...getSortKeys()].map(([vmid, key]): [number, SortKey] => [vmid, [PART_KEY_PREFIX, ...key]]));
  const keyOf = (guest: Guest | undefined): SortKey => keys.get(guest?.vmid ?? 0) ?? [];
  const isContinued = cursor?.[0] === PART_KEY_PREFIX;
  const remainingGuests = guests
    .filter((guest) => !isContinued || compareSortKeys(keyOf(guest), cursor) > 0)
    .sort((a, b) => compareSortKeys(keyOf(a), keyOf(b)));
  const plannedGuests = fitsBudget(listing, guests) ? remainingGuests : firstWithinBudget(listing, remainingGuests);
  const { data: everywhere, ...gaps } = await withSnapshots(call, clusterBackups, plannedGuests);

  // If time ran out, end this part before the first unread guest. That doesn't help after an error, and is impossible if
  // earlier pages weren't parts, because they had another order.
  const canContinue = gaps.problems.length === 0 && (cursor === undefined || isContinued);
  const isUnread = (guest: Guest): boolean => groupsOf(listing, guest).some((group) => !everywhere.listing?.snapshots.has(group));
  const firstUnreadIndex = canContinue ? plannedGuests.findIndex(isUnread) : -1;
  const hasTimeRunOut = firstUnreadIndex >= 0;
  const readGuests = hasTimeRunOut ? plannedGuests.slice(0, Math.max(1, firstUnreadIndex)) : plannedGuests;
  if (readGuests.length === guests.length) return withGaps({ everywhere, part: undefined }, gaps);
  const why = hasTimeRunOut ? 'time ran out while reading snapshots' : 'there are too many snapshots for one answer';
  const unfinished = readGuests.length < remainingGuests.length ? { after: keyOf(readGuests.at(-1)), why } : undefined;
  return withGaps({ everywhere, part: { guests: readGuests, keys, unfinished } }, gaps);
}
