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
