import { expect, test } from 'vitest';
import { job } from '../../../test/support/health-facts.ts';
import { titleOf } from '../../findings/finding.ts';
import { haveRecentBackups, onJob } from './judged-backups.ts';

const DIGEST = '0123456789abcdef0123456789abcdef01234567';

test.each([
  [`${DIGEST}:2`, '0123456789abcdef0123...:2', ['0123456789abcdef0123...']],
  ['production-databases-nightly', 'production-databases-nightly', ['production-databases...']],
  ['backup-0a1b2c3d-4e5f', 'backup-0a1b2c3d-4e5f', undefined],
])('the job %s has a name of its own', (id, name, formerNames) => {
  expect(onJob(job(id))).toMatchObject({ name, object: id, formerNames });
});

test('a comment changes what a job is called, and not what its findings are known by', () => {
  const id = 'backup-0a1b2c3d-4e5f';
  const on = onJob({ ...job(id), comment: 'Databases' });
  expect([titleOf(on), on.name, on.object]).toEqual(['"Databases"', id, id]);
});

test.each([
  [undefined, true],
  [['south'], false],
])('a backup besides a storage counts only if it is not shared: %j', (sharedWith, counts) => {
  const usableCopies = [
    { storage: 'nas', time: 90 },
    { storage: 'pbs', time: 90, sharedWith },
  ];
  const coverage = new Map([[100, { state: 'covered', isRecent: true, allowed: 50, usableCopies }]]);
  expect(haveRecentBackups([100], coverage, { storage: 'nas', now: 100 })).toBe(counts);
});
