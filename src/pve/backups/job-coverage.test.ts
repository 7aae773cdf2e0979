import { describe, expect, test } from 'vitest';
import { parseInventory } from '../inventory/parse-inventory.ts';
import { jobCoverage, jobMaySelect, jobSelects } from './job-coverage.ts';
import { parseBackupJobs } from './read-jobs.ts';

const job = (row: Record<string, unknown>) => {
  const [parsed] = parseBackupJobs([{ id: 'j', ...row }]);
  if (parsed === undefined) throw new Error('no job');
  return parsed;
};
const { guests } = parseInventory([
  { type: 'qemu', vmid: 100, node: 'a', pool: 'prod', status: 'running' },
  { type: 'lxc', vmid: '101', node: 'b', pool: 'prod/web', status: 'stopped' },
  { type: 'qemu', vmid: 102, node: 'a', template: 1, status: 'stopped' },
]);

describe('which guests a job selects', () => {
  test.each([
    [{ all: 1 }, [100, 101, 102]],
    [{ all: '1', exclude: '101, 102' }, [100]],
    [{ all: 1, exclude: '101;102' }, [100]],
    [{ vmid: '100,101' }, [100, 101]],
    [{ vmid: 101 }, [101]],
    [{ pool: 'prod' }, [100]],
    [{ all: 1, node: 'b' }, [101]],
    [{ vmid: '100', node: 'b' }, []],
    [{}, []],
  ])('%j selects %j', (row, expected) => {
    expect(guests.filter((g) => jobSelects(job(row), g)).map((g) => g.vmid)).toEqual(expected);
  });

  test('disabled jobs cover no guests, templates need no job, and missing guests are listed', () => {
    const jobs = [job({ id: 'off', all: 1, enabled: 0 }), job({ id: 'on', vmid: '100,999' })];
    const { uncovered, missing } = jobCoverage(jobs, guests);
    expect(uncovered.map((g) => g.vmid)).toEqual([101]);
    expect([...missing].map(([{ id }, vmids]) => [id, vmids])).toEqual([['on', [999]]]);
  });

  test('skips rows without an id, and parses legacy schedule and retention formats', () => {
    const jobs = parseBackupJobs([
      { all: 1 },
      null,
      { id: 'old', dow: 'mon,fri', starttime: '02:00', maxfiles: '3' },
      { id: 'new', 'prune-backups': { 'keep-last': '3' } },
    ]);
    expect(jobs.map((j) => [j.id, j.schedule, j.retention])).toEqual([
      ['new', undefined, 'keep-last=3'],
      ['old', 'mon,fri 02:00', 'keep-last=3'],
    ]);
  });
});

test('of several selections in one job, the pool wins, then the list', () => {
  const jobs = parseBackupJobs([
    { id: 'a', all: 1, pool: 'p', vmid: '100' },
    { id: 'b', all: 1, vmid: '100' },
  ]);
  expect(jobs.map(({ selection }) => selection.kind)).toEqual(['pool', 'guests']);
});

test.each([
  [false, [100]],
  [true, [100, 102]],
])('if a pool is hidden (%s), its job may select %j', (hidden, expected) => {
  const poolJob = { ...job({}), selection: { kind: 'pool', pool: 'prod', hidden } } as const;
  expect(guests.filter((guest) => jobMaySelect(poolJob, guest)).map(({ vmid }) => vmid)).toEqual(expected);
});
