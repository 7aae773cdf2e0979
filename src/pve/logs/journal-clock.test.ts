import { expect, test } from 'vitest';
import { zoneNamed } from '../../util/time/zone.ts';
import { pageClock } from './journal-clock.ts';

const seconds = (iso: string): number => Date.parse(`${iso}Z`) / 1000;

/** Each case has a zone, and the lines of a page with the UTC time that they stand for. */
test.each<[string, string | undefined, Record<string, string> | [string, string][]]>([
  ['new year', 'Europe/Berlin', { 'Dec 31 23:59:59': '2026-12-31T22:59:59', 'Jan 01 00:00:01': '2026-12-31T23:00:01' }],
  ['new year, west of UTC', 'America/New_York', { 'Dec 31 20:00:00': '2027-01-01T01:00:00' }],
  ['summer time begins', 'Europe/Berlin', { 'Mar 29 01:59:00': '2026-03-29T00:59:00', 'Mar 29 03:01:00': '2026-03-29T01:01:00' }],
  [
    'summer time ends',
    'Europe/Berlin',
    [
      ['Oct 25 02:10:00', '2026-10-25T00:10:00'],
      ['Oct 25 02:50:00', '2026-10-25T00:50:00'],
      ['Oct 25 02:10:00', '2026-10-25T01:10:00'],
      ['Oct 25 02:55:00', '2026-10-25T01:55:00'],
      ['Oct 25 03:05:00', '2026-10-25T02:05:00'],
    ],
  ],
  ['a page that begins in the repeated hour', 'Europe/Kyiv', { 'Oct 25 03:30:00': '2026-10-25T01:30:00' }],
  [
    'eight months switched off',
    'Europe/Berlin',
    { 'Jan 10 12:00:00': '2026-01-10T11:00:00', 'Sep 10 12:00:00': '2026-09-10T10:00:00' },
  ],
  ['a leap day', 'Europe/Berlin', { 'Feb 29 12:00:00': '2028-02-29T11:00:00' }],
  [
    'a clock that is stepped back into last year',
    'Europe/Berlin',
    {
      'Jan 05 10:00:00': '2027-01-05T09:00:00',
      'Dec 20 10:00:00': '2026-12-20T09:00:00',
      'Jan 05 10:05:00': '2027-01-05T09:05:00',
    },
  ],
  [
    'a page that begins while the clock is years behind',
    'Europe/Berlin',
    {
      'Apr 14 10:00:00': '2019-04-14T08:00:00',
      'Apr 15 10:00:00': '2019-04-15T08:00:00',
      'Nov 30 10:00:00': '2026-11-30T09:00:00',
    },
  ],
  ['an unknown zone', undefined, { 'Nov 30 23:30:00': '2026-11-30T18:00:00', 'Dec 01 05:30:00': '2026-12-01T00:00:00' }],
])('%s', (_name, zone, page) => {
  const lines = Array.isArray(page) ? page : Object.entries(page);
  const times = lines.map(([, iso]) => seconds(iso));
  const timeOf = pageClock({ first: (times[0] ?? 0) + 0.4, last: times.at(-1) ?? 0 }, zoneNamed(zone ?? 'Mars/Olympus'));
  expect(lines.map(([clock]) => timeOf(clock))).toEqual(times);
});

test("cron's hourly line shows that the hour has come twice, although the time never goes back", () => {
  const span = { first: seconds('2026-10-25T00:17:01'), last: seconds('2026-10-25T01:30:00') };
  const timeOf = pageClock(span, zoneNamed('Europe/Berlin'));
  const times = [timeOf('Oct 25 02:17:01', true), timeOf('Oct 25 02:17:01', true), timeOf('Oct 25 02:30:00')];
  expect(times).toEqual([span.first, seconds('2026-10-25T01:17:01'), span.last]);
});
