import { expect, test } from 'vitest';
import { columns, drawnAt, visible } from '../../test/support/drawn.ts';
import type { Answer } from './answers.ts';
import { collectGapCauses, stableGapNames, summariseUnexpectedGaps } from './gaps.ts';
import { withoutHealthAnswer } from './header.ts';
import { overviewHeadline } from './overview.ts';
import { toText } from './tree.ts';

const guests = { what: 'guests', privilege: 'VM.Audit', paths: ['/vms'] };
const sizes = { what: 'sizes', privilege: 'VM.Backup', paths: ['/vms'], allows_changes: true, by_design: true };
const journal = { what: 'journal', privilege: 'Sys.Syslog', paths: ['/nodes'], by_design: true };

function repliesOf(...answers: readonly Answer[]) {
  return Object.fromEntries(answers.map((answer, index) => [`Answer ${index}`, { answer }]));
}

test.each([
  [{ coverage: 'complete' }, undefined],
  [{ hidden: [guests, sizes] }, 'guests'],
  [{ hidden: [sizes, journal] }, undefined],
  [{ unseen: columns({ what: ['agents'], why: 'no agent', by_design: true }), coverage_why: 'see the table' }, undefined],
  [{ unseen: columns({ what: ['details'], why: 'too many guests', by_design: false }) }, 'details'],
  [{ unseen: columns({ what: ['HA rules'], why: 'it broke', kind: 'upstream' }), problems: [{ where: [{}] }] }, 'HA rules'],
  [{ problems: [{ kind: 'upstream', message: 'it broke', where: [{}] }] }, 'it broke'],
  [
    { problems: [{ where: [{ node: 'pve3', storage: 'local' }] }, { where: [{ server: 'pbs' }] }] },
    'data on backup server pbs; storage local on pve3',
  ],
  [{ coverage: 'partial', coverage_why: 'time ran out' }, 'time ran out'],
  [{ coverage: 'unknown', coverage_why: 'more may be hidden' }, 'more may be hidden'],
  [{ coverage: 'partial', coverage_why: 'no guest agent', by_design: true }, undefined],
])('names what is news among the gaps of %j', (answer, line) => {
  expect(summariseUnexpectedGaps(repliesOf(answer))).toBe(line);
});

test("what can't be read of the token's own rights is no gap of the page", () => {
  expect(collectGapCauses({ Rights: { error: 'it broke' }, Guests: { error: 'it broke' } })).toEqual([
    { names: ['guests'], why: 'it broke' },
  ]);
});

test('each cause stands once, however many answers it affects', () => {
  const down = { kind: 'node-unreachable', message: 'offline', where: [{ node: 'pve3' }] };
  const onDown = { kind: 'node-unreachable', message: 'no backups', where: [{ node: 'pve3', storage: 'local' }] };
  const away = { kind: 'unreachable', message: 'no usage', where: [{ storage: 'nas' }, { storage: 'usb' }] };
  const unseen = columns(
    { what: ['backups'], why: 'nas: no backups', kind: 'unreachable', storages: ['nas'] },
    { what: ['backup sizes'], privilege: 'VM.Backup', paths: ['/vms/100'], by_design: true },
  );
  const causes = collectGapCauses(repliesOf({ unseen, problems: [down] }, { problems: [onDown, down, away], hidden: [sizes] }));
  expect(causes.map(({ names }) => names)).toEqual([['node pve3'], ['storage nas', 'storage usb'], ['backup sizes']]);
});

test.each([
  [[], []],
  [[sizes], ['unchecked muted']],
  [
    [sizes, guests],
    ['unread', 'unchecked muted'],
  ],
])('what is hidden by design has a quiet line of its own: %j', (hidden, lines) => {
  const [header] = visible(drawnAt('', { Guests: { hidden } }), 'header');
  const drawn = visible(header, 'details');
  expect(drawn.map(({ attributes }) => attributes['class'])).toEqual(lines);
  expect(drawn.filter((line) => toText(line).includes(sizes.privilege))).toEqual(drawn.slice(-1));
});

test('nodes and servers are named before what is on them', () => {
  const where = [{ vmid: 100 }, { node: 'pve10' }, { server: 'pbs', datastore: 'a' }, { node: 'pve2' }];
  expect(stableGapNames(repliesOf({ problems: [{ where }] }))).toEqual([
    'node pve2',
    'node pve10',
    'datastore a on pbs',
    'guest 100',
  ]);
});

test.each([
  ['pve1', true],
  ['pve2', false],
])('a problem on %s that the health check has weighed leaves its verdict first: %s', (node, isFirst) => {
  const on = (node: string) => [{ kind: 'timeout', where: [{ node }] }];
  const Health = { answer: { verdict: { says: 'All is well.', is_quiet: true }, problems: on('pve1') } };
  expect(overviewHeadline({ Health, Guests: { answer: { problems: on(node) } } }).startsWith('No problems found')).toBe(isFirst);
});

test('a view that takes its colours from the health check says so if that failed', () => {
  expect(summariseUnexpectedGaps(withoutHealthAnswer({ Health: { error: 'it broke' } }))).toBe('findings');
  expect(summariseUnexpectedGaps(withoutHealthAnswer({ Health: { answer: { hidden: [guests] } } }))).toBeUndefined();
});

test("the probe of the token's permissions is no part of the verdict", () => {
  const Health = { answer: { verdict: { is_quiet: true, says: 'Fine.' } } };
  const slow = { answer: { problems: [{ kind: 'timeout', where: [{ node: 'pve1' }] }] } };
  for (const Rights of [slow, { error: 'late', kind: 'timeout' }])
    expect([overviewHeadline({ Health, Rights }), stableGapNames({ Health, Rights })]).toEqual(['Fine.', []]);
});

test.each([
  [sizes, true],
  [journal, false],
])('a missing privilege says whether it also allows changes: %j', (gap, allowsChanges) => {
  const [{ why }] = collectGapCauses(repliesOf({ hidden: [gap] }));
  expect(why.includes('allows changes')).toBe(allowsChanges);
});

test('for a token that is limited on purpose, only what it lacks on its own guests is unexpected', () => {
  const agent = { what: 'addresses', privilege: 'VM.GuestAgent.Audit', paths: ['/vms/100'] };
  const Health = { answer: { verdict: { scope: 'pool shop' }, hidden: [guests, agent] } };
  const Jobs = { error: 'not allowed', kind: 'forbidden' };
  expect(collectGapCauses({ Health, Jobs })).toMatchObject([
    { names: [expect.stringContaining('pool shop')], isByDesign: true },
    { names: ['addresses'], isByDesign: false },
  ]);
});
