/** Measures what daily medians hide: the new highs of the last two days, and peaks that come every night or week. */

import { DAY } from '../time/durations.ts';
import { endOf, type FillPoint, WEEK_DAYS } from './history.ts';

/**
 * Returns the lesser of the amounts by which two recent days exceeded all earlier usage. The days lie 12 hours apart, so
 * that one large copy doesn't count for both.
 */
export function measureRecentGrowth(points: readonly FillPoint[]): number {
  const highestUntil = (daysAgo: number): number => Math.max(0, ...usageBetween(points, Number.POSITIVE_INFINITY, daysAgo));
  const onLastDay = (points.at(-1)?.used ?? 0) - highestUntil(1);
  const onEarlierDay = highestUntil(1.5) - highestUntil(2.5);
  return Math.min(onLastDay, onEarlierDay);
}

/**
 * Returns how far regular peaks rise above the present usage, as when each new backup is written before an old one is
 * pruned. A peak is regular if both of the last two weeks had it.
 */
export function measureRegularPeaks(points: readonly FillPoint[], perDay: number, usedNow: number): number {
  // Add the growth since each sample, so that only the peaks stand out.
  const end = endOf(points);
  const levelled = points.map(({ time, used }) => ({ time, used: used + (perDay * (end - time)) / DAY }));
  const inLastWeek = riseInWeekFrom(levelled, WEEK_DAYS);
  const inWeekBefore = riseInWeekFrom(levelled, 2 * WEEK_DAYS);
  const aboveNow = lastWeeksPeak(levelled) - usedNow;
  return Math.max(0, Math.min(inLastWeek, inWeekBefore, aboveNow));
}

export function lastWeeksPeak(points: readonly FillPoint[]): number {
  return Math.max(...usageBetween(points, WEEK_DAYS, 0));
}

/** The rise is counted from the lowest sample of the day before, because a sample of 12 hours may hold a peak itself. */
function riseInWeekFrom(points: readonly FillPoint[], daysAgo: number): number {
  const dayBefore = usageBetween(points, daysAgo + 1, daysAgo);
  const week = usageBetween(points, daysAgo, daysAgo - WEEK_DAYS);
  if (dayBefore.length === 0 || week.length === 0) return 0;
  return Math.max(...week) - Math.min(...dayBefore);
}

function usageBetween(points: readonly FillPoint[], fromDaysAgo: number, toDaysAgo: number): readonly number[] {
  const end = endOf(points);
  return points.filter(({ time }) => time > end - fromDaysAgo * DAY && time <= end - toDaysAgo * DAY).map(({ used }) => used);
}
