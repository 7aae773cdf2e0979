import { expect, test } from 'vitest';
import { columns, drawnAt, LIVE_PAGE, visible } from '../../test/support/drawn.ts';
import type { Answer } from './answers.ts';
import { drawCard } from './card.ts';
import { part } from './parts.ts';
import { type Child, h, toText } from './tree.ts';

const SAYS = 'No problems found in what could be checked.';
const HEALTHY = 'No problems found: everything looks healthy.';
const JOURNAL = { what: ['the journal'], why: 'that needs Sys.Syslog', by_design: true };
const clear = { verdict: { says: HEALTHY, is_quiet: true }, unseen: columns(JOURNAL) };

const titleOf = (drawn: Child): string => toText(visible(drawn, 'h1'));

test("a healthy cluster is told so, with what wasn't looked at in one line", () => {
  const drawn = drawnAt('', {
    Health: clear,
    Guests: { hidden: [{ what: 'the journal', privilege: 'Sys.Syslog', by_design: true }] },
  });
  const [header] = visible(drawn, 'header');
  expect(titleOf(header)).toBe(HEALTHY);
  expect(visible(header, 'summary').map(toText)).toEqual(['Not checked: the journal']);
  expect(toText(header).match(/Sys\.Syslog/g)).toHaveLength(1);
});

test.each<[string, Record<string, Answer>]>([
  ['guests are hidden', { Health: clear, Guests: { hidden: [{ what: 'guests', privilege: 'VM.Audit' }] } }],
  ['time ran out', { Health: { ...clear, unseen: columns({ what: ['disks'], why: 'time ran out' }) } }],
  ['there is no all-clear', { Health: { verdict: { says: SAYS, is_quiet: false } } }],
])('it is not called healthy if %s', (_, answers) => {
  expect(titleOf(drawnAt('', answers))).toBe(SAYS);
});

test("a card has the tool's verdict", () => {
  expect(titleOf(drawCard(LIVE_PAGE, { card: 'health', answer: clear }, false))).toBe(HEALTHY);
});

test("a guest's title is its name and state", () => {
  const Health = { verdict: { says: 'Disk nearly full: / is 97% full.' } };
  expect(titleOf(drawnAt('guest/100', { Guest: { subject: { name: 'db', status: 'running' } }, Health }))).toBe('db is running.');
});

test('a section has a heading only if something stands under it', () => {
  const bodies = [false, [h('ul', h('li', ' '))], h('p', 'text'), h('p', h('svg'))];
  const drawn = bodies.map((body) => part(LIVE_PAGE, 'Tasks', 'none failed', body));
  expect(drawn.map((section) => visible(section, 'h2').length)).toEqual([0, 0, 1, 1]);
  expect(toText(drawn[0])).toBe('Tasks none failed');
});

test('room elsewhere does not hide that guests without HA would stop', () => {
  const nodes = columns({ node: 'pve1', status: 'online', if_node_fails: 'fits', without_ha: 12 });
  expect(visible(drawnAt('', { Capacity: { nodes } }), 'td').map(toText)).toContain(
    '12 guests would stop; enough memory elsewhere',
  );
});

test.each(['guest', 'guests', 'tables'])("the title of a card of %s is the answer's first line, said once", (card) => {
  const answer = { subject: { name: 'db', status: 'running' }, headline: 'db is running.', summary: 'db is running. Two disks.' };
  const drawn = drawCard(LIVE_PAGE, { card, answer }, false);
  expect(titleOf(drawn)).toBe('db is running.');
  expect(toText(drawn).match(/is running|Two disks/g)).toEqual(['is running', 'Two disks']);
});

test("a timeline's limits are named once, and listed when opened", () => {
  const Incidents = { period: {}, by_design: true, coverage_why: 'the journal of a is short; the journal of b is short' };
  const [header] = visible(drawnAt('incidents', { Incidents }), 'header');
  expect(visible(header, 'summary').map(toText)).toEqual(['Not checked: parts of this period']);
  expect(toText(header)).toContain(Incidents.coverage_why);
});

test("the first card names the object of its explanation, if that doesn't hold for the others", () => {
  const finding = (on: string, why: string) => ({ trouble: 't', check: 'PVE-E01', on, why });
  const troubles = columns({ trouble: 't', id: 'PVE-E01', severity: 'critical' });
  const details = columns(finding('pool a', 'the data is intact'), finding('pool b', 'data is lost'));
  expect(toText(drawnAt('', { Health: { troubles, details } }))).toContain('For pool a: the data is intact.');
});

test("what wasn't checked has the same names as in text answers", () => {
  const unseen = columns(
    { what: ['disks on storages'], privilege: 'VM.Config.Disk', paths: ['/vms'], by_design: true },
    { what: ['available updates'], privilege: 'Sys.Modify', paths: ['/nodes'], by_design: true },
  );
  const [header] = visible(drawnAt('', { Health: { ...clear, unseen } }), 'header');
  expect(visible(header, 'summary').map(toText)).toEqual(['Not checked: disk images; the full list of updates']);
});
