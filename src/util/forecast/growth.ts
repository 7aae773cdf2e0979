/** Measures how fast usage has grown over a whole history, and how steadily. */

import { median } from '../collections/quantile.ts';
import { type DayFill, dailyChanges, WEEK_DAYS } from './history.ts';

export interface Growth {
  /** Negative if usage is shrinking. */
  readonly perDay: number;
  /** How well that rate describes the history, from 0 to 1. For a line, this is its R². */
  readonly fit: number;
}

export const GOOD_FIT = 0.9;
export const FAIR_FIT = 0.7;
/** This share of the week-on-week rates must be within a factor of two of their median. */
const MIN_AGREEING_SHARE = 0.6;
/** Growth has levelled off if the last week's rate is below this share of the whole history's. */
const LEVELLED_OFF_SHARE = 0.2;

/** Uses a straight line if it rises and fits well. Otherwise a clean-up may hide the growth, so weeks are compared. */
export function measureGrowth(days: readonly DayFill[]): Growth {
  const line = fitLine(days);
  if (line.perDay > 0 && line.fit >= GOOD_FIT) return line;
  return compareWeeks(days) ?? line;
}

/** Fits a Theil-Sen line: its slope is the median of those between any two days, so a few odd days don't move it. */
function fitLine(days: readonly DayFill[]): Growth {
  const perDay = median(days.flatMap((from, index) => days.slice(index + 1).map((to) => rateBetween(from, to))));
  const offset = median(days.map(({ day, used }) => used - perDay * day));
  return { perDay, fit: rSquared(days, perDay, offset) };
}

/**
 * Compares each day with the same day a week later, which neither a weekly trim nor one clean-up disturbs. Returns undefined
 * unless most days agree that usage grows.
 */
function compareWeeks(days: readonly DayFill[]): Growth | undefined {
  const rates = days.flatMap((from) => days.filter((to) => to.day === from.day + WEEK_DAYS).map((to) => rateBetween(from, to)));
  if (rates.length < 2 * WEEK_DAYS) return undefined;
  const perDay = median(rates);

  // Steps with level days between them may be backup disks that take turns.
  const growsInSteps = median(dailyChanges(days)) < perDay / 2;
  if (growsInSteps) return undefined;

  // One fall is a clean-up, but several are a cycle that isn't weekly.
  const falls = rates.filter((rate, index) => rate < 0 && (rates[index - 1] ?? 0) >= 0);
  if (falls.length > 1) return undefined;

  const agreeing = rates.filter((rate) => rate > perDay / 2 && rate < perDay * 2);
  return agreeing.length >= rates.length * MIN_AGREEING_SHARE ? { perDay, fit: FAIR_FIT } : undefined;
}

/** Whether the last week has hardly added anything, as after a large copy, or once a new backup job has reached its retention. */
export function hasLevelledOff(days: readonly DayFill[], perDay: number): boolean {
  const today = days.at(-1);
  const weekAgo = days.findLast(({ day }) => day <= -WEEK_DAYS);
  if (today === undefined || weekAgo === undefined) return false;
  return rateBetween(weekAgo, today) < perDay * LEVELLED_OFF_SHARE;
}

function rateBetween(from: DayFill, to: DayFill): number {
  return (to.used - from.used) / (to.day - from.day);
}

/** Coefficient of determination of a given line; 0 if the mean would fit better. */
function rSquared(days: readonly DayFill[], slope: number, offset: number): number {
  const mean = days.reduce((sum, fill) => sum + fill.used, 0) / days.length;
  const totalSquares = days.reduce((sum, fill) => sum + (fill.used - mean) ** 2, 0);
  const residualSquares = days.reduce((sum, fill) => sum + (fill.used - slope * fill.day - offset) ** 2, 0);
  return totalSquares === 0 ? 0 : Math.max(0, 1 - residualSquares / totalSquares);
}
