/**
 * A history of used space, as samples and as one value per day. Both are ordered oldest first.
 *
 * Limit: before Proxmox VE 9, a month's history holds only 12-hour averages, so a forecast misses nightly peaks.
 */

import { groupBy } from '../collections/group-by.ts';
import { median } from '../collections/quantile.ts';
import { DAY } from '../time/durations.ts';

export const WEEK_DAYS = 7;

/** One sample of used space. */
export interface FillPoint {
  /** In seconds. */
  readonly time: number;
  /** In bytes, or in any other unit that the size and the free space share. */
  readonly used: number;
}

export interface DayFill {
  /** 0 for the 24 hours up to the last sample, -1 for the day before, and so on. */
  readonly day: number;
  readonly used: number;
}

/** Reduces each day to its median. A partial first day is dropped, because it might hold only a nightly peak. */
export function mediansByDay(points: readonly FillPoint[]): readonly DayFill[] {
  const end = endOf(points);
  const days = [...groupBy(points, ({ time }) => Math.ceil((time - end) / DAY))];
  const [firstCount = 0, secondCount = 0] = days.map(([, samples]) => samples.length);
  const wholeDays = firstCount < secondCount ? days.slice(1) : days;
  return wholeDays.map(([day, samples]) => ({ day, used: median(samples.map(({ used }) => used)) }));
}

/** The time of the last sample. */
export function endOf(points: readonly FillPoint[]): number {
  return points.at(-1)?.time ?? 0;
}

/** How many days lie between the first day and the last. */
export function spanOf(days: readonly DayFill[]): number {
  return (days.at(-1)?.day ?? 0) - (days[0]?.day ?? 0);
}

export function dailyChanges(days: readonly DayFill[]): readonly number[] {
  return days.slice(1).map(({ used }, index) => used - (days[index]?.used ?? used));
}
