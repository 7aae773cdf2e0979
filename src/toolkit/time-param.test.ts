import { describe, expect, test } from 'vitest';
import { UTC, zoneNamed } from '../util/time/zone.ts';
import { needsZone, parsePeriod } from './time-param.ts';

const at = (iso) => Date.parse(iso) / 1000;
const BERLIN = zoneNamed('Europe/Berlin');
/** A Monday, 13:00 in Berlin. */
const NOON = '2026-11-30T12:00Z';
const parse = (args, { now = NOON, zone = BERLIN } = {}) => parsePeriod(args, { now: at(now), zone, of: 'the nodes' });

describe('since', () => {
  test.each([
    ['2 days ago', '2026-11-28T12:00Z'],
    ['an hour ago', '2026-11-30T11:00Z'],
    ['-90m', '2026-11-30T10:30Z'],
    ['1h30m', '2026-11-30T10:30Z'],
    ['1 h 30 min', '2026-11-30T10:30Z'],
    ['PT2H', '2026-11-30T10:00Z'],
    ['PT30M', '2026-11-30T11:30Z'],
    ['P1M', '2026-10-31T12:00Z'],
    ['P1DT2H', '2026-11-29T10:00Z'],
    ['now-2h', '2026-11-30T10:00Z'],
    ['now-1M', '2026-10-31T12:00Z'],
    ['now-1m', '2026-11-30T11:59Z'],
    ['about 2 hours ago', '2026-11-30T10:00Z'],
    ['1 hour and 30 minutes', '2026-11-30T10:30Z'],
    ['now - 2h', '2026-11-30T10:00Z'],
    ['last 24h', '2026-11-29T12:00Z'],
    ['the past 24 hours', '2026-11-29T12:00Z'],
    ['last week', '2026-11-23T12:00Z'],
    ['half an hour ago', '2026-11-30T11:30Z'],
    ['1795900000', '2026-11-28T21:06:40Z'],
    ['@1795900000', '2026-11-28T21:06:40Z'],
    ['1795900000123', '2026-11-28T21:06:40Z'],
  ])('the age %s is %s in any zone', (since, meant) => {
    expect([parse({ since }).from, parse({ since }, { zone: UTC }).from]).toEqual([at(meant), at(meant)]);
  });

  test.each([
    ['today', '2026-11-29T23:00Z'],
    ['yesterday', '2026-11-28T23:00Z'],
    ['Today 3:00', '2026-11-30T02:00Z'],
    ['03:00', '2026-11-30T02:00Z'],
    ['23:00', '2026-11-29T22:00Z'],
    ['3am', '2026-11-30T02:00Z'],
    ['12 am', '2026-11-29T23:00Z'],
    ['yesterday at 3:30 PM', '2026-11-29T14:30Z'],
    ['03:00 yesterday', '2026-11-29T02:00Z'],
    ['noon', '2026-11-30T11:00Z'],
    ['last night', '2026-11-29T17:00Z'],
    ['last night at 3am', '2026-11-30T02:00Z'],
    ['last night 23:00', '2026-11-29T22:00Z'],
    ['last night 11:30', '2026-11-29T22:30Z'],
    ['last night 12:30', '2026-11-29T23:30Z'],
    ['last night at 3', '2026-11-30T02:00Z'],
    ['last night at 8', '2026-11-29T19:00Z'],
    ['last night at 11', '2026-11-29T22:00Z'],
    ['last night 06:30', '2026-11-30T05:30Z'],
    ['yesterday evening at 8:30', '2026-11-29T19:30Z'],
    ['yesterday afternoon at 3:30', '2026-11-29T14:30Z'],
    ['yesterday afternoon 12:30', '2026-11-29T11:30Z'],
    ['yesterday morning 11:30', '2026-11-29T10:30Z'],
    ['around 3 a.m.', '2026-11-30T02:00Z'],
    ['since the 24th of November', '2026-11-23T23:00Z'],
    ['earlier today', '2026-11-29T23:00Z'],
    ['this morning', '2026-11-29T23:00Z'],
    ['friday evening', '2026-11-27T17:00Z'],
    ['overnight', '2026-11-29T17:00Z'],
    ['the day before yesterday', '2026-11-27T23:00Z'],
    ['3 days ago at 03:00', '2026-11-27T02:00Z'],
    ['early this morning', '2026-11-29T23:00Z'],
    ['on tuesday', '2026-11-23T23:00Z'],
    ['last weekend', '2026-11-27T23:00Z'],
    ['monday', '2026-11-29T23:00Z'],
    ['last monday', '2026-11-22T23:00Z'],
    ['Tue 03:00', '2026-11-24T02:00Z'],
    ['Nov 24 03:00', '2026-11-24T02:00Z'],
    ['Nov  4 03:00:07', '2026-11-04T02:00:07Z'],
    ['24.11.', '2026-11-23T23:00Z'],
    ['December 24', '2025-12-23T23:00Z'],
    ['July 1st 12:00', '2026-07-01T10:00Z'],
    ['2026-11-29', '2026-11-28T23:00Z'],
    ['2026-11-29 03:00', '2026-11-29T02:00Z'],
    ['2026-11-29T24:00', '2026-11-29T23:00Z'],
    ['29 Jul 2026', '2026-07-28T22:00Z'],
    ['3.11.2026', '2026-11-02T23:00Z'],
    ['11.29.2026', '2026-11-28T23:00Z'],
  ])("%s is in the nodes' zone: %s", (since, meant) => {
    expect(parse({ since }).from).toBe(at(meant));
  });

  test.each([
    ['29.11.2026 03:15 UTC', '2026-11-29T03:15Z'],
    ['2026-11-29T03:15:20.5+0100', '2026-11-29T02:15:20Z'],
    ['2026-11-29 03:15 -06:00', '2026-11-29T09:15Z'],
    ['2026-11-29 03:00 CET', '2026-11-29T02:00Z'],
    ['Sun 2026-11-29 03:00:01 CST', '2026-11-29T09:00:01Z'],
    ['2026-07-01 03:00 America/New_York', '2026-07-01T07:00Z'],
    ['Sun 2026-11-29 03:00:01 AEDT', '2026-11-28T16:00:01Z'],
    ['03:00 UTC+2', '2026-11-30T01:00Z'],
    ['today 03:00Z', '2026-11-30T03:00Z'],
  ])('%s is in the zone that it names: %s', (since, meant) => {
    expect(parse({ since }).from).toBe(at(meant));
  });

  test('today begins at local midnight when UTC is a day ahead', () => {
    const clocks = { now: '2026-12-26T02:40Z', zone: zoneNamed('America/Chicago') };
    expect(parse({ since: 'today' }, clocks).from).toBe(at('2026-12-25T06:00Z'));
  });

  test.each([
    ['Oct 25 02:30', '2026-10-25T00:30Z'],
    ['Oct 25 03:30', '2026-10-25T02:30Z'],
    ['Mar 29 02:30', '2026-03-29T01:30Z'],
  ])('when the clocks change, %s is %s', (since, meant) => {
    expect(parse({ since }).from).toBe(at(meant));
  });

  test.each([
    ['2026-11-29 08:00 CST', 'Asia/Shanghai'],
    ['2026-11-29 05:30 IST', 'Asia/Kolkata'],
    ['2026-11-29 02:00 IST', 'Asia/Jerusalem'],
  ])("an abbreviation that zones share is the nodes' own: %s in %s", (since, name) => {
    expect(parse({ since }, { zone: zoneNamed(name) }).from).toBe(at('2026-11-29T00:00Z'));
  });

  test.each(['this evening', 'today 15:00', 'monday 15:00'])('%s is refused while it is still to come', (since) => {
    expect(() => parse({ since })).toThrow(/2026-11-30 1[58]:00/);
  });

  test('an ambiguous date is refused with both readings', () => {
    expect(() => parse({ since: '10/11/2026 03:00' })).toThrow(/2026-11-10.*2026-10-11/);
  });

  test.each([
    '2026-02-30',
    '2026-11-29 25:00',
    '03:61',
    '3',
    '03:00 XYZ',
    '03:00+24',
    '03:00 Mars/Olympus',
    'soon',
    'last',
    '2h soon',
    '',
  ])('"%s" is refused', (since) => {
    expect(() => parse({ since })).toThrow(expect.objectContaining({ kind: 'bad-argument' }));
  });
});

describe('until', () => {
  test.each([
    ['2026-11-22', '2026-11-23', '2026-11-22T23:00Z'],
    ['yesterday', 'today', '2026-11-29T23:00Z'],
    ['2026-11-23', '2026-11-23', '2026-11-23T23:00Z'],
    ['yesterday', 'yesterday', '2026-11-29T23:00Z'],
    ['Oct 25', 'Oct 25', '2026-10-25T23:00Z'],
    ['last night', 'last night', '2026-11-30T07:00Z'],
    ['last night', 'this morning', '2026-11-30T11:00Z'],
    ['friday 23:00', '01:00', '2026-11-28T00:00Z'],
    ['friday 03:00', '03:30', '2026-11-27T02:30Z'],
    ['12:30', '13:30', '2026-11-30T12:30Z'],
    ['yesterday 12:00', '12:00', '2026-11-30T11:00Z'],
    ['yesterday', 'midnight', '2026-11-29T23:00Z'],
    ['2026-11-23 03:00', '04:00', '2026-11-23T03:00Z'],
    ['2026-11-23T03:00-06:00', '04:00', '2026-11-23T10:00Z'],
    ['2026-07-01 03:00 Europe/Berlin', '04:00 Europe/Berlin', '2026-07-01T02:00Z'],
    ['friday 03:00', '04:00Z', '2026-11-27T04:00Z'],
    ['7d', '03:00', '2026-11-30T02:00Z'],
    ['Nov 29', 'Dec 1', '2026-11-30T23:00Z'],
    ['today', 'tomorrow', '2026-11-30T23:00Z'],
  ])('since=%s until=%s ends at %s', (since, until, meant) => {
    expect(parse({ since, until }).to).toBe(at(meant));
  });

  test('a date of the next few days can lie in the next year', () => {
    expect(parse({ until: 'Jan 1' }, { now: '2026-12-31T12:00Z' }).to).toBe(at('2026-12-31T23:00Z'));
  });

  test('a time that the clocks skipped today is still that time on another day', () => {
    expect(parse({ since: 'friday 02:00', until: '02:30' }, { now: '2026-03-29T12:00Z' }).to).toBe(at('2026-03-27T01:30Z'));
  });

  test.each([
    ['2026-11-23T03:00Z', '2026-11-23T03:00Z'],
    ['2026-11-23T00:00Z', '2026-11-23'],
    ['03:00', '03:00'],
    ['today', 'yesterday'],
  ])('since=%s until=%s is refused', (since, until) => {
    expect(() => parse({ since, until })).toThrow(expect.objectContaining({ kind: 'bad-argument' }));
  });
});

describe('the note on local time', () => {
  test("has the period on the nodes' clocks", () => {
    expect(parse({ since: '2026-11-29 03:00Z', until: '2026-11-29 03:30Z' }).notes).toEqual([
      expect.stringMatching(/Europe\/Berlin.*2026-11-29 04:00.*2026-11-29 04:30/),
    ]);
  });

  test('is left out where the nodes are on UTC, as London is in winter', () => {
    expect(parse({ since: '03:00' }, { zone: zoneNamed('Europe/London') }).notes).toEqual([]);
  });

  test('is left out for ages, which are the same in every zone', () => {
    expect(parse({ since: '6h', until: '1h' }).notes).toEqual([]);
  });

  test("is there if the period began in London's summer", () => {
    expect(parse({ since: 'Oct 1' }, { zone: zoneNamed('Europe/London') }).notes).toHaveLength(1);
  });

  test('says that the zone is unknown, if that mattered', () => {
    const notes = (since) => parsePeriod({ since }, { now: at(NOON), zone: undefined, of: 'the nodes' }).notes;
    expect([notes('03:00').length, notes('6h').length]).toEqual([1, 0]);
  });
});

test.each([
  [{}, false],
  [{ since: '6h' }, false],
  [{ since: 'Last week', until: '2h ago' }, false],
  [{ since: 'last night' }, true],
  [{ since: '2d', until: '03:00' }, true],
  [{ since: '2026-11-29T02:00Z' }, true],
])('whether %j needs a time zone', (args, expected) => {
  expect(needsZone(args)).toBe(expected);
});
