import { expect, test } from 'vitest';
import { jobSelects } from '../../../src/pve/backups/job-coverage.ts';
import { parseBackupJobs } from '../../../src/pve/backups/read-jobs.ts';
import { changesAfter } from '../../support/changes-after.ts';
import { type GivenFacts, guest } from '../../support/health-facts.ts';
import { checkOf, expectUndecided, findingsOf, undecidedIn } from '../../support/undecided.ts';
import { CASES } from './all-cases.ts';

const NEW = { tags: 'web' };
const given = (...rows: readonly object[]): GivenFacts => ({
  jobs: parseBackupJobs(rows.map((row, index) => ({ id: `j${index}`, ...row }))),
  guests: [guest(100)],
});

test.each<[object, boolean | undefined]>([
  [NEW, undefined],
  [{ ...NEW, vmid: '101' }, undefined],
  [{ ...NEW, vmid: '100' }, true],
  [{ ...NEW, all: 1, exclude: '100' }, false],
  [{ ...NEW, node: 'n2' }, false],
  [{ vmid: '101', 'repeat-missed': 1, performance: { 'max-workers': 4 }, digest: 'a' }, false],
])('the job %j selects guest 100: %s', (row, expected) => {
  expect(given(row).jobs?.map((job) => jobSelects(job, guest(100)))).toEqual([expected]);
});

test('a guest that an unknown setting may select is neither reported nor resolved', () => {
  expectUndecided('PVE-B01', given({ vmid: '101' }), given({ vmid: '101', ...NEW }), 'tags');
});

test('an unknown job changes nothing if it is disabled, or if another selects the guest', () => {
  expect(findingsOf('PVE-B01', given({ vmid: '101' }, { ...NEW, enabled: 0 }))).toHaveLength(1);
  expect(undecidedIn('PVE-B01', given({ all: 1 }, NEW))).toEqual([]);
});

function withUnknownJobs(facts: GivenFacts): GivenFacts {
  return { ...facts, jobs: facts.jobs?.map((job) => ({ ...job, unknown: ['tags'] })) };
}

test('a backup that is too old is still reported', () => {
  const { fires, on } = CASES['PVE-B09'] ?? expect.unreachable();
  expect(findingsOf('PVE-B09', withUnknownJobs(fires))).toHaveLength(on.length);
});

test.each(Object.entries(CASES).filter(([, { fires }]) => fires.jobs !== undefined))(
  "an unknown setting of the jobs doesn't resolve %s",
  (id, { fires }) => {
    const changes = changesAfter([checkOf(id)], fires)(withUnknownJobs(fires));
    expect(changes.filter(({ kind }) => kind === 'resolved')).toEqual([]);
  },
);
