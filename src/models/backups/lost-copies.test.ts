import { expect, test } from 'vitest';
import { backup, D, job, judge } from '../../../test/support/backup-facts.ts';
import type { BackupJob } from '../../pve/backups/read-jobs.ts';

const on = (storage: string, days: readonly number[]) => days.map((ago) => backup(ago * D, { storage }));
const NIGHTLY = on('nas', [0.5, 1.5, 8, 15, 60, 90]);
const listing = (...vmids: number[]) => ({ kind: 'guests', vmids }) as const;

test.each<[string, Partial<BackupJob>, number[], boolean]>([
  ['is disabled', { enabled: false }, [5, 6], true],
  ['lists it, but runs on another node', { selection: listing(100), node: 'pve2' }, [5, 6], true],
  ['saves all guests of the node that it has left', { node: 'pve2' }, [5, 6, 7], true],
  ['no longer lists it', { selection: listing(101) }, [5, 6, 7], true],
  ['excludes it', { selection: { kind: 'all', exclude: [100] } }, [5, 6, 7], false],
  ['never had it, and it was saved there by hand', { selection: listing(101) }, [5, 6], false],
  ['has missed no run yet', { selection: listing(101) }, [1, 2, 3], false],
  ['dropped it long ago', { selection: listing(101) }, [40, 41, 42], false],
  ['still selects it', {}, [5, 6, 7], false],
])('a second job that %s', (_, settings, days, isLost) => {
  const second = job({ id: 'offsite', storage: 'away', ...settings });
  const { lostCopies, issues } = judge({ jobs: [job(), second], backups: [...NIGHTLY, ...on('away', days)] });
  expect(lostCopies.map((copy) => copy.job.id)).toEqual(isLost ? ['offsite'] : []);
  expect(issues.some((issue) => issue.includes('second copy'))).toBe(isLost);
});

test('a copy is not lost if a new job has taken its place beside the nightly one', () => {
  const jobs = [job(), job({ id: 'old', storage: 'away', enabled: false }), job({ id: 'new', storage: 'new' })];
  expect(judge({ jobs, backups: [...NIGHTLY, ...on('away', [5, 6]), ...on('new', [1, 2, 3, 4])] }).lostCopies).toEqual([]);
});
