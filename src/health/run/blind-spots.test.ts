import { expect, test } from 'vitest';
import { DAY, factsOf, NOW } from '../../../test/support/health-facts.ts';
import { checkContext } from '../../findings/check.ts';
import { onNode, onStorage } from '../../findings/finding.ts';
import { lastingGaps } from '../../findings/lasting-gaps.ts';
import { entryOf } from '../all-facts.ts';
import { blindSpotsOf } from './blind-spots.ts';
import { checkOf } from './select-checks.ts';
import { unreadDataOf } from './unread-check.ts';

const DISKS = { check: checkOf('D01'), what: entryOf('disks').what, kind: 'timeout', nodes: ['n1'] };
const BACKUPS = { check: checkOf('B09'), what: entryOf('backups').what, kind: 'timeout', places: [{ storage: 'nas' }] };
const DATASTORE = { ...BACKUPS, places: [{ server: 'pbs', datastore: 'main/office' }] };

const found = (id: string, on: object, severity = 'warning') => [{ check: checkOf(id), finding: { on }, severity }];
const byLogs = (hasVerdict: boolean) => ({ logged: { places: [{ storage: 'nas' }], guests: [{ isByLogs: true, hasVerdict }] } });
const spotsOf = (gap: object, rest = {}) => blindSpotsOf({ unchecked: [gap], findings: [], accepted: [], ...rest }, factsOf({}));

test.each([
  ['a time-out', DISKS, {}, 'none'],
  ['a hang', DISKS, { findings: found('N19', onNode('n1')) }, 'alarm'],
  ['a hang that is only an info', DISKS, { findings: found('N19', onNode('n1'), 'info') }, 'none'],
  ["another node's hang", DISKS, { findings: found('N19', onNode('n2')) }, 'none'],
  ['an accepted hang', DISKS, { accepted: found('N19', onNode('n1')) }, 'explained'],
  ['an offline node', { ...DISKS, isDown: true }, {}, 'explained'],
  ['what is switched off', { ...DISKS, skipped: 'off' }, {}, 'explained'],
  ['a storage that is away', BACKUPS, { findings: found('S01', onStorage('nas'), 'info') }, 'explained'],
  ['another storage that is away', BACKUPS, { findings: found('S01', onStorage('usb')) }, 'none'],
  ['backups that logs judge', BACKUPS, byLogs(true), 'explained'],
  ["backups that logs can't judge", BACKUPS, byLogs(false), 'none'],
  ['a datastore', DATASTORE, {}, 'none'],
  ['a datastore in maintenance', DATASTORE, { findings: found('PBS-D02', { server: 'pbs', object: 'main' }) }, 'explained'],
  ['a standing gap', { ...DISKS, needs: { privilege: 'Sys.Syslog', path: '/' } }, {}, undefined],
  ['expired history', { ...DISKS, kind: 'not-found' }, {}, undefined],
  ['a silent agent', { ...DISKS, what: entryOf('fileSystems').what }, {}, undefined],
])('what covers %s', (_, gap, rest, cover) => {
  expect(spotsOf(gap, rest)[0]?.cover).toBe(cover);
});

test('a gap becomes a finding after a day', () => {
  const unread = spotsOf(DISKS).flatMap((spot) => unreadDataOf(spot, { by: checkContext(NOW * 1000, {}), acceptances: [] }));
  const first = lastingGaps(undefined, { unread, asOf: NOW });
  const after = (age: number) => lastingGaps(first, { unread, asOf: NOW + age }).findings;
  expect([first.findings, after(DAY / 2), after(DAY)]).toMatchObject([[], [], [{ on: 'n1', fault: 'disks' }]]);
});
