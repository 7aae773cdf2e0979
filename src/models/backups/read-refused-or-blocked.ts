/**
 * Finds the *places* (shared storages, or one node's local one) that may well work, but gave no full list of their backups:
 *
 *     what happened                        it is marked       `listed`: the guests whose backups it did list
 *     the storage refused the token        `state: 'logs'`    those on which the token has the backup privileges
 *     a hanging request blocks its node    `isBlocked`        those that it answered for before the node was blocked
 */

import type { Call } from '../../pve/api/call.ts';
import { nodesWaitingFor } from '../../pve/storage/ask-storage.ts';
import { listedGuests } from '../../pve/storage/read-backups.ts';
import type { GuestId } from './copy.ts';
import type { LocationReading, ServerBackups } from './read-coverage.ts';

export interface MarkedPlace extends LocationReading {
  readonly isBlocked?: boolean;
}

/** @param perGuest the result of asking the storages that this token can list only one guest at a time (`state: 'guests'`) */
export async function markRefusedOrBlocked(
  call: Call,
  place: LocationReading,
  perGuest: ServerBackups,
  guests: readonly GuestId[],
): Promise<MarkedPlace> {
  const isRefused = place.state === 'logs' || perGuest.refused.has(place.storage);
  if (isRefused) return { ...place, state: 'logs', listed: place.listed ?? (await listedGuests(call, place.storage, guests)) };
  if (isMerelyBlocked(call, place, perGuest)) return { ...place, isBlocked: true, listed: answeredGuests(place, perGuest) };
  return place;
}

/** Whether the place failed only because its node is blocked. False if its own request hangs, because it may be the cause. */
function isMerelyBlocked(call: Call, place: LocationReading, perGuest: ServerBackups): boolean {
  const problems = place.problems ?? perGuest.gaps.problems.filter(({ where }) => where.storage === place.storage);
  const isNodeBlocked = problems.length > 0 && problems.every((problem) => problem.isNodeBlocked);
  return isNodeBlocked && nodesWaitingFor(call, place.storage).length === 0;
}

/** Returns the VMIDs that a place was asked about one at a time, and answered for. */
function answeredGuests({ storage, state }: LocationReading, { asked, failed }: ServerBackups): ReadonlySet<number> {
  const askedHere = state === 'guests' ? [...asked] : [];
  return new Set(askedHere.filter((vmid) => !failed.get(vmid)?.includes(storage)));
}
