/** Reads the snapshots of guests' groups. A server opens a file for each, so one answer reads only so many. */

import { withTimeout } from '../../../api/call.ts';
import { capGaps, type Reading, withGaps } from '../../../api/reading.ts';
import { backupServersOf, onServer } from '../../../pbs/api/call.ts';
import { countOf, readSnapshotsOf, SNAPSHOT_BUDGET } from '../../../pbs/snapshots/read-snapshots.ts';
import type { Call } from '../../../pve/api/call.ts';
import type { ServerGroup } from '../../backup-server/read-survey.ts';
import type { GuestId } from '../copy.ts';
import { groupsOf, listingWith, type ServerListing } from './listing.ts';

/** The budget if not all snapshots can be read anyway. It covers more guests than fit on a page. */
const PART_BUDGET = SNAPSHOT_BUDGET / 4;

/** The part of a call's remaining time that the snapshots can use. */
const SHARE = 2 / 3;

/** Whether one answer can read the snapshots of all these guests. */
export function fitsBudget(listing: ServerListing, guests: readonly GuestId[]): boolean {
  return countOf(guests.flatMap((guest) => groupsOf(listing, guest))) <= SNAPSHOT_BUDGET;
}

/** The first guests whose snapshots fit in the budget for a part of them, and at least one. */
export function firstWithinBudget<G extends GuestId>(listing: ServerListing, guests: readonly G[]): readonly G[] {
  let left = PART_BUDGET;
  const over = guests.findIndex((guest) => {
    left -= countOf(groupsOf(listing, guest));
    return left < 0;
  });
  return over < 0 ? guests : guests.slice(0, Math.max(1, over));
}

/**
 * Adds the snapshots of all the guests to the listing or, if those are too many, of the first ones.
 *
 * @param opens chooses the groups instead, for a caller with a budget of its own
 */
export async function readGuestSnapshots(
  call: Call,
  listing: ServerListing,
  all: readonly GuestId[],
  opens?: (group: ServerGroup) => boolean,
): Promise<Reading<ServerListing>> {
  const guests = opens !== undefined || fitsBudget(listing, all) ? all : firstWithinBudget(listing, all);
  const wanted = new Set(guests.flatMap((guest) => groupsOf(listing, guest)).filter(opens ?? (() => true)));
  // A slow server keeps what it has delivered by then, and leaves time for the reads that follow.
  const ms = call.remaining() * SHARE;
  const readings = await Promise.all(
    backupServersOf(call).map((server) => {
      const isHere = (group: ServerGroup): boolean => group.server === server.session.name;
      return onServer(withTimeout(server, ms), (on) =>
        readSnapshotsOf(on, [...wanted].filter(isHere), listing.known.groups.filter(isHere)),
      );
    }),
  );
  const snapshots = new Map(readings.flatMap(({ data = [] }) => [...data]));
  const opened = all.filter((guest) => {
    const filled = groupsOf(listing, guest).filter(({ count }) => count > 0);
    return filled.length === 0 || filled.some((group) => wanted.has(group));
  });
  const why = `verification was read for only ${opened.length} of ${all.length} guests`;
  return withGaps(
    listingWith(listing, snapshots),
    ...readings,
    capGaps(opened.length < all.length, "the other guests' snapshots", why),
  );
}
