/** Tells a storage that sleeps from one that has died. A node records a storage only while it is active, so its history has gaps. */

import { DAY } from '../../answer/durations.ts';
import type { Point } from './read-metrics.ts';

/** One earlier outage is no habit. */
const MIN_RETURNS = 2;
/** An absence is usual up to this many times the longest earlier one. */
const LEEWAY = 2;
/** A storage that was there for less than a day, and less than this share of its history, only comes for its job. */
const MAX_PRESENCE = 0.25;

/**
 * Whether a storage that is away now is often away for that long. Undefined if there is no history.
 *
 * @param ofNode the node's history of the same period: a gap that the node has too says nothing about the storage
 */
export function isUsualAbsence(ofStorage: readonly Point[], ofNode: readonly Point[]): boolean | undefined {
  const nodeDown = new Set(ofNode.filter(({ values }) => values.size === 0).map(({ time }) => time));
  const spans = ofStorage.flatMap(({ time, values }, index) => {
    const before = ofStorage[index - 1];
    return before === undefined || nodeDown.has(time) ? [] : [{ seconds: time - before.time, isThere: values.size > 0 }];
  });
  if (spans.length === 0) return undefined;

  const earlier: number[] = [];
  let away = 0;
  let present = 0;
  for (const { seconds, isThere } of spans) {
    // Before it was first there, the storage may not have existed.
    if (isThere && away > 0 && present > 0) earlier.push(away);
    away = isThere ? 0 : away + seconds;
    if (isThere) present += seconds;
  }
  if (earlier.length >= MIN_RETURNS) return away <= LEEWAY * Math.max(...earlier);
  // Up to release 8 a point stands for twelve hours, and a visit of a few hours leaves none.
  const whole = spans.reduce((sum, { seconds }) => sum + seconds, 0);
  return present < Math.min(DAY, whole * MAX_PRESENCE);
}
