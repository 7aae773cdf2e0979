import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { columns, drawnAt, visible } from '../../test/support/drawn.ts';
import { momentsMeant } from '../util/time/typed-moment.ts';
import { fixedZone } from '../util/time/zone.ts';
import { shortTime } from './format.ts';
import { inLocalTime, timeText } from './local-time.ts';
import { h, toText } from './tree.ts';

beforeEach(() => void vi.stubEnv('TZ', 'America/Chicago'));
afterEach(() => void vi.unstubAllEnvs());

test("the header has the reader's day and time, and their offset", () => {
  const drawn = drawnAt('guests', { Guests: { as_of: '2026-12-26T02:32:00Z' } });
  expect(visible(drawn, 'time').map(toText)).toEqual(['25 December 2026, 20:32 UTC-6']);
});

test.each([
  ['failed (last at 2026-12-26T02:32Z)', 'failed (last at 25 Dec 2026, 20:32 UTC-6)'],
  ['read back to 2026-07-01T12:00:59Z', 'read back to 1 Jul 2026, 07:00 UTC-5'],
])('a time in a sentence is local: %s', (given, shown) => {
  expect(toText(inLocalTime(h('p', h('b', given))))).toBe(shown);
});

test.each([
  h('p', 'pbs:backup/vm/100/2026-12-26T02:32:00Z'),
  h('p', 'snapshot of 2026-12-26T02:32:00Z'),
  h('p', 'get_metrics since=2026-12-26T02:32Z --since 2026-12-26T02:32:00Z'),
  h('p', 'at 2026-99-99T02:32Z'),
  h('code', 'date -d 2026-12-26T02:32Z'),
  h('samp', 'kernel: at 2026-12-26T02:32Z'),
])('names, arguments, commands and quoted lines stay: %#', (given) => {
  expect(toText(inLocalTime(given))).toBe(toText(given));
});

test.each(['UTC', 'Europe/Berlin', 'America/St_Johns', 'Asia/Kathmandu', 'America/Port-au-Prince', 'Pacific/Kiritimati'])(
  'a time that is printed in %s means the same moment in since=, whatever zone the nodes have',
  (zone) => {
    vi.stubEnv('TZ', zone);
    const now = Date.parse('2027-01-02T00:00Z') / 1000;
    // In Berlin, the clocks show 02:30 at both of the times in October.
    for (const iso of ['2026-09-15T23:30Z', '2026-10-25T00:30Z', '2026-10-25T01:30Z', '2026-12-31T23:59Z']) {
      const at = Date.parse(iso) / 1000;
      for (const printed of [timeText(at, true), timeText(at, false), shortTime(at), shortTime(at, true)])
        expect(momentsMeant(printed, now, fixedZone(7 * 3_600)), printed).toMatchObject([{ at }]);
    }
  },
);

test('a daily time is local', () => {
  const observations = columns({ time: '2026-12-26T02:00:00Z', what: 'daily between 02:00Z and 03:30Z' });
  expect(visible(drawnAt('metrics/node/pve1', { Metrics: { observations } }), 'dd').map(toText)).toEqual([
    'Daily between 20:00 UTC-6 and 21:30 UTC-6',
  ]);
});
