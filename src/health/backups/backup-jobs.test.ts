import { expect, test } from 'vitest';
import { backup, judge, place } from '../../../test/support/backup-facts.ts';
import { findingsOf, gradesOf } from '../../../test/support/findings-of.ts';
import {
  DAY,
  definition,
  factsOf,
  type GivenFacts,
  guest,
  job,
  NOW,
  node,
  storage,
  task,
} from '../../../test/support/health-facts.ts';
import { withRuns } from '../../../test/support/last-runs.ts';
import { checkContext } from '../../findings/check.ts';
import type { FailedRuns } from '../../models/backups/history/job-results.ts';
import { type LocationReading, NO_SERVER_BACKUPS } from '../../models/backups/read-coverage.ts';
import { parseBackupJobs } from '../../pve/backups/read-jobs.ts';
import type { Backup } from '../../pve/storage/read-backups.ts';
import type { GuestOutcome } from '../../pve/tasks/task-failure.ts';
import { manualBackupAdvice } from './backup-advice.ts';
import { backupChecks } from './checks.ts';

function severities(id: string, given: GivenFacts) {
  const check = backupChecks.find((each) => each.id === id);
  return check?.judge(factsOf(given), checkContext(NOW * 1000, {}))?.map(({ severity }) => severity ?? check.severity);
}

const found = (backups: readonly Backup[] = [], places: readonly LocationReading[] = []): GivenFacts => ({
  guests: [guest(100)],
  nodes: [node('n1')],
  backups: {
    backups,
    places,
    byGuest: [],
    server: NO_SERVER_BACKUPS,
    creationTimes: new Map(),
  },
});

test.each([
  ['pbs', false, []],
  ['dir', true, []],
  ['dir', false, ['critical']],
])('backups on a disabled %s storage (hook script: %s) count as missing: %j', (plugin, hasHook, expected) => {
  const definitions = [definition('store', { plugin, enabled: false })];
  expect(severities('PVE-B10', { ...found(), jobs: [job('nightly', { hasHook })], definitions })).toEqual(expected);
});

test.each<[string, Partial<GuestOutcome>, string]>([
  ['a guest', {}, 'critical'],
  ['a deleted guest', { vmid: 107 }, 'warning'],
  ['pruning', { isSaved: true }, 'warning'],
])('a job that keeps failing on %s', (_, part, severity) => {
  const guests = [{ vmid: 100, result: 'failed' as const, why: 'refused', ...part }];
  const failedRuns = [{ job: job('a'), last: task('vzdump'), count: 9, since: NOW - 9 * DAY, isWhole: true, guests }];
  expect(severities('PVE-B14', { failedRuns, guests: [guest(100)] })).toEqual([severity]);
});

test('a job that keeps failing on a deleted guest stays critical if its log was read only in part', () => {
  const guests = [{ vmid: 107, result: 'failed' as const, why: 'refused' }];
  const failedRuns = [{ job: job('a'), last: task('vzdump'), count: 9, since: NOW - 9 * DAY, isWhole: false, guests }];
  expect(severities('PVE-B14', { failedRuns, guests: [guest(100)] })).toEqual(['critical']);
});

const endedWith = (status: string) => task('vzdump', { state: 'failed', status });

test.each<[string, Partial<FailedRuns>, string[]]>([
  ['on two of its guests', {}, ['100', '101']],
  ['on all its guests in the same way', { isOneFault: true }, ['n1']],
  ['before its first guest', { guests: [] }, ['n1']],
  ['on two guests, and then in its hook script', { last: endedWith('hook failed') }, ['100', '101', 'n1']],
])('the faults of a job that failed %s', (_, part, faults) => {
  const guests = [100, 101].map((vmid) => ({ vmid, result: 'failed' as const, why: 'refused' }));
  const failedRuns = [{ job: job('a'), last: endedWith('job errors'), count: 1, since: NOW, isWhole: true, guests, ...part }];
  expect(findingsOf('B14', { failedRuns }).map(({ fault }) => fault)).toEqual(faults);
});

test.each<[string, number[], number[], string]>([
  ['ran beside the other until last week', [1, 8, 15], [6, 7], 'warning'],
  ['ran beside the other until last night', [1, 8, 15], [1, 2], 'info'],
  ['has been off for months', [1, 70, 100], [60, 61], 'info'],
  ['was replaced by the other', [1, 2, 3], [6, 7], 'info'],
  ['is run by hand', [1, 8, 15], [6, 20], 'info'],
])('one of two jobs is disabled, and %s', (_, others, own, severity) => {
  const on = (storage: string, days: number[]) => days.map((ago) => backup(0, { storage, time: NOW - ago * DAY }));
  const given = found([...on('store', others), ...on('away', own)]);
  const jobs = [job('local'), job('offsite', { storage: 'away', enabled: false })];
  expect(severities('PVE-B03', { ...given, jobs, definitions: [] })).toEqual([severity]);
});

test.each([
  ['running', ['offsite 100']],
  ['stopped', []],
])('a %s guest has left the node of one of its two jobs', (status, faults) => {
  const on = (storage: string, days: number[]) => days.map((ago) => backup(0, { storage, time: NOW - ago * DAY }));
  const given = found([...on('store', [1, 8, 15]), ...on('away', [5, 6, 7])]);
  const jobs = [job('local'), job('offsite', { storage: 'away', node: 'n2' })];
  const findings = findingsOf('B15', { ...given, guests: [guest(100, { status })], jobs, definitions: [] });
  expect(findings.map(({ fault }) => fault)).toEqual(faults);
});

test('without any job, the guests that a script dumps to a directory are not among the faults', () => {
  const run = { task: task('vzdump'), time: NOW - DAY, ok: true, why: undefined, storage: undefined, isOutsideStorages: true };
  const backups = {
    backups: [],
    places: [],
    server: NO_SERVER_BACKUPS,
    creationTimes: new Map(),
    history: withRuns(new Map([[101, [run]]])),
  };
  const given = { guests: [guest(100), guest(101), guest(102)], backups, nodes: [], definitions: [] };
  expect(findingsOf('B02', { ...given, jobs: [] }).map(({ fault }) => fault)).toEqual(['100', '102']);
  const jobs = [job('a', { selection: { kind: 'guests', vmids: [100] } })];
  expect(findingsOf('B01', { ...given, jobs }).map(({ severity }) => severity)).toEqual(['info', 'warning']);
});

test.each<['qemu' | 'lxc', unknown, string]>([
  ['qemu', { enabled: 1, storage: 'fast' }, '--fleecing enabled=1,storage=fast '],
  ['qemu', '1,storage=fast', '--fleecing enabled=1,storage=fast '],
  ['qemu', 'enabled=0,storage=fast', ''],
  ['lxc', '1,storage=fast', '--tmpdir /scratch --exclude-path /srv/films '],
])("a backup by hand of a %s guest has its job's settings (fleecing: %j)", (type, fleecing, own) => {
  const settings = { compress: 'zstd', bwlimit: 5000, fleecing, tmpdir: '/scratch', 'exclude-path': ['/srv/films'] };
  const jobs = parseBackupJobs([{ id: 'a', all: 1, storage: 'store', ...settings }]);
  const given = found([], [place('store')]);
  const [finding] = findingsOf('B10', { ...given, guests: [guest(100, { type })], jobs, definitions: [] });
  expect(finding?.change?.steps).toEqual([
    `ssh n1 vzdump 100 --storage store --mode snapshot --compress zstd --bwlimit 5000 ${own}--prune-backups keep-all=1`,
  ]);
});

test.each<['qemu' | 'lxc', string]>([
  ['qemu', '--performance pbs-entries-max=2000000'],
  ['lxc', '--pbs-change-detection-mode metadata --performance pbs-entries-max=2000000 --stdexcludes 0'],
])("a backup by hand of a %s guest has the format and contents of its job's", (type, options) => {
  const settings = { 'pbs-change-detection-mode': 'metadata', performance: { 'pbs-entries-max': 2_000_000 }, stdexcludes: 0 };
  const jobs = parseBackupJobs([{ id: 'a', all: 1, storage: 'store', ...settings }]);
  const [finding] = findingsOf('B10', { ...found([], [place('store')]), guests: [guest(100, { type })], jobs, definitions: [] });
  expect(finding?.change?.steps).toEqual([
    `ssh n1 vzdump 100 --storage store --mode snapshot ${options} --prune-backups keep-all=1`,
  ]);
});

test('no backup by hand is advised into a group of another owner', () => {
  const coverage = judge({ backups: [backup(DAY)] });
  const copies = coverage.copies.map((copy) => ({ ...copy, otherOwner: 'other@pbs' }));
  const changes = [coverage, { ...coverage, copies }].map((each) => manualBackupAdvice(each, 'back it up').change);
  expect(changes).toEqual([expect.anything(), undefined]);
});

test.each([
  ['suspend', true],
  ['stop', false],
])("a container's backup by hand in %s mode warns of a temporary copy: %s", (mode, isCopied) => {
  const jobs = parseBackupJobs([{ id: 'a', all: 1, storage: 'store', mode }]);
  const facts = { ...found([], [place('store')]), guests: [guest(100, { type: 'lxc' })], jobs, definitions: [] };
  expect(findingsOf('B10', facts)[0].change.risk.includes('temporary directory')).toBe(isCopied);
});

test.each([
  ['unknown', [], 'warning'],
  ['often away', [{ isUsual: true }], 'warning'],
  ['always there', [{ isUsual: false }], 'critical'],
])("a job's backup server is unreachable, and its history is %s", (_, history, severity) => {
  const given = {
    jobs: [job('nightly')],
    allStorages: [definition('store', { plugin: 'pbs' })],
    storages: [storage('store', { plugin: 'pbs', state: 'inactive' })],
    absences: history.map((absence) => ({ storage: 'store', node: 'n1', ...absence })),
  };
  expect(gradesOf('B04', given)).toEqual([severity]);
});
