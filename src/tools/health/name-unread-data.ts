/**
 * Names what a health check couldn't read, for sentences such as "Couldn't read disks on n2". Each piece of data that a check
 * lacked is a *gap*, and its `what` names that data.
 *
 *     gaps                                              names
 *     disks, on the node n2                             disks on n2
 *     a whole storage, and a part of the backups        storage pbs-offsite and some backups
 *     12 guests that weren't read                       details of 12 guests
 */

import { compareNatural } from '../../answer/sort-key.ts';
import { counted, inSentence } from '../../answer/units.ts';
import { affectsWholePlace, dataOn, namesOrCount, placeName } from '../../answer/unread-words.ts';
import type { CheckGap } from '../../health/engine/missing-data.ts';
import { INVENTORY, missingDataNames } from '../../health/run/data-names.ts';
import { unique } from '../../util/collections/unique.ts';

const MAX_NAMED = 2;

/** Names the nodes, guests and storages that weren't read at all, and then the kinds of data that are missing elsewhere. */
export function namePlacesAndData(gaps: readonly CheckGap[]): string {
  const places = nameUnreadPlaces(gaps);
  const isOfWholeNodeOrStorage = (gap: CheckGap): boolean => gap.cause === 'down' || unreadStorageOf(gap) !== undefined;
  const dataGaps = gaps.filter((gap) => !isOfWholeNodeOrStorage(gap));
  const concernsAllNodes = ({ nodes }: CheckGap): boolean => nodes === undefined;
  if (places.length > 0 || dataGaps.some(concernsAllNodes)) return joinNames([...places, ...nameMissingData(dataGaps)]);
  // Every gap is on particular nodes, so those are named too.
  const dataNames = dataGaps.flatMap(({ what }) => what ?? []);
  return dataOn(joinNames(dataNames), nameNodes(dataGaps));
}

function nameUnreadPlaces(gaps: readonly CheckGap[]): readonly string[] {
  const downNodeGaps = gaps.filter(({ cause }) => cause === 'down');
  const nodes = downNodeGaps.length === 0 ? [] : [nameNodes(downNodeGaps)];
  const guests = nameMissingData(gaps.filter(countsUnreadGuests));
  const storages = gaps.flatMap((gap) => placeName({ storage: unreadStorageOf(gap) }) ?? []);
  return [...nodes, ...guests, ...storages];
}

/** Returns the name of the storage, if the gap is that a whole storage couldn't be read. */
function unreadStorageOf({ storageProblem }: CheckGap): string | undefined {
  return storageProblem !== undefined && affectsWholePlace(storageProblem) ? storageProblem.where.storage : undefined;
}

/** Joins the first few names. If there is none, the inventory is meant: only its gaps have no name. */
function joinNames(names: readonly string[]): string {
  return inSentence(unique(names), 'and', MAX_NAMED) || INVENTORY;
}

export function countsUnreadGuests({ guests: unreadGuestCount }: CheckGap): boolean {
  return unreadGuestCount !== undefined;
}

function nameNodes(gaps: readonly CheckGap[]): string {
  return namesOrCount(unique(gaps.flatMap(({ nodes = [] }) => nodes)).toSorted(compareNatural), 'node');
}

/** Names the kinds of missing data. Gaps that count guests are merged into one: `details of 12 guests`. */
export function nameMissingData(gaps: readonly CheckGap[]): readonly string[] {
  const guestCount = gaps.reduce((largest, { guests: count = 0 }) => Math.max(largest, count), 0);
  const details = guestCount === 0 ? [] : [`details of ${counted(guestCount, 'guest')}`];
  return [...details, ...missingDataNames(gaps.filter((gap) => !countsUnreadGuests(gap)))];
}
