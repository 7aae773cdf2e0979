/**
 * Keeps from report to report when each blind spot began, in `unreadSince`. A morning on which the whole node doesn't respond
 * doesn't restart that time:
 *
 *     Monday      the disks of pve1 can't be read   `pve1:disks` since Monday
 *     Tuesday     pve1 doesn't respond at all       `pve1:disks` is kept, although nothing was asked about the disks
 *     Wednesday   the disks still can't be read     `pve1:disks` since Monday
 */

import { type CurrentBlindSpot, WHOLE_NODE } from '../../../findings/health-run.ts';
import type { CurrentRun, SavedRun } from '../../runs.ts';
import { blindSpotKey } from './names.ts';
import { shouldBeReadable } from './should-be-readable.ts';

export interface TimedBlindSpot extends CurrentBlindSpot {
  readonly key: string;
  readonly isNew: boolean;
  /** When the data was first unreadable, in seconds since the epoch. */
  readonly since: number;
}

/** Adds when each blind spot began. Leaves out those whose data was never readable, as they raise no alarm. */
export function addStartTimes(spots: readonly CurrentBlindSpot[], before: SavedRun | undefined, now: number): TimedBlindSpot[] {
  const savedStarts = new Map(before?.unreadSince?.map(({ key, since }) => [key, since]));
  return spots.flatMap((spot) => {
    const key = blindSpotKey(spot.finding);
    const savedStart = savedStarts.get(key);
    // Allow no start in the future, or a clock that was set back would put off the alarm.
    if (savedStart !== undefined) return { ...spot, key, isNew: false, since: Math.min(savedStart, now) };
    return shouldBeReadable(spot, before) ? { ...spot, key, isNew: true, since: now } : [];
  });
}

/** Returns today's start times, and the earlier ones on the nodes that don't respond today. */
export function startTimesToSave(
  timed: readonly TimedBlindSpot[],
  before: SavedRun | undefined,
  { blindSpots = [] }: CurrentRun,
): SavedRun['unreadSince'] {
  // A start is saved with its node, so that it can be kept. The node's own silence (`WHOLE_NODE`) has none, and is never kept.
  const todays = timed.map(({ key, since, finding: { fault, node } }) => ({
    key,
    since,
    node: fault === WHOLE_NODE ? undefined : node,
  }));
  const silentNodes = blindSpots.filter(({ finding }) => finding.fault === WHOLE_NODE).map(({ finding }) => finding.on);
  const onSilentNodes = (before?.unreadSince ?? []).filter(({ node }) => node !== undefined && silentNodes.includes(node));
  const todaysKeys = new Set(todays.map(({ key }) => key));
  return [...todays, ...onSilentNodes.filter(({ key }) => !todaysKeys.has(key))];
}
