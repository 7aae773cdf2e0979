import { giveJournal, type JournalRow } from 'fake-proxmox/world/journal.ts';
import { expect, test } from 'vitest';
import { columns, drawnAt, LIVE_PAGE, visible } from '../../test/support/drawn.ts';
import { type HarnessOptions, openHarness } from '../../test/support/harness.ts';
import { callForViewData } from '../server/serve-view.ts';
import { DAY, HOUR } from '../util/time/durations.ts';
import { type Answer, answerOf, record, rows } from './answers.ts';
import { drawCard } from './card.ts';
import { incidentsQuestion, weekLink } from './incidents-view.ts';
import { type Child, toHtml, toText } from './tree.ts';
import { viewAt } from './views.ts';

const day = (date: number): string => `2026-11-${date}T00:00:00Z`;
const period = { from: day(20), to: day(30) };
const nodes = columns({ node: 'pve1', journal: 'read' });
const crash = {
  id: 1,
  node: 'pve1',
  severity: 'error',
  title: 'Node pve1: went down, after disk errors',
  boot: 'abrupt',
  until: day(22),
};
const failure = { id: 2, node: 'pve1', severity: 'error', title: 'backup failed', times: 2, occurrences: [day(21), day(25)] };
const line = { incident: 1, source: 'kernel', time: day(22), what: 'kernel: <b>sda</b> failed' };
const WEEK = { period, nodes, incidents: columns(failure, crash), events: columns(line) };

const pageOf = (Incidents: Answer): Child => drawnAt('incidents', { Incidents });
const cardOf = (answer: Answer): Child => drawCard({ ...LIVE_PAGE, card: true }, { card: 'incidents', answer }, false);
const titleOf = (drawn: Child): string => toText(visible(drawn, 'h1'));
const hatchedIn = (drawn: Child) => visible(drawn, 'rect').map(({ attributes }) => attributes['width']);

function marksIn(drawn: Child): readonly string[] {
  const marks = visible(drawn, 'svg').filter(({ attributes }) => 'data-opens' in attributes);
  return marks.map(({ attributes }) => `${attributes['data-opens']} ${attributes['x']}`);
}

async function weekOf(options: HarnessOptions, journal?: readonly JournalRow[]): Promise<Answer> {
  const harness = await openHarness({ nodes: 1, guests: 1, coarseHistory: true, ...options });
  if (journal !== undefined) giveJournal(harness.demo.world, 'pve1', journal);
  const { reply } = await callForViewData(harness.runtime, incidentsQuestion('week', {}), {}).finally(() => harness.close());
  return answerOf(reply) ?? {};
}

test.each([
  ['the page', pageOf(WEEK)],
  ["a guest's page", drawnAt('guest/100', { Incidents: WEEK })],
  ['the card', cardOf(WEEK)],
])('%s marks each time that an incident came, and names the cause of a reboot', (_, drawn) => {
  expect(marksIn(drawn)).toEqual([
    'Node-pve1-went-down-after-disk-errors-2026-11-22T00-00Z 20%',
    'backup-failed 10%',
    'backup-failed 50%',
  ]);
  expect(visible(drawn, 'b').map(toText)).toContain(crash.title);
});

test("an incident holds its own events, and the journal's text stays text", () => {
  const [reboot, other] = visible(pageOf(WEEK), 'details');
  expect(toHtml(reboot)).toContain('<samp>kernel: &lt;b&gt;sda&lt;/b&gt; failed</samp>');
  expect(toText(other)).not.toContain('sda');
});

test('a row says what its incident touched', () => {
  const incidents = columns({ ...failure, guests: ['100'], touched: ['sdb', 'usb'] });
  expect(visible(pageOf({ ...WEEK, incidents }), 'small').map(toText)).toContain(
    'on pve1 · guest 100 · involves sdb, usb · 2 times',
  );
});

test('a row has its title and its reason, and names the guests that the title leaves out', () => {
  const guests = { guests: ['100', '101'], guest_labels: ['100 (web)', '101 (db)'] };
  const incidents = columns({ ...failure, ...guests, times: 1, title: 'web (100): start failed', reason: 'no bridge' });
  const [summary] = visible(visible(pageOf({ ...WEEK, incidents }), 'details'), 'summary');
  expect(visible(summary, 'span').map(toText).slice(1)).toEqual([
    'web (100): start failed on pve1 · guest 101 (db)',
    'no bridge',
  ]);
});

test("an incident has a mark in each of its nodes' lanes, which is red only if it is serious", () => {
  const once = { ...failure, times: 1, occurrences: [day(21)] };
  const incidents = columns({ ...once, nodes: ['pve1', 'pve2'], serious: true }, { ...once, id: 3, serious: false });
  const marks = visible(pageOf({ ...WEEK, incidents }), 'svg').filter(({ attributes }) => 'data-opens' in attributes);
  expect(marks.map((mark) => visible(mark, 'path')[0]?.attributes['class'])).toEqual(['bad', 'warn', 'bad']);
});

test.each([
  ['incidents', { since: '7d' }],
  ['incidents/hour', { since: '1h' }],
  ['incidents/day/pve1', { since: '24h', node: 'pve1' }],
  ['guest/100/hour', { since: '1h', vmid: 100 }],
])('%s asks for its period', (address, args) => {
  expect(viewAt(address).questions['Incidents']?.args).toMatchObject(args);
});

test('the other periods keep the node', () => {
  const hrefs = visible(drawnAt('incidents/day/pve1', { Incidents: WEEK }), 'a').map(({ attributes }) => attributes['href']);
  expect(hrefs).toEqual(expect.arrayContaining(['#incidents/hour/pve1', '#incidents/week/pve1', '#incidents/day']));
});

test.each([
  [{ status: 'running', condition: 'not responding' }, 'wiki is not responding.'],
  [{ status: 'stopped', condition: 'went down' }, 'wiki went down, and no task stopped it.'],
  [{ status: 'stopped' }, 'wiki is stopped.'],
])("a guest's title has its condition: %j", (state, title) => {
  expect(titleOf(drawnAt('guest/100', { Guest: { subject: { name: 'wiki', ...state } } }))).toBe(title);
});

test('incidents are listed newest first, and a long list keeps them all', () => {
  const ids = Array.from({ length: 40 }, (_, index) => index + 1);
  const incidents = columns(
    ...ids.map((id) => ({ ...failure, title: `incident ${id}`, occurrences: [`2026-11-25T00:${id + 10}:00Z`] })),
  );
  const listed = toHtml(pageOf({ ...WEEK, incidents })).match(/(?<= id="incident-)\d+/g);
  expect(listed?.map(Number)).toEqual(ids.toReversed());
});

test("a saved report doesn't offer the week, which it doesn't hold", () => {
  expect([true, false].map((live) => toText(weekLink({ ...LIVE_PAGE, live })) !== '')).toEqual([true, false]);
});

test('only a week that was read in full looks quiet', () => {
  const readAs = (node: Answer) => pageOf({ period, nodes: columns({ node: 'pve1', ...node }) });
  const quiet = pageOf({ period, nodes });
  const others = [{ journal: 'unread' }, { journal: 'offline' }, { journal: 'partly', journal_from: day(24) }].map(readAs);
  expect([quiet, ...others].map(hatchedIn)).toEqual([[], ['100%'], ['100%'], ['40%']]);
});

test("without the timeline, the page says why, and a guest's page shows what get_guest knows", () => {
  const Incidents = { error: 'switched off' };
  expect(toText(viewAt('incidents').draw(LIVE_PAGE, { Incidents }))).toContain(Incidents.error);
  const Guest = { answer: { history: columns({ time: day(22), event: 'its history ends' }) } };
  expect(visible(viewAt('guest/100').draw(LIVE_PAGE, { Guest, Incidents }), 'dd').map(toText)).toEqual(['Its history ends']);
});

test("the card has every event, and so no note on what the assistant's text leaves out", () => {
  expect(toText(cardOf({ ...WEEK, notes: ['The text leaves out 4 events'] }))).not.toContain('leaves out');
});

test('the card of a search has its headline and its lines, and no verdict on the period', () => {
  const drawn = cardOf({ summary: '1 of 9 journal lines match', events: columns(line) });
  expect(titleOf(drawn)).toBe('1 of 9 journal lines match');
  expect(visible(drawn, 'samp').map(toText)).toEqual([line.what]);
});

test.each<[string, HarnessOptions, number]>([
  ['read', { role: 'logs' }, 8 * DAY],
  ['partly', { role: 'logs' }, 2 * DAY],
  ['unread', { role: 'auditor' }, 8 * DAY],
])('the timeline tells the view that a journal is %s', async (journal, options, age) => {
  const week = await weekOf(
    options,
    [age, HOUR].map((ago) => [ago, 'pvestatd[1]: status update time (5 seconds)']),
  );
  expect(rows(week, 'nodes')).toMatchObject([{ node: 'pve1', journal }]);

  expect(titleOf(pageOf(week))).toBe(`The last 7 days: ${record(week['period'])['title']}`);
});

test("the other nodes that saw an incident don't read as a part of its title", () => {
  const incidents = columns({ ...crash, title: 'Node pve1 was fenced', nodes: ['pve1', 'pve2'] });
  expect(visible(pageOf({ ...WEEK, incidents }), 'small').map(toText)).toContain('also seen on pve2');
});

function anchorsOf(...incidents) {
  const page = pageOf({ ...WEEK, events: {}, incidents: columns(...incidents) });
  return visible(page, 'details').map(({ attributes }) => attributes['id']);
}

test("a single incident keeps its anchor to the period's edge, and leaves it to no namesake", () => {
  const onceOn = (date) => ({ ...failure, times: 1, occurrences: [day(date)] });
  const [newer, older] = anchorsOf(onceOn(20), onceOn(27));
  expect([anchorsOf(onceOn(27)), older]).toEqual([[newer], expect.stringContaining('2026-11-20')]);
});

test.each([
  ['recurs every night', { times: 7 }, [day(20), day(21)]],
  ['lasts from before the period', { times: 1, until: day(29) }, ['2026-11-20T00:10:00Z', '2026-11-20T00:40:00Z']],
])('a fault that %s keeps its anchor while its first time moves, and shares it with no other', (_, more, starts) => {
  const [earlier, later] = starts.map((start) => ({ ...failure, ...more, occurrences: [start] }));
  expect(anchorsOf(earlier)).toEqual(anchorsOf(later));
  expect(new Set(anchorsOf(earlier, later)).size).toBe(2);
});
