/** A place that runs out of space takes one row, however many checks see it. */
import { expect, test } from 'vitest';
import { linksAmong } from '../../../src/findings/causes.ts';
import type { CheckFinding } from '../../../src/findings/check.ts';
import { type Finding, type FindingTarget, onPart, onStorage } from '../../../src/findings/finding.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { parseZfsPools } from '../../../src/pve/nodes/read-zfs.ts';
import { parseStorageDefinitions } from '../../../src/pve/storage/read-storage.ts';
import { findingsOf } from '../../support/findings-of.ts';
import { definition, GIB, type GivenFacts, job, NOW, node, storage, task } from '../../support/health-facts.ts';

/** Whether the only finding of a check would share its row with a finding of `cause` about `on`. */
function folds(id: string, given: GivenFacts, cause: string, on: FindingTarget): boolean {
  const found = (checkId: string, finding: Finding): CheckFinding[] =>
    healthChecks.filter((check) => check.id === checkId).map((check) => ({ check, finding, severity: 'critical' }));
  const own = findingsOf(id, given).flatMap((finding) => found(`PVE-${id}`, finding));
  expect(own).toHaveLength(1);
  return own.flatMap(linksAmong(found(cause, { on, evidence: '' }))).length > 0;
}

const FULL = { used: 499 * GIB, total: 500 * GIB };
const nodes = [node('n1')];
const datastore = (name: string): FindingTarget => ({ name: `pbs ${name}`, object: name, server: 'pbs' });

function mapOf(...rows: readonly object[]): GivenFacts {
  const zfsPools = new Map([['n1', parseZfsPools([{ name: 'tank' }, { name: 'rpool' }])]]);
  const inventory = { nodes, guests: [], storages: [] };
  return { nodes, storageMap: { inventory, definitions: parseStorageDefinitions(rows), configs: [], zfsPools } };
}

test.each([
  ['main', true],
  ['offsite', false],
])('a storage on the datastore "main" shares the row of the datastore %s: %s', (name, expected) => {
  const map = mapOf({ storage: 's', type: 'pbs', server: 'pbs', datastore: 'main' });
  const full = { ...map, storages: [storage('s', { plugin: 'pbs', content: ['backup'], ...FULL })] };
  const away = { ...map, storages: [storage('s', { plugin: 'pbs', content: ['backup'], state: 'inactive' })] };
  expect([folds('S03', full, 'PBS-D03', datastore(name)), folds('S01', away, 'PBS-D01', datastore(name))]).toEqual([
    expected,
    expected,
  ]);
});

test.each([
  ['/tank/backup', true],
  ['/mnt/usb', false],
])('a full directory %s shares the row of the ZFS pool "tank": %s', (path, expected) => {
  const storages = [storage('s', { plugin: 'dir', shared: false, place: path, ...FULL })];
  const given = { ...mapOf({ storage: 's', type: 'dir', path }), storages };
  expect(folds('S03', given, 'PVE-D04', onPart('n1', 'tank'))).toBe(expected);
});

test.each([
  ['rpool', true],
  ['tank', false],
])('a full root file system shares the row of the ZFS pool %s, or of its storage: %s', (pool, expected) => {
  const storages = [storage('s', { plugin: 'zfspool', shared: false, place: `${pool}/data`, ...FULL })];
  const given = { figures: [node('n1', { disk: 99 * GIB })], storages };
  expect([folds('N02', given, 'PVE-D04', onPart('n1', pool)), folds('N02', given, 'PVE-S03', onStorage('s', 'n1'))]).toEqual([
    expected,
    expected,
  ]);
});

test.each([
  [['write error: No space left on device'], 'n1', true],
  [['write error: No space left on device'], 'n2', false],
  [['zfs error: out of space'], 'n1', true],
  [['got timeout'], 'n1', false],
])('a job that fails on n1 with %j shares the row of its full storage on %s: %s', (errors, where, expected) => {
  const guests = errors.map((why, index) => ({ vmid: 100 + index, result: 'failed' as const, why }));
  const runs = { job: job('a', { storage: 's' }), last: task('vzdump'), count: 1, since: NOW, isWhole: true, guests };
  const storages = ['n1', 'n2'].map((name) => storage('s', { shared: false, nodes: [name], ...FULL }));
  const given = { failedRuns: [runs], definitions: [definition('s')], storages, nodes };
  expect(folds('B14', given, 'PVE-S03', onStorage('s', where))).toBe(expected);
});
