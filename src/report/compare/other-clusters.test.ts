import { expect, test } from 'vitest';
import type { CurrentFinding } from '../../findings/health-run.ts';
import type { CurrentRun } from '../runs.ts';
import { findNews } from './news.ts';

function run(more: Partial<CurrentRun>): CurrentRun {
  const nothing = { findings: [], carried: [], mainDataGaps: [], unreadablePlaces: [], missingPrivileges: [], entries: [] };
  return { ...nothing, asOf: 0, release: '1', checksRun: ['PBS-V01', 'PBS-H05'], cluster: 'north', ...more };
}

function compare(before: Partial<CurrentRun>, today: Partial<CurrentRun>, checks = []) {
  const context = { checks, nodeOf: () => undefined };
  const { comparison, saved } = findNews(run(today), { previous: run(before) }, context);
  return { kinds: comparison.changes.map(({ kind }) => kind), saved };
}

test.each([
  ['copies of its backups', { place: 'offsite main/a', owner: 'vm/100' }, ['new']],
  ['nothing', { place: 'offsite2 main/a', owner: 'vm/100' }, []],
  ["only another guest's backups", { place: 'offsite main/a', owner: 'vm/200' }, []],
])("another cluster's server that can't be read is announced or not, if it held %s", (_, held, kinds) => {
  const unread: CurrentFinding = { check: 'PBS-H05', on: 'offsite', label: 'offsite', what: '', severity: 'warning' };
  const backups = [{ place: 'pbs main/a', owner: 'vm/100' }, held].map((each) => ({ ...each, count: 7 }));
  expect(compare({ backups }, { ofOtherClusters: [unread] }).kinds).toEqual(kinds);
});

const DAMAGE: CurrentFinding = {
  check: 'PBS-V01',
  on: 'pbs main vm/100',
  fault: 'monday',
  label: '',
  what: '',
  severity: 'critical',
};

test("an announced alarm that couldn't be checked since is kept when it turns out to be another's", () => {
  const { kinds, saved } = compare({ carried: [{ ...DAMAGE, seenAt: 0, despite: [] }] }, { ofOtherClusters: [DAMAGE] });
  expect([kinds, saved.findings.length]).toEqual([[], 1]);
});

test("an info finding that turns out to be another's is forgotten, and not resolved", () => {
  const { kinds, saved } = compare({ findings: [{ ...DAMAGE, severity: 'info' }] }, { ofOtherClusters: [DAMAGE] });
  expect([kinds, saved.findings, saved.carried]).toEqual([[], [], []]);
});

test("an announced alarm isn't resolved while its object has a later fault that is another's", () => {
  const checks = [{ id: 'PBS-V01', resolves: 'with its last fault' }];
  const factValues = [{ checks: ['PBS-V01'], objects: [] }];
  const kindsWith = (ofOtherClusters) => compare({ findings: [DAMAGE] }, { ofOtherClusters, factValues }, checks).kinds;
  expect(kindsWith([])).toContain('resolved');
  expect(kindsWith([{ ...DAMAGE, fault: 'tuesday' }])).not.toContain('resolved');
});
