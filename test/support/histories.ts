/** Made-up metrics histories, for the tests of what is read from them. */

import type { Point } from '../../src/pve/metrics/read-metrics.ts';
import type { Task } from '../../src/pve/tasks/read-tasks.ts';
import { HOUR, MINUTE } from '../../src/util/time/durations.ts';

/** Midnight UTC, where every history ends. */
export const END = Date.UTC(2026, 10, 30) / 1000;

export const GRIDS = {
  hour: { interval: MINUTE, count: 60 },
  day: { interval: MINUTE, count: 1440 },
  week: { interval: 30 * MINUTE, count: 336 },
  oldDay: { interval: 30 * MINUTE, count: 70 },
  oldWeek: { interval: 3 * HOUR, count: 70 },
};

/** The values of the minute that began so many hours before the end; undefined if nothing was recorded. */
export type Minutes = (hoursAgo: number) => Readonly<Record<string, number>> | undefined;

/** Consolidates minutes as RRD does: a point is labelled with the end of its interval, and is empty if half of that is. */
export function historyOf(grid: keyof typeof GRIDS, minuteAt: Minutes): readonly Point[] {
  const { interval, count } = GRIDS[grid];
  return Array.from({ length: count }, (_, index) => {
    const time = END - (count - 1 - index) * interval;
    const all = Array.from({ length: interval / MINUTE }, (_, n) => minuteAt((END - time + (n + 1) * MINUTE) / HOUR));
    const known = all.filter((minute) => minute !== undefined);
    const names = known.length * 2 < all.length ? [] : Object.keys(known[0] ?? {});
    const each = (join: (values: number[]) => number) =>
      new Map(names.map((name) => [name, join(known.map((minute) => minute[name] ?? 0))]));
    return {
      time,
      values: each((values) => values.reduce((sum, value) => sum + value) / values.length),
      highest: each((values) => Math.max(...values)),
    };
  });
}

/** Whether a minute lies between two numbers of hours ago. */
export function between(hoursAgo: number, from: number, to: number): boolean {
  return hoursAgo <= from && hoursAgo > to;
}

export function hoursBefore(time: number): number {
  return (END - time) / HOUR;
}

/** A task of pve1 that ran between two numbers of hours ago. */
export function taskOf(type: string, id: string | undefined, from: number, to: number, fields: Partial<Task> = {}): Task {
  const times = { start: END - from * HOUR, end: END - to * HOUR };
  return {
    upid: `${type}:${id}:${from}`,
    node: 'pve1',
    type,
    id,
    user: 'root@pam',
    state: 'ok',
    status: 'OK',
    ...times,
    ...fields,
  };
}
