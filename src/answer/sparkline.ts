/** Compact representations of time series. A gap is a missing measurement, never a zero. */

const BLOCKS = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'] as const;
const GAP = '·';

export type Series = readonly (number | null | undefined)[];

function isKnown(value: number | null | undefined): value is number {
  return typeof value === 'number' && Number.isFinite(value);
}

/**
 * Draws a series as block characters. Each shows the highest value of one slice, or `·` if the slice has no values. By default the scale
 * starts at zero (or lower, for negative values), so that small variations don't look large.
 *
 * @param width maximum number of characters; a shorter series gets one character per value
 * @param range the values that map to the lowest and highest blocks
 */
export function sparkline(values: Series, width: number, range: { readonly min?: number; readonly max?: number } = {}): string {
  const slots = Math.min(Math.max(0, Math.floor(width)), values.length);
  const tops: (number | undefined)[] = [];
  for (let slot = 0; slot < slots; slot += 1) {
    const from = Math.floor((slot * values.length) / slots);
    const to = Math.floor(((slot + 1) * values.length) / slots);
    tops.push(digest(values.slice(from, to)).max);
  }
  const { min = 0, max = 0 } = digest(tops);
  const low = range.min ?? Math.min(0, min);
  const high = range.max ?? Math.max(low, max);
  return tops
    .map((top) => {
      if (top === undefined) return GAP;
      const height = high > low ? (top - low) / (high - low) : 0;
      const block = Math.min(Math.max(Math.round(height * (BLOCKS.length - 1)), 0), BLOCKS.length - 1);
      return BLOCKS[block] ?? GAP;
    })
    .join('');
}

/** Whether all of a sparkline's blocks have one height. Gaps don't count. */
export function isFlat(line: string): boolean {
  return new Set(line.replaceAll(GAP, '')).size <= 1;
}

/** Summary statistics for a series, in the same unit as its values. If all values are missing, only the counts are set. */
export interface Digest {
  /** Number of known values. */
  readonly count: number;
  /** Number of missing values. */
  readonly gaps: number;
  readonly min?: number;
  readonly avg?: number;
  /** 95th percentile of the known values (nearest-rank method). */
  readonly p95?: number;
  readonly max?: number;
  readonly last?: number;
  /** Slope of the least-squares fit, per step of the series; needs two known values. */
  readonly trend?: number;
}

/** Computes summary statistics for a series. Missing values are skipped, but the remaining values keep their positions in time. */
export function digest(values: Series): Digest {
  const points: { at: number; value: number }[] = [];
  values.forEach((value, at) => {
    if (isKnown(value)) points.push({ at, value });
  });
  const count = points.length;
  const gaps = values.length - count;
  const last = points[count - 1]?.value;
  if (last === undefined) return { count, gaps };
  const sorted = points.map((point) => point.value).sort((a, b) => a - b);
  const min = sorted[0] ?? last;
  const max = sorted[count - 1] ?? last;
  const mean = sorted.reduce((sum, value) => sum + value / count, 0);
  // Rounding must not move the average outside the range of values.
  const avg = Math.min(Math.max(mean, min), max);
  const p95 = sorted[Math.ceil(count * 0.95) - 1] ?? max;
  const numbers = { count, gaps, min, avg, p95, max, last };
  const middle = points.reduce((sum, point) => sum + point.at / count, 0);
  let covariance = 0;
  let variance = 0;
  for (const { at, value } of points) {
    covariance += (at - middle) * (value - avg);
    variance += (at - middle) ** 2;
  }
  return variance > 0 ? { ...numbers, trend: covariance / variance } : numbers;
}
