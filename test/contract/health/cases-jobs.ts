import type { FailedRuns } from '../../../src/models/backups/history/job-results.ts';
import { NO_SERVER_BACKUPS } from '../../../src/models/backups/read-coverage.ts';
import { backup } from '../../support/backup-facts.ts';
import { DAY, definition, type GivenFacts, guest, job, NOW, node, task } from '../../support/health-facts.ts';
import type { Cases } from './case.ts';

/** Guest 100 has backups of these ages in days, by storage. */
const saved = (ages: Readonly<Record<string, readonly number[]>>): GivenFacts => ({
  guests: [guest(100)],
  nodes: [node('n1')],
  definitions: Object.keys(ages).map((storage) => definition(storage)),
  backups: {
    backups: Object.entries(ages).flatMap(([storage, days]) => days.map((ago) => backup(0, { storage, time: NOW - ago * DAY }))),
    places: [],
    byGuest: [],
    server: NO_SERVER_BACKUPS,
    creationTimes: new Map(),
  },
});

const onlyFor100 = [job('a', { selection: { kind: 'guests', vmids: [100] } }), job('off', { enabled: false })];
const byScript = { ...saved({ store: [1] }), jobs: [] };
const secondCopy = saved({ store: [1, 2, 8, 15], away: [5, 6], far: [5, 6] });
const disabled = (id: string) => job(id, { enabled: false, storage: id });
const stranded = {
  jobs: [job('a', { node: 'n2' }), job('b', { node: 'n9' })],
  nodes: [node('n1'), node('n2', { status: 'offline' })],
  guests: [guest(100, { node: 'n2' }), guest(101)],
};
const failedLately = (node: string) => ({
  job: job('a'),
  failedRuns: [{ task: task('vzdump', { node, id: undefined, state: 'failed', status: 'storage is not online' }) }],
  runCount: 14,
  failsOften: true,
});
const failing = (id: string, count: number, ...reasons: string[]): FailedRuns => ({
  job: job(id),
  last: task('vzdump'),
  count,
  since: NOW - count * DAY,
  isWhole: true,
  guests: reasons.map((why, at) => ({ vmid: 100 + at, result: 'failed', why })),
});

export const cases: Cases = {
  'PVE-B01': {
    fires: { jobs: onlyFor100, guests: [guest(100), guest(101), guest(102, { template: true })] },
    second: { jobs: onlyFor100, guests: [guest(100), guest(101), guest(103)] },
    on: ['101'],
    near: [
      { jobs: [job('a')], guests: [guest(100)] },
      { jobs: [job('off', { enabled: false })], guests: [guest(100)] },
    ],
  },
  'PVE-B02': {
    fires: { ...byScript, guests: [guest(100), guest(101)] },
    second: { ...byScript, guests: [guest(100), guest(101), guest(102)] },
    on: ['cluster:warning'],
    near: [
      { jobs: [job('a')], guests: [guest(100)] },
      { jobs: [], guests: [guest(100, { template: true })] },
    ],
  },
  'PVE-B03': {
    fires: { ...secondCopy, jobs: [job('a'), disabled('away'), disabled('old')] },
    second: { ...secondCopy, jobs: [job('a'), disabled('away'), disabled('old'), disabled('far')] },
    on: ['away', 'old:info'],
    near: [{ jobs: [job('a')] }],
    repaired: { ...secondCopy, jobs: [job('a'), job('away', { storage: 'away' })] },
  },
  'PVE-B07': {
    fires: stranded,
    second: { ...stranded, jobs: [...stranded.jobs, job('c', { node: 'n2' })] },
    on: ['a', 'b'],
    near: [{ jobs: [job('a', { node: 'n1' }), job('b'), job('c', { node: 'n9', enabled: false })], nodes: [node('n1')] }],
  },
  'PVE-B17': {
    fires: { recentFailures: [failedLately('n1')], guests: [guest(100)] },
    second: { recentFailures: [failedLately('n1'), failedLately('n2')], guests: [guest(100)] },
    on: ['a'],
    near: [{ recentFailures: [{ ...failedLately('n1'), failsOften: false }] }],
  },
  'PVE-B14': {
    fires: { failedRuns: [failing('a', 9), failing('b', 1, 'full', 'VM is locked (backup)')] },
    second: { failedRuns: [failing('a', 9), failing('b', 1, 'full', 'VM is locked (backup)', 'full')] },
    on: ['a', 'b:warning', 'b:warning'],
    near: [{ failedRuns: [] }],
  },
};
