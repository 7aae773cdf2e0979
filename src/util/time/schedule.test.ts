import fc from 'fast-check';
import { expect, test } from 'vitest';
import { allowedAge, createDueTest, dependsOnZone, longestPause, runsWithin } from './schedule.ts';

const M = 60;
const H = 60 * M;
const D = 24 * H;

test.each<[string, number | undefined]>([
  // Minutes only.
  ['*', M],
  ['*/15', 15 * M],
  ['0/5', 5 * M],
  ['3/5', 5 * M],
  ['3/20', 20 * M],
  ['10,40', 30 * M],
  ['5', H],
  // Hours and minutes.
  ['*:*', M],
  ['*:0/30', 30 * M],
  ['*/1:00', H],
  ['0/6:00', 6 * H],
  ['*/2:30', 2 * H],
  ['02:00', D],
  ['21:00:00', D],
  ['2,22:30', 20 * H],
  ['8:00/15', 23 * H + 15 * M],
  ['12,14,16,18,20,22:5', 14 * H],
  ['12/2:5', 14 * H],
  ['8..17:0/15', 14 * H + 15 * M],
  ['*:*:0/20', 20],
  // Weekdays.
  ['sun', 7 * D],
  ['SAT 03:30', 7 * D],
  ['monday 03:30', 7 * D],
  ['mon,thu 22:15', 4 * D],
  ['mon..fri', 3 * D],
  ['mon..fri 21:30', 3 * D],
  ['fri..mon 21:30', 4 * D],
  ['mon 0/12:00', 6 * D + 12 * H],
  ['mon..wed 30/10', 4 * D + 40 * M],
  ['mon..fri 8..17,22:0/15', 2 * D + 9 * H + 15 * M],
  ['fri 12..13:5/20', 6 * D + 22 * H + 20 * M],
  // Dates.
  ['*-05', 31 * D],
  ['*-*-1 04:00', 31 * D],
  ['*-*-01,15 04:00', 17 * D],
  ['*-12-31 23:50', 366 * D],
  ['sat *-1..7 15:00', 35 * D],
  // Keywords.
  ['minutely', M],
  ['hourly', H],
  ['Daily', D],
  ['weekly', 7 * D],
  ['monthly', 31 * D],
  ['quarterly', 92 * D],
  ['semiannually', 184 * D],
  ['semi-annually', 184 * D],
  ['yearly', 366 * D],
  ['annually', 366 * D],
  // Other spellings.
  ['02:00 UTC', D],
  ['daily UTC', D],
  ['sat02:00', 7 * D],
  ['2026-*-* 02:00', D],
  ['2026..2030-*-01', 31 * D],
  ['*/0', H],
  ['0/0:00', D],
  // A step that overshoots skips the first run of the next hour or day.
  ['*/5:00', 9 * H],
  ['*/7:00', 10 * H],
  ['*/25', 35 * M],
  ['3/25', 35 * M],
  ['0..23/5:00', 5 * H],
  ['mon */5:00', 6 * D + 4 * H],
  ['*-*-1/7 04:00', 10 * D],
  ['*-*-1,15 04:00', 17 * D],
  // Rare days.
  ['fri *-*-13', 427 * D],
  ['*-02-29', 1461 * D],
  // Schedules that run only once, or never.
  ['2015-10-21', undefined],
  ['2026-01-01 04:00', undefined],
  ['*-02-30', undefined],
])('%j: at most %s s between runs', (schedule, seconds) => {
  expect(longestPause(schedule)).toBe(seconds);
});

test.each(
  ['', 'x', 'sometimes', 'so 02:00', 'mon..', 'mon..wed..fri', 'mon tue 02:00', '25:00', '12:75', '1:2:3:4', '20..10:00'].concat([
    'UTC',
    '*-13-01',
    '*-*-32',
    '1-2-3-4',
    '*-1 1 1',
    '02:00 mon',
    'constructor',
  ]),
)('rejects %j', (schedule) => {
  expect(longestPause(schedule)).toBeUndefined();
});

test.each([
  ['02:00', 'mon..fri 06:00-20:00', 'never'],
  ['mon..fri 10:00', 'mon..fri 06:00-20:00', 'always'],
  ['10:00', 'mon..fri 06:00-20:00', 'sometimes'],
  ['hourly', '06:00-20:00', 'sometimes'],
  ['08:00', '08:00-21:00', 'always'],
  ['20:59', '08:00-21:00', 'always'],
  ['21:00', '08:00-21:00', 'never'],
  ['21:00', '8-21', 'never'],
  ['sat 10:00', 'sat,sun 10-14:30', 'always'],
  ['23:30', '00:00-23:59', 'always'],
  // Proxmox VE refuses these windows.
  ['21:00', '08:00-24:00', undefined],
  ['21:00', '21:00', undefined],
  ['10:00 UTC', '06:00-20:00', undefined],
  ['whenever', '06:00-20:00', undefined],
  ['02:00', '22:00-06:00', undefined],
  ['02:00', 'at night', undefined],
])('runs at %s within %s: %s', (schedule, hours, expected) => {
  expect(runsWithin(schedule, hours)).toBe(expected);
});

const SEEDED = { seed: 1, numRuns: 40 };

test('any text gives a positive pause or none, and an allowed age above it', () => {
  const pieces = ['*', '/', '..', ',', ':', '-', ' ', '0', '5', '23', '59', '99', '2026', 'mon', 'fri', 'UTC', 'daily'];
  const nearlyValid = fc.array(fc.constantFrom(...pieces), { maxLength: 8 }).map((parts) => parts.join(''));
  fc.assert(
    fc.property(fc.oneof(nearlyValid, fc.string()), (schedule) => {
      const pause = longestPause(schedule) ?? 1;
      expect(pause).toBeGreaterThan(0);
      expect(allowedAge({ schedule })).toBeGreaterThan(pause);
    }),
    { ...SEEDED, numRuns: 500 },
  );
});

test('the pause of listed weekdays, hours and minutes is the longest gap in a walk through two weeks', () => {
  const some = (max: number) => fc.uniqueArray(fc.nat(max), { minLength: 1, maxLength: 4 });
  const names = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
  fc.assert(
    fc.property(some(6), some(23), some(59), (days, hours, minutes) => {
      let [last, longest] = [Number.POSITIVE_INFINITY, 0];
      for (let at = 0; at < 14 * D; at += M) {
        if (!minutes.includes((at / M) % 60) || !hours.includes(Math.floor(at / H) % 24)) continue;
        if (days.includes(Math.floor(at / D) % 7)) [last, longest] = [at, Math.max(longest, at - last)];
      }
      expect(longestPause(`${days.map((day) => names[day])} ${hours}:${minutes}`)).toBe(longest);
    }),
    SEEDED,
  );
});

test.each([
  ['sun 02:00', '2026-06-07T02:00+02:00', '2026-05-31T02:01+02:00', true],
  ['sun 02:00', '2026-06-07T02:00+02:00', '2026-06-02T02:00+02:00', false],
  ['sun 02:00', '2026-06-07T02:00+02:00', '2026-05-31T02:10+02:00', false],
  ['mon..fri 21:00', '2026-06-08T21:00-07:00', '2026-06-05T21:00-07:00', true],
  ['mon..fri 21:00', '2026-06-08T21:00-07:00', '2026-06-06T21:00-07:00', false],
  ['monthly', '2026-03-01T00:00+05:30', '2026-02-01T00:00+05:30', true],
  ['now and then', '2026-03-01T00:00Z', '2026-02-01T00:00Z', undefined],
])('%s, next at %s, was due at %s: %s', (schedule, next, time, isDue) => {
  expect(createDueTest(schedule, Date.parse(next) / 1000)?.(Date.parse(time) / 1000)).toBe(isDue);
});

test.each([
  ...['02:00', 'daily', 'sat', '*/2:00', 'mon..fri *:0/15', '*-01 *:00', '01-* *:00'].map((schedule) => [schedule, true]),
  ...['*/15', '0/5', '30', 'hourly', '*:0/30', '02:00 UTC', 'none', ''].map((schedule) => [schedule, false]),
])('%j depends on the time zone: %s', (schedule, isLocal) => {
  expect(dependsOnZone(schedule)).toBe(isLocal);
});
