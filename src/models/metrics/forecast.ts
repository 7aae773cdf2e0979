import type { Point } from '../../pve/metrics/read-metrics.ts';
import { byFileSystem } from '../../pve/storage/file-systems.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { DAY } from '../../util/time/durations.ts';
import type { StorageHistory } from './read-storage-histories.ts';
import { median } from './shape/samples.ts';
import { lastSizeChange, type SizeChange, sinceReplaced } from './size-change.ts';

/** One sample of used space. */
export interface FillPoint {
  /** In seconds since the epoch. */
  readonly time: number;
  /** In bytes. */
  readonly used: number;
}

type Confidence = 'high' | 'medium' | 'low';

/**
 * - `growing`: growth is steady enough to forecast a fill date
 * - `flat`, `shrinking`
 * - `noisy`: usage varies too much for a forecast
 * - `short-history`: too few samples
 */
type Trend = 'growing' | 'flat' | 'shrinking' | 'noisy' | 'short-history';

export interface Forecast {
  readonly trend: Trend;
  /** Growth in bytes per day, negative if usage is shrinking; undefined without a clear trend. */
  readonly perDay: number | undefined;
  /** Seconds until the storage is full. */
  readonly fullIn: number | undefined;
  readonly confidence: Confidence | undefined;
}

const MIN_DAYS = 4;
/** Monthly growth below this fraction of the total size counts as flat. */
const FLAT_SHARE = 0.005;
/** If the trend line's R² is below this value, the trend is `noisy`. */
const MIN_FIT = 0.5;
/** Growth has levelled off if the last week's is below this share of the trend. */
const LEVELLED_OFF = 0.2;
/** If a storage would take more than this many days to fill up, its trend is `flat`. */
const HORIZON_DAYS = 3_650;

const DAYS_PER_MONTH = 30;

/**
 * Forecasts when a storage will be full by fitting a Theil-Sen line to its daily medians, so spikes and clean-ups have little
 * effect. High confidence requires an R-squared of at least 0.9 and three weeks of data; medium requires 0.7 and one week.
 *
 * @param total the storage's current size in bytes
 * @param free bytes that can still be written; may be less than the unused space
 */
export function forecast(points: readonly FillPoint[], total: number, free: number): Forecast {
  const days = mediansByDay(points);
  const first = days[0];
  const last = days.at(-1);
  const spanDays = first === undefined || last === undefined ? 0 : last.day - first.day;
  const withoutDate = (trend: Trend): Forecast => ({
    trend,
    perDay: undefined,
    fullIn: undefined,
    confidence: undefined,
  });
  if (first === undefined || last === undefined || days.length < MIN_DAYS || spanDays < MIN_DAYS - 1 || total <= 0)
    return withoutDate('short-history');
  const slope = median(pairwiseSlopes(days));
  const offset = median(days.map((fill) => fill.used - slope * fill.day));
  const fit = rSquared(days, slope, offset);
  // If there is little change overall, the trend is flat, however badly the line fits.
  const isNearlyLevel = Math.abs(slope) * DAYS_PER_MONTH < total * FLAT_SHARE;
  if (isNearlyLevel && range(days) < total * FLAT_SHARE * 4) return withoutDate('flat');
  if (fit < MIN_FIT) return withoutDate('noisy');
  if (slope <= 0) return { ...withoutDate('shrinking'), perDay: slope };
  const daysLeft = free / slope;
  if (daysLeft > HORIZON_DAYS) return { ...withoutDate('flat'), perDay: slope };
  return {
    trend: 'growing',
    perDay: slope,
    fullIn: daysLeft * DAY,
    confidence: hasLevelledOff(days, slope) ? 'low' : confidenceOf(fit, spanDays),
  };
}

/** Extracts the used space of the storage's present file system. */
export function fillPoints(points: readonly Point[]): readonly FillPoint[] {
  return sinceReplaced(points)
    .map(({ time, values }) => ({ time, used: values.get('used') }))
    .filter((point): point is FillPoint => point.used !== undefined);
}

export interface StorageForecast {
  readonly storage: Storage;
  /** Free bytes; undefined if no node reported them. */
  readonly free: number | undefined;
  /** Undefined if the storage's history, size or free space is unknown. */
  readonly forecast: Forecast | undefined;
  readonly resized?: SizeChange | undefined;
}

export type Outlook = Partial<Pick<StorageForecast, 'storage' | 'free' | 'forecast'>>;

/**
 * Forecasts when each storage will be full. Storages on the same file system fill up together, so they all use the forecast with
 * the earliest date.
 */
export function forecastStorages(
  histories: readonly StorageHistory[],
  free: ReadonlyMap<Storage, number>,
): readonly StorageForecast[] {
  const forecasts = histories.map(({ storage, points }): StorageForecast => {
    const freeBytes = free.get(storage);
    const isKnown = points !== undefined && storage.total !== undefined && freeBytes !== undefined;
    return {
      storage,
      free: freeBytes,
      forecast: isKnown ? forecast(fillPoints(points), storage.total, freeBytes) : undefined,
      resized: lastSizeChange(points ?? []),
    };
  });
  const groups = byFileSystem(histories.map(({ storage }) => storage));
  return forecasts.map((storageForecast) => {
    const group = groups.find((storages) => storages.includes(storageForecast.storage));
    const sameFileSystem = forecasts.filter(({ storage }) => group?.includes(storage));
    return { ...storageForecast, forecast: soonestFull(sameFileSystem)?.forecast ?? storageForecast.forecast };
  });
}

/** Seconds until a storage is full, if the forecast is reliable enough to act on. */
export function reliablyFullIn({ free, forecast }: Outlook): number | undefined {
  if (free === 0) return 0;
  return forecast?.confidence === 'low' ? undefined : forecast?.fullIn;
}

/** The storage that will be full first. Low-confidence forecasts are used only if there are no others. */
export function soonestFull(forecasts: readonly StorageForecast[]): StorageForecast | undefined {
  const uncertainty = ({ forecast }: StorageForecast): number => (forecast?.confidence === 'low' ? 1 : 0);
  return forecasts
    .filter(({ forecast }) => forecast?.fullIn !== undefined)
    .sort((a, b) => uncertainty(a) - uncertainty(b) || (a.forecast?.fullIn ?? 0) - (b.forecast?.fullIn ?? 0))[0];
}

function confidenceOf(fit: number, spanDays: number): Confidence {
  if (fit >= 0.9 && spanDays >= 21) return 'high';
  return fit >= 0.7 && spanDays >= 7 ? 'medium' : 'low';
}

/** Whether the last week has hardly added anything, as after a large copy, or once a new backup job has reached its retention. */
function hasLevelledOff(days: readonly DayFill[], slope: number): boolean {
  const last = days.at(-1);
  const weekBefore = days.findLast(({ day }) => last !== undefined && day <= last.day - 7);
  if (last === undefined || weekBefore === undefined) return false;
  return (last.used - weekBefore.used) / (last.day - weekBefore.day) < slope * LEVELLED_OFF;
}

interface DayFill {
  readonly day: number;
  readonly used: number;
}

function mediansByDay(points: readonly FillPoint[]): readonly DayFill[] {
  return [...groupBy(points, ({ time }) => Math.floor(time / DAY))]
    .map(([day, dayPoints]) => ({ day, used: median(dayPoints.map(({ used }) => used)) }))
    .sort((a, b) => a.day - b.day);
}

function pairwiseSlopes(days: readonly DayFill[]): readonly number[] {
  return days.flatMap((a, index) => days.slice(index + 1).map((b) => (b.used - a.used) / (b.day - a.day)));
}

/** Coefficient of determination of a given line; 0 if the mean would fit better. */
function rSquared(days: readonly DayFill[], slope: number, offset: number): number {
  const mean = days.reduce((sum, fill) => sum + fill.used, 0) / days.length;
  const totalSquares = days.reduce((sum, fill) => sum + (fill.used - mean) ** 2, 0);
  const residualSquares = days.reduce((sum, fill) => sum + (fill.used - slope * fill.day - offset) ** 2, 0);
  return totalSquares === 0 ? 0 : Math.max(0, 1 - residualSquares / totalSquares);
}

function range(days: readonly DayFill[]): number {
  const values = days.map((fill) => fill.used);
  return Math.max(...values) - Math.min(...values);
}
