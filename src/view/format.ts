/** Formats numbers, times and names for the views. */

import { formatDuration, thousands } from '../answer/units.ts';
import { DAY, MINUTE } from '../util/time/durations.ts';
import type { Period } from '../util/time/period.ts';
import { offsetText } from '../util/time/zone.ts';
import { capitalise } from '../util/words/capitalise.ts';

/** Formats an approximate duration: `5 days`, `10 weeks`, `4 months`. */
export function roughDuration(seconds: number): string {
  const days = Math.round(seconds / DAY);
  if (days < 1) return seconds <= 0 ? 'now' : 'today';
  if (days < 14) return count(days, 'day');
  if (days < 84) return count(Math.round(days / 7), 'week');
  return count(Math.round(days / 30.4), 'month');
}

/** Formats an age in at most five characters: `19 h`, `162 d`, `4.8 y`. */
export function age(seconds: number): string {
  const years = seconds / (365 * DAY);
  return years < 2 ? formatDuration(seconds) : `${years.toFixed(years < 10 ? 1 : 0)} y`;
}

/** A number with its noun: `1 guest`, `5,000 guests`. */
export function count(number: number, singular: string, plural = `${singular}s`): string {
  return `${thousands(number)} ${number === 1 ? singular : plural}`;
}

/** Formats a time as `17 December 2026, 06:47`. Here and below, the zone is the reader's unless one is given. */
export function dateTime(epochSeconds: number, month: 'long' | 'short' = 'long', timeZone?: string): string {
  const date = new Date(epochSeconds * 1000).toLocaleDateString('en-GB', { day: 'numeric', month, year: 'numeric', timeZone });
  return `${date}, ${clockTime(epochSeconds, timeZone)}`;
}

/** Formats a time of day as `06:47`. */
export function clockTime(epochSeconds: number, timeZone?: string): string {
  return new Date(epochSeconds * 1000).toLocaleTimeString('en-GB', { timeStyle: 'short', hourCycle: 'h23', timeZone });
}

/** The reader's offset at that time, such as `UTC+1`. With it, a time that is pasted into `since=` means the same moment. */
export function offsetAt(epochSeconds: number): string {
  return offsetText(-new Date(epochSeconds * 1000).getTimezoneOffset() * MINUTE);
}

/** Formats a time in a list as `17 Dec, 06:47 UTC+1`. It avoids `Intl`, which would take a second for a busy week's events. */
export function shortTime(epochSeconds: number, hasSeconds = false): string {
  const date = new Date(epochSeconds * 1000);
  const month = date.toDateString().slice(4, 7);
  const clock = date.toTimeString().slice(0, hasSeconds ? 8 : 5);
  return `${date.getDate()} ${month}, ${clock} ${offsetAt(epochSeconds)}`;
}

/** Formats a period as `4 Jan, 23:00 to 5 Jan, 02:00 UTC+1`. It repeats neither the date nor the offset, if they stay the same. */
export function shortPeriod({ from, to }: Period, hasYear = false): string {
  const format = (at: number): string => (hasYear ? `${dateTime(at, 'short')} ${offsetAt(at)}` : shortTime(at));
  const [start, end] = [format(from), format(to)];
  if (start === end) return start;
  const isSameDay = start.split(',')[0] === end.split(',')[0];
  const isSameOffset = offsetAt(from) === offsetAt(to);
  return `${isSameOffset ? start.replace(/ UTC.*/, '') : start} to ${isSameDay ? end.replace(/.*, /, '') : end}`;
}

/** Sorts `pve2` before `pve10`. */
export function byName(a: string, b: string): number {
  return a.localeCompare(b, 'en', { numeric: true });
}

/** Sorts `true` before `false`. */
export function trueFirst(a: boolean, b: boolean): number {
  return Number(b) - Number(a);
}

/** Turns a key or an enum value into words: `no-job` becomes `No job`. */
export function plainWords(key: string): string {
  return capitalise(key.replace(/[-_]/g, ' '));
}
