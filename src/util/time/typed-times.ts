/** Reads periods and dates as people type them. */

import { DAY, HOUR, MINUTE } from './durations.ts';

const UNITS: readonly (readonly [name: RegExp, seconds: number])[] = [
  [/^(?:s|secs?|seconds?)$/, 1],
  [/^(?:m|mins?|minutes?)$/, MINUTE],
  [/^(?:h|hrs?|hours?)$/, HOUR],
  [/^(?:d|days?)$/, DAY],
  [/^(?:w|wks?|weeks?)$/, 7 * DAY],
  [/^(?:mos?|months?)$/, 30 * DAY],
  [/^(?:y|yrs?|years?)$/, 365 * DAY],
];

/** Parses a length of time such as `90m`, `1h30m`, `90 days`, `a year` or `PT2H`. */
export function secondsIn(text: string): number | undefined {
  const typed = text.trim().toLowerCase();
  // In ISO 8601, an M before the T means months.
  const plain = typed
    .replace(/^half an? /, '0.5')
    .replace(/^an? /, '1')
    .replace(/^p([\dymwd]*)t?/, (_, days: string) => days.replace('m', 'mo'));
  const lengths = plain.split(/(?<=[a-z])\s*(?=\d)/).map((term) => {
    const [, amount, unit = ''] = /^(\d+(?:\.\d+)?)\s*([a-z]+)$/.exec(term) ?? [];
    return Number(amount) * (UNITS.find(([name]) => name.test(unit))?.[1] ?? Number.NaN);
  });
  const seconds = lengths.reduce((sum, length) => sum + length);
  return Number.isNaN(seconds) ? undefined : seconds;
}

/** How long ago, in seconds: `now`, `2h`, `2 hours ago`, `last 24h`, `past week` or `now-2h`. Takes lower case. */
export function ageIn(text: string): number | undefined {
  if (text === 'now') return 0;
  const [, recent] = /^(?:last|past) (.+)$/.exec(text) ?? [];
  if (recent !== undefined) return secondsIn(recent) ?? secondsIn(`1 ${recent}`);
  return secondsIn(text.replace(/^(?:now ?)?-|ago$/, ''));
}

const MONTHS = 'january february march april may june july august september october november december'.split(' ');

/**
 * The days that a date can mean, as `2027-01-31`. There are two for `01/02/2027`, since either number can be the month, and none
 * for what is no date. The year must have four digits. Dots put the day first.
 */
export function daysMeant(text: string): readonly string[] {
  const parts = text
    .trim()
    .toLowerCase()
    .split(/[\s,./-]+/);
  if (parts.length !== 3) return [];
  const [first = '', second = '', third = ''] = parts;
  const candidates = isYear(first) ? [dayOf(first, second, third)] : [dayOf(third, second, first), dayOf(third, first, second)];
  const days = [...new Set(candidates.flatMap((day) => day ?? []))];
  const isDotted = /^\d+\. ?\d/.test(text.trim());
  return isDotted ? days.slice(0, 1) : days;
}

export function ambiguityText(days: readonly string[]): string {
  return `can mean ${days.join(' or ')}; write the one that you mean`;
}

export function isoDay(epochMs: number): string {
  return new Date(epochMs).toISOString().slice(0, 10);
}

function isYear(part: string): boolean {
  return /^\d{4}$/.test(part);
}

function dayOf(year: string, month: string, day: string): string | undefined {
  const monthAt = monthIndex(month);
  const dayInMonth = Number(/^(\d{1,2})(?:st|nd|rd|th)?$/.exec(day)?.[1]);
  if (!isYear(year)) return undefined;
  const date = new Date(Date.UTC(Number(year), monthAt, dayInMonth));
  // A day or month that doesn't exist rolls over into the next.
  return date.getUTCMonth() === monthAt ? isoDay(date.getTime()) : undefined;
}

function monthIndex(part: string): number {
  if (/^\d{1,2}$/.test(part)) return Number(part) - 1;
  return part.length < 3 ? -1 : MONTHS.findIndex((name) => name.startsWith(part));
}
