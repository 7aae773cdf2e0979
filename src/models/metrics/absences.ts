/**
 * Distinguishes a storage that is regularly switched off from one that has failed. A node records a storage only while it is
 * active, so each absence is a gap in its metrics.
 */

import { sum } from 'd3-array';
import { intervalsOf, type Point } from '../../pve/metrics/read-metrics.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { lengthOf, type Period } from '../../util/time/period.ts';
import { isMeasured } from './gaps.ts';
import { runsOf } from './shape/samples.ts';

/** It takes this many earlier absences to make a pattern. */
const MIN_EARLIER_ABSENCES = 2;
/** An earlier absence is comparable if the current one is at most this many times as long. */
const MAX_LENGTH_FACTOR = 2;
/** A storage that was away for less than this share of its history is meant to be on, and has had outages. */
const MIN_ABSENT_SHARE = 0.1;
/** A storage that was active for less than a day, and less than this share of its history, is switched on only for its job. */
const MAX_PRESENT_SHARE = 0.25;
/** A storage that was active only once, and for longer than this, looks like a new one that has failed. */
const MAX_SINGLE_USE_SECONDS = 6 * HOUR;

/**
 * Whether a storage that is away now is often away for that long. Undefined if there is no history.
 *
 * @param nodePoints the node's history of the same period: a gap that the node has too says nothing about the storage
 */
export function isUsualAbsence(storagePoints: readonly Point[], nodePoints: readonly Point[]): boolean | undefined {
  const nodeDownTimes = new Set(nodePoints.filter((point) => !isMeasured(point)).map(({ time }) => time));
  const intervals = intervalsOf(storagePoints)
    .slice(1)
    .filter(({ to }) => !nodeDownTimes.has(to));
  if (intervals.length === 0) return undefined;

  const activeSeconds = totalSeconds(intervals.filter(({ point }) => isMeasured(point)));
  const absences = runsOf(intervals, ({ point }) => !isMeasured(point));
  const current = absences.find((absence) => absence.at(-1) === intervals.at(-1));
  // An absence at the very start doesn't count, because the storage may not have existed yet.
  const earlierLengths = absences.filter((absence) => absence !== current && absence[0] !== intervals[0]).map(totalSeconds);
  if (earlierLengths.length >= MIN_EARLIER_ABSENCES)
    return fitsPattern(totalSeconds(current ?? []), earlierLengths, activeSeconds);

  const looksNewAndFailed = earlierLengths.length === 0 && activeSeconds > MAX_SINGLE_USE_SECONDS;
  if (looksNewAndFailed) return false;
  // Without a pattern, it is enough that the storage was hardly ever active. Up to Proxmox VE 8 a point stands for twelve
  // hours, so a few hours of use leave no trace.
  return activeSeconds < Math.min(DAY, totalSeconds(intervals) * MAX_PRESENT_SHARE);
}

/** Whether several earlier absences were comparable with the current one, and all of them add up to more than outages would. */
function fitsPattern(currentSeconds: number, earlierLengths: readonly number[], activeSeconds: number): boolean {
  const absentSeconds = sum(earlierLengths);
  const comparable = earlierLengths.filter((seconds) => currentSeconds <= MAX_LENGTH_FACTOR * seconds);
  return comparable.length >= MIN_EARLIER_ABSENCES && absentSeconds >= (absentSeconds + activeSeconds) * MIN_ABSENT_SHARE;
}

/**
 * Returns for how many seconds a storage has been away. Counts one empty point fewer than there are, because the newest may
 * be empty only for being unfinished.
 */
export function secondsAbsent(storagePoints: readonly Point[]): number {
  const emptyPointsAtEnd = storagePoints.slice(storagePoints.findLastIndex(isMeasured) + 1);
  return totalSeconds(intervalsOf(emptyPointsAtEnd).slice(1));
}

function totalSeconds(intervals: readonly Period[]): number {
  return sum(intervals, lengthOf);
}
