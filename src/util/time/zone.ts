/** Time zones. A local time is written as the seconds since the epoch at which a clock in UTC shows the same. */

import { DAY, HOUR, MINUTE } from './durations.ts';

const QUARTER_S = 15 * MINUTE;

export interface TimeZone {
  readonly name: string;
  /** How many seconds local time was ahead of UTC at a given time. */
  offsetAt(time: number): number;
}

export const UTC: TimeZone = { name: 'UTC', offsetAt: () => 0 };

export function fixedZone(offset: number): TimeZone {
  return { name: offsetText(offset), offsetAt: () => offset };
}

/** Undefined for a name that this computer doesn't know. */
export function zoneNamed(timeZone: string): TimeZone | undefined {
  // A shortcut, because loading the tables of zones takes a while.
  if (timeZone.endsWith('UTC')) return UTC;
  let format: Intl.DateTimeFormat;
  try {
    // Some builds of Node.js, such as Alpine's, have only English. This gives `Dec 25, 2026, 03:00:00`.
    format = new Intl.DateTimeFormat('en-US', { timeZone, dateStyle: 'medium', timeStyle: 'medium', hourCycle: 'h23' });
  } catch (thrown) {
    if (thrown instanceof RangeError) return undefined;
    throw thrown;
  }
  // Formatting is slow, and offsets change only on the quarter of an hour.
  const offsets = new Map<number, number>();
  return {
    name: timeZone,
    offsetAt(time) {
      const quarter = Math.floor(time / QUARTER_S) * QUARTER_S;
      const offset = offsets.get(quarter) ?? Date.parse(`${format.format(quarter * 1000)} UTC`) / 1000 - quarter;
      offsets.set(quarter, offset);
      return offset;
    },
  };
}

/**
 * A server's zone, from its name and from what its clock shows at a given time. The clock wins if they differ, because the zone
 * data of Node.js can be years old. Undefined if neither is known.
 */
export function zoneOfClock(name: string | undefined, time: number | undefined, local: number | undefined): TimeZone | undefined {
  if (time === undefined || local === undefined) return name === undefined ? undefined : zoneNamed(name);
  const named = zoneNamed(name ?? UTC.name);
  const offset = Math.round((local - time) / MINUTE) * MINUTE;
  return named?.offsetAt(time) === offset ? named : fixedZone(offset);
}

export function toLocal(time: number, zone: TimeZone): number {
  return time + zone.offsetAt(time);
}

/**
 * Converts a local time to a timestamp. When summer time ends, an hour comes twice: this gives the first. When it begins, a
 * skipped time is taken an hour later.
 */
export function fromLocal(local: number, zone: TimeZone): number {
  const early = local - zone.offsetAt(local - DAY);
  const late = local - zone.offsetAt(local + DAY);
  return [early, late].find((time) => toLocal(time, zone) === local) ?? early;
}

/** Such as `2026-12-25 03:00`. */
export function localMinute(time: number, zone: TimeZone): string {
  return new Date(toLocal(time, zone) * 1000).toISOString().slice(0, 16).replace('T', ' ');
}

/** Such as `UTC+1` or `UTC-3:30`. */
export function offsetText(offset: number): string {
  if (offset === 0) return 'UTC';
  const hours = Math.floor(Math.abs(offset) / HOUR);
  const minutes = Math.round((Math.abs(offset) % HOUR) / MINUTE);
  return `UTC${offset < 0 ? '-' : '+'}${hours}${minutes === 0 ? '' : `:${String(minutes).padStart(2, '0')}`}`;
}
