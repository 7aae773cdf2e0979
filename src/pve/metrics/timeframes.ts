/** The metrics histories that Proxmox VE keeps: how far back each reaches, and at what resolution. */

import { atLeast, type Release } from '../../api/release.ts';
import { DAY, HOUR, MINUTE } from '../../util/time/durations.ts';
import type { Timeframe } from './read-metrics.ts';

interface Archive {
  readonly timeframe: Timeframe;
  /** The seconds that one point stands for. */
  readonly interval: number;
  readonly points: number;
}

const BEFORE_9: readonly Archive[] = [
  { timeframe: 'hour', interval: MINUTE, points: 70 },
  { timeframe: 'day', interval: 30 * MINUTE, points: 70 },
  { timeframe: 'week', interval: 3 * HOUR, points: 70 },
  { timeframe: 'month', interval: 12 * HOUR, points: 70 },
  { timeframe: 'year', interval: 7 * DAY, points: 70 },
];

const SINCE_9: readonly Archive[] = [
  { timeframe: 'hour', interval: MINUTE, points: 60 },
  { timeframe: 'day', interval: MINUTE, points: 1440 },
  { timeframe: 'week', interval: 30 * MINUTE, points: 336 },
  { timeframe: 'month', interval: 30 * MINUTE, points: 1440 },
  { timeframe: 'year', interval: 6 * HOUR, points: 1440 },
];

/** A few missing minutes at the start are better than a coarser history of the whole period. */
const MAX_MISSING_S = 5 * MINUTE;

/** The finest history that reaches back to a time, or else the year's. Times are in seconds since the epoch. */
export function finestTimeframe(release: Release, from: number, now: number): Timeframe {
  const archives = atLeast(release, '9.0') ? SINCE_9 : BEFORE_9;
  return archives.find(({ interval, points }) => now - from - MAX_MISSING_S <= interval * points)?.timeframe ?? 'year';
}
