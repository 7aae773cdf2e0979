/** Tells a storage that sleeps from one that has died. A node records a storage only while it is active, so its history has gaps. */

import { sum } from '../../answer/units.ts';
import { intervalsOf, type Point } from '../../pve/metrics/read-metrics.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { lengthOf, type Period } from '../../util/time/period.ts';
import { isMeasured } from './gaps.ts';
import { runsOf } from './shape/samples.ts';

/** One earlier outage is no habit. */
const MIN_RETURNS = 2;
/** An earlier absence counts while the present one is at most this many times as long. */
const LEEWAY = 2;
/** A storage that was away for less than this share of its history is meant to be on, and has had outages. */
const MIN_ABSENCE = 0.1;
/** A storage that was there for less than a day, and less than this share of its history, only comes for its job. */
const MAX_PRESENCE = 0.25;
/** A single stay that is longer than this looks like a new storage that has died. */
const MAX_VISIT = 6 * HOUR;

/**
 * Whether a storage that is away now is often away for that long. Undefined if there is no history.
 *
 * @param ofNode the node's history of the same period: a gap that the node has too says nothing about the storage
 */
export function isUsualAbsence(ofStorage: readonly Point[], ofNode: readonly Point[]): boolean | undefined {
  const nodeDown = new Set(ofNode.filter((point) => !isMeasured(point)).map(({ time }) => time));
  const intervals = intervalsOf(ofStorage)
    .slice(1)
    .filter(({ to }) => !nodeDown.has(to));
  if (intervals.length === 0) return undefined;

  const present = secondsOf(intervals.filter(({ point }) => isMeasured(point)));
  const gaps = runsOf(intervals, ({ point }) => !isMeasured(point));
  const current = gaps.find((gap) => gap.at(-1) === intervals.at(-1));
  const away = secondsOf(current ?? []);
  // Before it was first there, the storage may not have existed.
  const earlier = gaps.filter((gap) => gap !== current && gap[0] !== intervals[0]).map(secondsOf);
  if (earlier.length >= MIN_RETURNS) {
    const absent = sum(earlier);
    const alike = earlier.filter((seconds) => away <= LEEWAY * seconds);
    return alike.length >= MIN_RETURNS && absent >= (absent + present) * MIN_ABSENCE;
  }
  if (earlier.length === 0 && present > MAX_VISIT) return false;
  // Up to release 8 a point stands for twelve hours, and a visit of a few hours leaves none.
  return present < Math.min(DAY, secondsOf(intervals) * MAX_PRESENCE);
}

/** The newest point doesn't count, because it may be empty only for being unfinished. */
export function awayFor(ofStorage: readonly Point[]): number {
  return secondsOf(intervalsOf(ofStorage.slice(ofStorage.findLastIndex(isMeasured) + 1)).slice(1));
}

function secondsOf(intervals: readonly Period[]): number {
  return sum(intervals.map(lengthOf));
}
