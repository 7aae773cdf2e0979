/**
 * What a guest used on average in the last 30 days. Every guest's use is divided by the same 30 days, so that the averages
 * of several guests can be added up.
 */

import type { Guest } from '../../pve/inventory/inventory.ts';
import { intervalsOf, type Point } from '../../pve/metrics/read-metrics.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import type { Period } from '../../util/time/period.ts';

export const MONTH = 30 * DAY;

/** The interval of a month's points before Proxmox VE 9. */
const COARSE_INTERVAL = 12 * HOUR;

export interface MonthlyUse {
  /** The number of busy CPUs. */
  readonly cpus: number;
  /** In bytes. Undefined if the history has measurements, but none of the memory. */
  readonly memory: number | undefined;
}

/**
 * Returns undefined if Proxmox VE has recorded no history of the guest, or one that can't show that it went unused. Times are
 * in seconds since the epoch.
 *
 * @param createdAt earlier points belong to another guest that had the VMID; 0 if unknown
 */
export function averageMonthlyUse(
  guest: Guest,
  points: readonly Point[],
  createdAt: number,
  now: number,
): MonthlyUse | undefined {
  if (!isRecorded(guest, points)) return undefined;
  const start = Math.max(createdAt, now - MONTH);
  const ownIntervals = intervalsOf(points).filter(({ to }) => to > start);
  const wasSeenRunning = ownIntervals.some(({ point }) => point.values.has('cpu'));
  const mayHaveRunUnseen = isCoarse(points) && !guest.template;
  if (!wasSeenRunning && mayHaveRunUnseen) return undefined;
  let cpuSeconds = 0;
  let byteSeconds = 0;
  for (const interval of ownIntervals) {
    const end = interval === ownIntervals.at(-1) ? endOfNewest(interval, now) : interval.to;
    const seconds = Math.max(0, Math.min(end, now) - Math.max(interval.from, start));
    const { values } = interval.point;
    cpuSeconds += (values.get('cpu') ?? 0) * (values.get('maxcpu') ?? guest.maxCpu ?? 0) * seconds;
    byteSeconds += (values.get('mem') ?? 0) * seconds;
  }
  const lacksMemory = hasSeries(points, 'cpu') && !hasSeries(points, 'mem');
  return { cpus: cpuSeconds / MONTH, memory: lacksMemory ? undefined : Math.round(byteSeconds / MONTH) };
}

/**
 * Whether a history's points span 12 hours or more. Such a point is empty if the guest was off for over half of it, and otherwise reads as
 * if the guest had run throughout.
 */
export function isCoarse(points: readonly Point[]): boolean {
  const [first] = intervalsOf(points.slice(0, 2));
  return first !== undefined && first.to - first.from >= COARSE_INTERVAL;
}

/** A guest that was off has points without values. One that has run for a day must have left some. */
function isRecorded({ uptime = 0 }: Guest, points: readonly Point[]): boolean {
  if (points.length === 0) return false;
  return uptime < DAY || hasSeries(points, 'cpu');
}

function hasSeries(points: readonly Point[], name: string): boolean {
  return points.some(({ values }) => values.has(name));
}

/** The newest point also stands for the time since, which has no average yet. A history can lag by up to two intervals. */
function endOfNewest({ from, to }: Period, now: number): number {
  const isCurrent = now - to <= 2 * (to - from);
  return isCurrent ? now : to;
}
