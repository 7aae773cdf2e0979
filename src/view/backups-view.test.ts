import { expect, test } from 'vitest';
import { columns, daysIn, drawnAt, LIVE_PAGE, lineOf, visible } from '../../test/support/drawn.ts';
import { createAlarmLookup } from './alarms.ts';
import { backupsPart } from './backup-map.ts';
import { type Child, toHtml, toText } from './tree.ts';
import { viewAt } from './views.ts';

test.each([
  ['fresh', 'bb', []],
  ['incomplete', 'bb', ['backed-up incomplete']],
  ['no-job', 'bo', []],
])('the legend explains the marks of a guest that is %s', (state, days, extraSamples) => {
  const drawn = drawnAt('backups', { Backups: { guests: columns({ vmid: 100, group: state, days }) } });
  const samples = toHtml(visible(drawn, 'i')).match(/(?<=class="swatch )[^"]+/g);
  expect(samples).toEqual(['backed-up', 'still-fresh', 'old', 'none', 'unseen', ...extraSamples]);
  expect(toText(drawn).includes('grey marks raise no alarm')).toBe(state === 'no-job');
});

const FRESH = { node: 'pve1', can_restore: 'yes', group: 'fresh', today: 'fresh', days: 'bb' };
const NO_JOB = { ...FRESH, can_restore: 'no', group: 'no-job', today: 'none', days: 'nn' };
const many = (length: number, guest: object, first = 1_000) =>
  Array.from({ length }, (_, index) => ({ ...guest, vmid: first + index }));
const alarmsOn = (...findings: readonly (readonly [vmid: number, severity: string])[]) => ({
  details: columns(...findings.map(([vmid, severity]) => ({ gauge: 'backup', on: String(vmid), severity }))),
});
const namedIn = (drawn: Child): readonly string[] => visible(drawn, 'th').flatMap((cell) => /^\d+/.exec(toText(cell)) ?? []);

test.each([
  [3, 6],
  [800, 3],
])('among %i other guests, those in trouble are named first', (freshCount, namedCount) => {
  const overdue = { ...FRESH, group: 'old', today: 'old', days: 'oo' };
  const guests = columns(...many(freshCount, FRESH), { ...NO_JOB, vmid: 1 }, { ...FRESH, vmid: 2 }, { ...overdue, vmid: 3 });
  const named = namedIn(drawnAt('backups', { Backups: { guests }, Health: alarmsOn([2, 'warning'], [3, 'critical']) }));
  expect([named.slice(0, 3), named.length]).toEqual([['3', '2', '1'], namedCount]);
});

test('a large group hides neither its alarms nor another group, and counts what it leaves out', () => {
  const guests = columns(...many(400, NO_JOB), { ...FRESH, group: 'doubtful', vmid: 1 });
  const drawn = drawnAt('backups', { Backups: { guests }, Health: alarmsOn([1_399, 'warning']) });
  const named = namedIn(drawn);
  expect([named[0], named.at(-1), named.length]).toEqual(['1399', '1', 16]);
  expect(toText(drawn)).toMatch(/15 of 400.*385 more.*285 of 400.*100 more not shown/);
});

test("says what wasn't checked, and leaves out the answer's other notes", () => {
  const notes = ['Storage nas is full.', 'Not checked: disks on passed-through devices.'];
  const text = toText(drawnAt('backups', { Backups: { guests: columns({ ...FRESH, vmid: 100 }), notes } }));
  expect(notes.map((note) => text.includes(note))).toEqual([false, true]);
});

test("a job's next run is right while the backups are still loading", () => {
  const jobs = columns({ id: 'nightly', state: 'enabled', next_run: '2026-12-25T11:00:00Z' });
  const drawn = viewAt('backups').draw(LIVE_PAGE, { Jobs: { answer: { as_of: '2026-12-25T08:00:00Z', jobs } } });
  expect(toText(visible(drawn, 'td').at(-1))).toBe('in 3 h');
});

test('each day tells its date in UTC and what happened, and today gives the catches', () => {
  const guest = { ...FRESH, vmid: 100, days: '?bfo', days_verified: '-v--', days_copies: '0200', catches: ['job failed'] };
  const drawn = drawnAt('backups', { Backups: { as_of: '2027-01-02T23:59:00Z', guests: columns(guest) } });
  expect(visible(drawn, 'i').flatMap(({ attributes }) => attributes['aria-label'] ?? [])).toEqual([
    '100, 30 Dec: not known',
    '100, 31 Dec: backed up that day, verified, in two places',
    '100, 1 Jan: earlier one still fresh',
    '100, 2 Jan: too old; job failed',
  ]);
});

const UNREAD = { unseen: columns({ what: ['backups'], why: 'time ran out', kind: 'timeout' }) };
const SOME_GUESTS = { unseen: columns({ what: ['settings'], spared: 'guests', by_design: true }) };
const levelOf = (drawn: Child, vmid: number) => visible(lineOf(drawn, vmid), 'span')[0]?.attributes['class'];

test.each([
  ['is complete', {}, ['2', '1'], 'day-strip'],
  [
    'lacks only what a healthy cluster lacks',
    { unseen: columns({ what: ['images'], by_design: true }) },
    ['2', '1'],
    'day-strip',
  ],
  ['spares some nodes', { unseen: columns({ what: ['journals'], spared: 'nodes' }) }, ['2', '1'], 'day-strip'],
  ['is incomplete', UNREAD, ['1', '2'], 'day-strip unrated'],
  ['covers only some guests', SOME_GUESTS, ['1', '2'], 'day-strip unrated'],
])('if the health check %s, a guest without a backup or an alarm is ranked and coloured so', (_, health, order, level) => {
  const guests = columns(
    { ...FRESH, vmid: 1, can_restore: 'no', group: 'none', today: 'none', days: 'nn' },
    { ...FRESH, vmid: 2 },
  );
  const drawn = drawnAt('backups', { Backups: { guests }, Health: { ...alarmsOn([2, 'warning']), ...health } });
  expect([namedIn(drawn), levelOf(drawn, 1), levelOf(drawn, 2)]).toEqual([order, level, 'day-strip warn']);
  expect([/grey marks/.test(toText(drawn)), /severity not checked/.test(toText(drawn))]).toEqual([
    level === 'day-strip',
    level !== 'day-strip',
  ]);
  expect(toText(drawn).includes('time ran out')).toBe(health === UNREAD);
});

test("an incomplete health check doesn't put healthy guests among those in trouble", () => {
  const drawn = drawnAt('backups', { Backups: { guests: columns(...many(80, FRESH)) }, Health: UNREAD });
  expect([namedIn(drawn), /severity not checked/.test(toText(drawn))]).toEqual([[], false]);
});

test('without an answer from the health check, nothing is grey', () => {
  const Backups = { answer: { guests: columns({ ...NO_JOB, vmid: 1 }) } };
  expect(levelOf(viewAt('backups').draw(LIVE_PAGE, { Backups }), 1)).toBe('day-strip unrated');
});

test("an incomplete health check leaves the squares of guests that can't be seen hatched", () => {
  const guests = columns(...many(80, FRESH), { ...FRESH, vmid: 1, can_restore: 'unknown', group: 'unseen', today: 'unseen' });
  const paths = visible(drawnAt('backups', { Backups: { guests }, Health: UNREAD }), 'path');
  expect(paths.map(({ attributes }) => String(attributes['class']).split(' ')[0])).toEqual(['fresh-squares', 'unseen-squares']);
});

test('failed runs are counted in the title and explained in the legend, and an overdue guest stays overdue', () => {
  const failed = { ...FRESH, failure: 'last run failed', days_failed: ['1970-01-01: locked'] };
  const guests = columns({ ...failed, vmid: 1 }, { ...failed, vmid: 2, group: 'old', today: 'old' }, { ...FRESH, vmid: 3 });
  const drawn = drawnAt('backups', { Backups: { guests } });
  expect(toText(visible(drawn, 'h1'))).toContain('failed for 2 guests');
  expect(toHtml(drawn)).toContain('class="swatch failed"');
  const groups = visible(drawn, 'tr').filter(({ attributes }) => attributes['class'] === 'group');
  expect(groups.map(toText)).toEqual(['Yes: backups overdue 1', 'Yes: fresh, but a run failed 1', 'Yes: fresh 1']);
});

test('a guest that can be restored only partly has marked days, whatever its group', () => {
  const drawn = drawnAt('backups', {
    Backups: { guests: columns({ ...FRESH, vmid: 100, can_restore: 'partly', group: 'old' }) },
  });
  expect(daysIn(lineOf(drawn, 100)).map(({ classes }) => classes.includes('incomplete'))).toEqual([true, true]);
});

test('the legend says that the grey mark of a day in doubt raises no alarm', () => {
  const drawn = drawnAt('backups', { Backups: { guests: columns({ ...FRESH, vmid: 100, days_verified: 'dv' }) } });
  expect(toText(drawn)).toContain('grey marks raise no alarm');
});

test.each([
  [['failed'], 'failed'],
  [['failed', 'lacks scsi1'], 'failed; the calendar of backups has their other catches'],
])('guests with one error share a row of the overview, which hides no other catch: %j', (catches, words) => {
  const failed = { ...FRESH, failure: 'failed' };
  const Backups = { guests: columns({ ...failed, vmid: 100, catches: ['failed'] }, { ...failed, vmid: 101, catches }) };
  const drawn = backupsPart(LIVE_PAGE, { answer: Backups }, undefined, createAlarmLookup(undefined));
  expect(visible(drawn, 'td').map(toText)).toEqual([`Yes: fresh, but a run failed ${words}`]);
});
