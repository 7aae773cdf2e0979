/**
 * Reads a moment in the past as people type it: `last night`, `monday`, `Dec 24 03:00`, `now-2h`, `2026-12-24T03:00Z`. A
 * "local time" is a timestamp plus its zone's offset, so that each local midnight is a multiple of `DAY`.
 */

import { DAY, HOUR, MINUTE } from './durations.ts';
import { ageIn, daysMeant } from './typed-times.ts';
import { fixedZone, fromLocal, type TimeZone, toLocal, UTC, zoneNamed } from './zone.ts';

export interface Moment {
  /** In seconds since the epoch. For a day, or a part of one, its start. */
  readonly at: number;
  /** The midnight of its day, as a local time. */
  readonly day?: number;
  /** In seconds after that midnight, as typed: the clocks may have skipped it. */
  readonly timeOfDay?: number;
  /** Set for a day, or a part of one. */
  readonly end?: number;
  /** How it was typed: an `age` is `2h ago`, a `time` is `monday 03:00`, and a `clock` is `03:00` without a day. */
  readonly form: 'age' | 'time' | 'clock' | 'day' | 'part of a day';
  readonly zone?: TimeZone;
  /** Where its zone came from, if the text names none. */
  readonly assumed?: 'local' | 'UTC' | undefined;
}

/** Hours ahead of UTC. */
const ZONES = new Map([
  ...Object.entries({ z: 0, utc: 0, gmt: 0, wet: 0, west: 1, bst: 1, cet: 1, cest: 2, eet: 2, eest: 3 }),
  ...Object.entries({ edt: -4, est: -5, cdt: -5, cst: -6, mdt: -6, mst: -7, pdt: -7, pst: -8 }),
  ...Object.entries({ sast: 2, msk: 3, ist: 5.5, hkt: 8, jst: 9, kst: 9 }),
  ...Object.entries({ awst: 8, acst: 9.5, aest: 10, acdt: 10.5, aedt: 11, nzst: 12, nzdt: 13 }),
]);
/** What these abbreviations mean on nodes in China, Ireland, Israel and the Philippines. */
const OTHER_ZONE_MEANINGS: Readonly<Record<string, readonly number[]>> = { cst: [8], ist: [1, 2], pst: [8] };
/** Matches `cet`, `europe/berlin`, `+01:00` or `utc-5`. */
const ZONE = `(?<zone>${[...ZONES.keys()].join('|')}|[a-z]+/[a-z_/]+)?(?:(?<sign>[+-])(?<hours>\\d\\d?):?(?<minutes>\\d\\d)?)?`;
/** Matches `3pm`, `03:00` or `03:00:15.5`, but not a bare number. */
const TIME =
  '(?<hour>[01]?\\d|2[0-4])(?=:| ?[ap]m)(?::(?<minute>[0-5]\\d))?(?::(?<second>[0-5]\\d)(?:\\.\\d+)?)? ?(?<half>[ap]m\\b)?';
/**
 * Finds a time with its optional zone, as a word or after the `t` of an ISO time.
 * For example `monday at 3pm cet`, `2026-12-24t03:00z`.
 */
const CLOCK = new RegExp(`(?:^| |(?<=\\d)t)(?:at )?${TIME} ?${ZONE}(?= |$)`);

/** From and to, in hours after midnight. They are generous, because people remember roughly. */
const PARTS_OF_DAY = new Map([
  ['morning', { from: 0, to: 12 }],
  ['afternoon', { from: 12, to: 18 }],
  ['evening', { from: 18, to: 24 }],
  ['night', { from: 18, to: 32 }],
]);
const DAYS_BACK = new Map(Object.entries({ tomorrow: -1, today: 0, yesterday: 1, 'day before yesterday': 2 }));
/**
 * A date without a year can lie this far ahead before it means last year's. `until` is exclusive, so people name future
 * days.
 */
const MAX_FUTURE_S = 7 * DAY;
const WEEKDAYS = 'sunday monday tuesday wednesday thursday friday saturday'.split(' ');
/** Reduces everyday phrases to the forms that are parsed below. */
const REWRITES: readonly (readonly [RegExp, string])[] = [
  [/\b(?:on|the|of|and|since|about|around|earlier|early|late) /g, ''], // `since the weekend`
  [/([ap])\.m\.?/, '$1m'], // `3 p.m.`
  [/\bat (\d\d?)$/, '$1:00'], // `monday at 3`
  [/\blast (?=night|evening)/, 'yesterday '], // `last night`
  [/\bthis (?=morning|afternoon|evening)/, 'today '], // `this morning`
  [/\b(?:to|over)night\b/, 'night'], // `overnight`
  [/^(?:this |last )?weekend$/, 'saturday'], // `last weekend`
  [/\bthis week\b/, 'monday'],
  [/\bnoon\b/, '12:00'],
  [/\bmidnight\b/, '0:00'],
];

/**
 * Words, clock times and dates without a year are local, and mean the latest such moment. A full date without a zone is in UTC.
 *
 * @returns what the text can mean: nothing if it is no time, and two moments for `01/02/2027`
 */
export function momentsMeant(text: string, now: number, localZone: TimeZone): readonly Moment[] {
  // Grafana writes months as M, and minutes as m.
  const typed = text
    .trim()
    .replace(/^(now ?- ?\d+)M$/, '$1mo') // `now-2M`
    .toLowerCase()
    .replace(/\s+/g, ' ');
  const plain = REWRITES.reduce((words, [pattern, replacement]) => words.replace(pattern, replacement), typed);
  const age = ageIn(plain);
  if (age !== undefined) return [{ at: Math.floor(now - age), form: 'age' }];
  // A Unix timestamp, in seconds or milliseconds: `@1790000000`, `1790000000000`
  const [, seconds] = /^@?(\d{9,10})(?:\d{3})?$/.exec(typed) ?? [];
  if (seconds !== undefined) return [{ at: Number(seconds), form: 'time' }];
  return parseDayAndTime(plain, now, localZone);
}

/** Parses any combination of a day, a part of a day and a clock time, such as `yesterday evening 8:30`. */
function parseDayAndTime(plain: string, now: number, localZone: TimeZone): readonly Moment[] {
  const clock = CLOCK.exec(plain)?.groups;
  const words = plain.replace(CLOCK, ' ').split(/[ ,]+/).filter(Boolean);
  const partOfDay = PARTS_OF_DAY.get(words.at(-1) ?? '');
  const dayText = (partOfDay === undefined ? words : words.slice(0, -1)).join(' ');
  if (dayText === '' && clock === undefined && partOfDay === undefined) return [];
  const isFullDate = /\d{4}/.test(dayText);
  const hasZone = clock?.['zone'] !== undefined || clock?.['sign'] !== undefined;
  const assumed = isFullDate ? 'UTC' : 'local';
  const assumedZone = isFullDate ? UTC : localZone;
  const zone = hasZone ? parseZone(clock, localZone.offsetAt(now)) : assumedZone;
  if (zone === undefined) return [];

  const secondsIntoDay = clock === undefined ? (partOfDay?.from ?? 0) * HOUR : timeOfDay(clock, partOfDay);
  // Without a day, take the latest on which that time has passed: today, or else yesterday.
  const midnights =
    dayText === '' ? [midnightOf(toLocal(now, zone) - secondsIntoDay)] : midnightsMeant(dayText, midnightOf(toLocal(now, zone)));
  return midnights.map((midnight) => {
    const moment = {
      at: fromLocal(midnight + secondsIntoDay, zone),
      day: midnight,
      timeOfDay: secondsIntoDay,
      zone,
      assumed: hasZone ? undefined : assumed,
    } as const;
    if (clock !== undefined) return { ...moment, form: dayText === '' ? 'clock' : 'time' };
    const end = fromLocal(midnight + (partOfDay?.to ?? 24) * HOUR, zone);
    return { ...moment, end, form: partOfDay === undefined ? 'day' : 'part of a day' };
  });
}

type ClockGroups = Readonly<Partial<Record<string, string>>>;

function parseZone({ zone = 'z', sign, hours = '0', minutes = '0' }: ClockGroups, localOffset: number): TimeZone | undefined {
  // An ambiguous abbreviation gets its other meaning if that is the local zone's offset.
  const hoursAhead = OTHER_ZONE_MEANINGS[zone]?.find((ahead) => ahead * HOUR === localOffset) ?? ZONES.get(zone);
  if (hoursAhead === undefined) return zoneNamed(zone);
  const offset = Number(hours) * HOUR + Number(minutes) * MINUTE;
  if (offset >= DAY) return undefined;
  return fixedZone(hoursAhead * HOUR + (sign === '-' ? -offset : offset));
}

/** In seconds after midnight. The small hours of a night belong to the next day, and 8:30 in the evening is 20:30. */
function timeOfDay(
  { hour = '0', minute = '0', second = '0', half }: ClockGroups,
  partOfDay: { readonly from: number; readonly to: number } | undefined,
): number {
  const pmOffset = half === 'pm' ? 12 : 0;
  const hours = half === undefined ? Number(hour) : (Number(hour) % 12) + pmOffset;
  const canBePm = half === undefined && !hour.startsWith('0');
  // Try the hour as typed, as p.m. and on the next day, and take the first that lies within the part of the day.
  const candidates = canBePm ? [hours, hours + 12, hours + 24] : [hours, hours + 24];
  const hourOfDay =
    candidates.find((candidate) => partOfDay !== undefined && candidate >= partOfDay.from && candidate <= partOfDay.to) ?? hours;
  return hourOfDay * HOUR + Number(minute) * MINUTE + Number(second);
}

function midnightOf(time: number): number {
  return Math.floor(time / DAY) * DAY;
}

/** Returns the starts of the days that `yesterday`, `3 days ago`, `last monday` or a date can mean, as local times. */
function midnightsMeant(dayText: string, today: number): readonly number[] {
  const daysAgo = DAYS_BACK.get(dayText) ?? /^(\d{1,3}) days? ago$/.exec(dayText)?.[1];
  if (daysAgo !== undefined) return [today - Number(daysAgo) * DAY];
  // `last monday`, `thu dec 24`
  const [, lastPrefix, firstWord = '', date = ''] = /^(last )?(\S+) ?(.*)$/.exec(dayText) ?? [];
  const weekday = firstWord.length < 3 ? -1 : WEEKDAYS.findIndex((name) => name.startsWith(firstWord));
  if (weekday < 0) return midnightsOfDate(dayText, today + MAX_FUTURE_S);
  // Logs put the weekday before the date.
  if (date !== '') return midnightsOfDate(date, today + MAX_FUTURE_S);
  const latest = lastPrefix === undefined ? today : today - DAY;
  const daysBack = (new Date(latest * 1000).getUTCDay() - weekday + 7) % 7;
  return [latest - daysBack * DAY];
}

/** Returns the starts of the days that a date can mean. Without a year, it is the last such day up to `latest`. */
function midnightsOfDate(date: string, latest: number): readonly number[] {
  const midnights = (text: string): number[] => daysMeant(text).map((day) => Date.parse(day) / 1000);
  if (/\d{4}/.test(date)) return midnights(date);
  const year = new Date(latest * 1000).getUTCFullYear();
  const inLastYear = midnights(`${date} ${year - 1}`);
  // `01/02` has two meanings, in the same order in both years. Replace each that is too late with last year's.
  return midnights(`${date} ${year}`).flatMap((midnight, index) => (midnight <= latest ? midnight : (inLastYear[index] ?? [])));
}
