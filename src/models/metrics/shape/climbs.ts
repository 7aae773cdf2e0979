import { greatest, pairs, sum } from 'd3-array';
import { median, quantile } from '../../../util/collections/quantile.ts';
import { HOUR } from '../../../util/time/durations.ts';
import { lengthOf, type Period, periodOf } from '../../../util/time/period.ts';
import { averagesOf, cutAt, type Sample } from './samples.ts';

/** A steady rise, such as that of a leak. If it fell back and rose again, its period covers all the rises. */
export interface Climb extends Rise {
  readonly kind: 'climb';
  /** The highest rise, which began at the level `low` and ended at `top`. */
  readonly highest: Period;
  /** The times at which it fell back. */
  readonly resets: readonly Period[];
}

interface Rise extends Period {
  readonly low: number;
  readonly top: number;
}

const MIN_SAMPLES = 6;
const MIN_RISE_SECONDS = HOUR / 2;
/** Noise has short rises too, so together they must take this share of the series. */
const MIN_CLIMBING_SHARE = 0.06;
/** A rise is steady if each of its quarters adds at least this share of it. */
const MIN_GAIN_PER_QUARTER = 0.08;
/** Within this share of a rise's height, a value counts as being at its bottom or its top. */
const EDGE_SHARE = 0.03;

/** Finds the steady rises of a series that measures a fill level, such as memory. */
export function climbOf(samples: readonly Sample[], minChange: number): Climb | undefined {
  const stretches = cutAt(samples, findFalls(averagesOf(samples), minChange));
  const climbing = stretches.flatMap((stretch, index) => {
    const rise = findSteadyRise(stretch, minChange);
    const next = stretches[index + 1]?.[0];
    return rise === undefined ? [] : [{ rise, reset: next && { from: periodOf(stretch).to, to: next.to } }];
  });
  const rises = climbing.map(({ rise }) => rise);
  const highest = greatest(rises, ({ top }) => top);
  const climbingSeconds = sum(rises, lengthOf);
  if (highest === undefined || climbingSeconds < lengthOf(periodOf(samples)) * MIN_CLIMBING_SHARE) return undefined;
  const resets = climbing.flatMap(({ reset }) => reset ?? []);
  const { from, to } = periodOf(rises);
  const { low, top } = highest;
  return { kind: 'climb', from, to: Math.max(to, periodOf(resets).to), low, top, highest, resets };
}

/** The indexes at which the level has fallen. The interval of a fall averages both levels, so a fall may take two. */
function findFalls(values: readonly number[], minChange: number): readonly number[] {
  return values.flatMap((value, at) => {
    const previous = values[at - 1] ?? value;
    const fall = previous - value;
    const withFallBefore = (values[at - 2] ?? previous) - value;
    const withFallAfter = previous - (values[at + 1] ?? value);
    const isMainPartOfFall = fall >= minChange / 2 && Math.max(withFallBefore, withFallAfter) >= minChange;
    return fall >= minChange || isMainPartOfFall ? [at] : [];
  });
}

/** Returns the rise in a stretch between two falls, if it is high, long and steady enough. */
function findSteadyRise(stretch: readonly Sample[], minChange: number): Rise | undefined {
  const values = averagesOf(stretch);
  const low = median(values.slice(0, 3));
  const top = median(values.slice(-3));
  const height = top - low;
  if (height < minChange) return undefined;
  const { start, end } = trimLevelEnds(values, low, top);
  const rising = values.slice(start, end);
  const period = periodOf(stretch.slice(start, end));
  if (rising.length < MIN_SAMPLES || lengthOf(period) < MIN_RISE_SECONDS) return undefined;
  // Apart from outliers, the values before and after the rise must stay within a quarter of its height.
  const wasLevel = start === 0 || quantile(values.slice(0, start), 0.95) <= low + height / 4;
  const staysLevel = end === values.length || quantile(values.slice(end), 0.05) >= top - height / 4;
  if (!wasLevel || !staysLevel || !isSteady(rising, height)) return undefined;
  return { ...period, low, top: Math.max(top, values.at(-1) ?? top) };
}

/** Returns the indexes of the rising part. The series may have been level before it began to rise, and since it hit a ceiling. */
function trimLevelEnds(values: readonly number[], low: number, top: number): { readonly start: number; readonly end: number } {
  const margin = (top - low) * EDGE_SHARE;
  const start = values.findLastIndex((value) => value <= low + margin);
  const afterTop = values.findIndex((value, index) => index > start && value >= top - margin) + 1;
  // A level end of up to two values, or an eighth of the rise, still counts as part of the rise.
  const isTailShort = values.length - afterTop <= Math.max(2, (afterTop - start) / 8);
  return { start, end: isTailShort ? values.length : afterTop };
}

function isSteady(values: readonly number[], height: number): boolean {
  const gainsThroughout = gainsPerQuarter(values).every((gain) => gain >= height * MIN_GAIN_PER_QUARTER);
  // Nine setbacks in ten must be within a sixth of the height.
  return gainsThroughout && quantile(measureSetbacks(values), 0.9) <= height / 6;
}

/** Returns how much each quarter adds. The level at a boundary is the median of the value there and its two neighbours. */
function gainsPerQuarter(values: readonly number[]): readonly number[] {
  const boundaries = [0, 1, 2, 3, 4].map((quarter) => Math.round(((values.length - 1) * quarter) / 4));
  const levels = boundaries.map((at) => median(values.slice(Math.max(0, at - 1), at + 2)));
  return pairs(levels, (level, next) => next - level);
}

/** Returns how far each value lies below the highest so far. */
function measureSetbacks(values: readonly number[]): readonly number[] {
  let highestSoFar = Number.NEGATIVE_INFINITY;
  return values.map((value) => {
    highestSoFar = Math.max(highestSoFar, value);
    return highestSoFar - value;
  });
}
