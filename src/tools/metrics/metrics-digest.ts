/** Resamples a history to even intervals, and computes the statistics of each series. */

import { type Digest, digest, sparkline } from '../../answer/sparkline.ts';
import { isMeasured } from '../../models/metrics/gaps.ts';
import { type Point, type SeriesSpec, seriesValue, type Unit } from '../../pve/metrics/read-metrics.ts';
import { DAY } from '../../util/time/durations.ts';

/** A run of evenly spaced data points. */
interface Resolution {
  readonly points: number;
  /** How many of them hold a measurement. */
  readonly measured: number;
  /** In seconds. */
  readonly step: number;
}

/** Data points resampled at a fixed interval, so that each is weighted by the time it covers. */
export interface Grid {
  /** Interval between the resampled points, in seconds. */
  readonly step: number;
  /** The data point for each time slot; a low-resolution point fills several slots. */
  readonly slots: readonly Point[];
  readonly resolutions: readonly Resolution[];
}

/** Maximum number of points after resampling. This is a guard against bad data; real measurements never need this many. */
const MAX_SLOTS = 20_000;

/**
 * Puts points on an even grid, using the smallest step between them. A series that spans an upgrade can have more than one step
 * size; a low-resolution point then fills every slot up to the next point.
 */
export function gridOf(points: readonly Point[]): Grid {
  const intervals = points.slice(1).map((point, index) => point.time - (points[index]?.time ?? point.time));
  if (intervals.length === 0)
    return {
      step: 0,
      slots: points,
      resolutions: [{ points: points.length, measured: points.filter(isMeasured).length, step: 0 }],
    };
  const finest = Math.max(1, Math.min(...intervals));
  const span = (points.at(-1)?.time ?? 0) - (points[0]?.time ?? 0);
  const step = Math.max(finest, Math.ceil(span / MAX_SLOTS));
  // Each point covers the time until the next point. For the last point, reuse the previous interval.
  const intervalAt = (index: number): number => intervals[index] ?? intervals.at(-1) ?? step;
  const slots: Point[] = [];
  for (const [index, point] of points.entries()) {
    const slotCount = Math.max(1, Math.round(intervalAt(index) / step));
    for (let n = 0; n < slotCount; n += 1) slots.push(point);
  }
  return { step, slots, resolutions: withoutTransitions(listResolutions(points, intervalAt)) };
}

/** Counts the points of each run in which the interval stays the same. */
function listResolutions(points: readonly Point[], intervalAt: (index: number) => number): readonly Resolution[] {
  const runs: { points: number; measured: number; step: number }[] = [];
  for (const [index, point] of points.entries()) {
    let run = runs.at(-1);
    if (run === undefined || run.step !== intervalAt(index)) {
      run = { points: 0, measured: 0, step: intervalAt(index) };
      runs.push(run);
    }
    run.points += 1;
    if (isMeasured(point)) run.measured += 1;
  }
  return runs;
}

/** Ignore intervals that occur only once. They appear where the series switches from one resolution to another. */
function withoutTransitions(resolutions: readonly Resolution[]): readonly Resolution[] {
  const repeated = resolutions.filter((resolution) => resolution.points > 1);
  return repeated.length === 0 ? resolutions : repeated;
}

/** The summary of a series, in the unit of its values. */
export interface SeriesDigest extends Digest {
  readonly series: SeriesSpec;
  /** The latest value of the corresponding limit series, such as `maxmem`. */
  readonly limit: number | undefined;
  /** The start of the interval that holds the maximum, if that stands out. */
  readonly maxAt: number | undefined;
  /** Linear trend per day; undefined if the span is too short. */
  readonly perDay: number | undefined;
  /** Fraction of the time span that has no data. */
  readonly missing: number;
  readonly spark: string;
}

const SPARK_WIDTH = 32;
/** Where a series has no limit, its sparkline's scale reaches at least this far, so that an idle one looks idle. */
const MIN_SPARK_SCALE: Readonly<Record<Unit, number>> = { share: 0.25, rate: 2 ** 20, bytes: 0, number: 1 };
/** A maximum gets its time if it is more than this many times the average. */
const PEAK_FACTOR = 2;

/** Summarises a series. Returns undefined if it has no values. */
export function digestSeries(grid: Grid, series: SeriesSpec): SeriesDigest | undefined {
  const values = grid.slots.map((point) => seriesValue(point.values, series));
  const statistics = digest(values);
  if (statistics.count === 0) return undefined;
  const measuredSeconds = grid.step * statistics.count;
  const highs = grid.slots.map((point) => highestOf(point, series));
  const { max = 0 } = digest(highs);
  const standsOut = max > PEAK_FACTOR * (statistics.avg ?? 0);
  const limit = series.limit === undefined ? undefined : latestLimit(grid.slots, series.limit);
  return {
    ...statistics,
    max,
    maxAt: standsOut ? slotStartTime(grid, highs.indexOf(max)) : undefined,
    series,
    limit,
    // Load varies with the time of day, so a trend over less than two days is meaningless.
    perDay: statistics.trend === undefined || measuredSeconds < 2 * DAY ? undefined : (statistics.trend * DAY) / grid.step,
    missing: statistics.gaps / values.length,
    spark: sparkline(highs, SPARK_WIDTH, { max: Math.max(max, limit ?? MIN_SPARK_SCALE[series.unit]) }),
  };
}

/** When the interval of a point began, given the first slot that it fills. */
function slotStartTime({ slots, step }: Grid, slot: number): number {
  // A point's `time` is the end of its interval, so the interval begins at the previous point's.
  const previous = slots[slot - 1];
  if (previous !== undefined) return previous.time;
  const point = slots[slot];
  return point?.from ?? (point?.time ?? 0) - step;
}

/** Returns the maximum within a point's interval, or its average if no maximum was read. */
function highestOf({ values, highest }: Point, series: SeriesSpec): number | undefined {
  const average = seriesValue(values, series);
  return average === undefined ? undefined : Math.max(average, (highest && seriesValue(highest, series)) ?? average);
}

function latestLimit(points: readonly Point[], name: string): number | undefined {
  const value = points.findLast((point) => point.values.has(name))?.values.get(name);
  return value === 0 ? undefined : value;
}

export type PointRow = Readonly<Record<string, number>>;

/**
 * Downsamples the grid to at most `maxPoints` rows. Each has the `time` at which it begins, like an observation, plus the
 * average, minimum and maximum of each series (e.g. `cpu`, `cpu_low` and `cpu_high`).
 */
export function downsample(grid: Grid, series: readonly SeriesSpec[], maxPoints: number): readonly PointRow[] {
  const { slots, step } = grid;
  const count = Math.min(maxPoints, slots.length);
  const start = slotStartTime(grid, 0);
  return Array.from({ length: count }, (_unused, index) => {
    const from = Math.floor((index * slots.length) / count);
    const slice = slots.slice(from, Math.floor(((index + 1) * slots.length) / count));
    const row: Record<string, number> = { time: start + from * step };
    for (const spec of series) {
      const { avg, min } = digest(slice.map((point) => seriesValue(point.values, spec)));
      const { max } = digest(slice.map((point) => highestOf(point, spec)));
      if (avg === undefined || min === undefined || max === undefined) continue;
      row[spec.name] = avg;
      row[`${spec.name}_low`] = min;
      row[`${spec.name}_high`] = max;
    }
    return row;
  });
}
