/** Decides whether to believe the server's forecast, which is a straight line through as little as three hours of history. */

import { numberOf, type Raw, timeOf } from '../../api/lenient.ts';
import { DAY, MINUTE } from '../../util/time/durations.ts';

const MIN_HISTORY_S = 3 * DAY;
const DEFAULT_STEP_S = 30 * MINUTE;
/** How much of the forecast's rate of growth the later half of the history must show. */
const MIN_RECENT_SHARE = 1 / 2;

/**
 * Returns when a datastore will be full, from its row of `/status/datastore-usage`. Returns undefined if the server has no
 * forecast, or the history doesn't support it.
 *
 * @param usedNow as a fraction, like the points of the history
 */
export function forecastOf(row: Raw, usedNow: number, now: number): number | undefined {
  const fullAt = timeOf(row['estimated-full-date']);
  if (fullAt === undefined || fullAt <= now) return undefined;
  if (!Array.isArray(row['history'])) return fullAt;
  const points = pointsOf(row);
  const span = historySpanOf(row);
  if (span < MIN_HISTORY_S) return undefined;
  // Check that the growth continues: the first backups fill a datastore quickly, and then it levels off. Peaks are compared,
  // because each garbage collection makes a dip.
  const halfSpan = span / 2;
  const firstHalf = points.filter(({ time }) => time <= (points[0]?.time ?? 0) + halfSpan);
  const peak = Math.max(peakOf(points), usedNow);
  const recentRate = (peak - peakOf(firstHalf)) / halfSpan;
  const forecastRate = (1 - peak) / (fullAt - now);
  return recentRate >= forecastRate * MIN_RECENT_SHARE ? fullAt : undefined;
}

/** For how many seconds the server has recorded the datastore's usage, up to a month. */
export function historySpanOf(row: Raw): number {
  const points = pointsOf(row);
  return (points.at(-1)?.time ?? 0) - (points[0]?.time ?? 0);
}

function pointsOf(row: Raw): readonly { readonly time: number; readonly used: number }[] {
  const step = numberOf(row['history-delta']) ?? DEFAULT_STEP_S;
  return [row['history']].flat().flatMap((used, index) => (typeof used === 'number' ? [{ time: index * step, used }] : []));
}

function peakOf(points: readonly { readonly used: number }[]): number {
  return points.reduce((peak, { used }) => Math.max(peak, used), 0);
}
