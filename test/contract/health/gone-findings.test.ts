/** What a report says of a finding that has gone because its object changed. */
import { sataDisk, vdev, zfsPool } from 'fake-proxmox/world/disk-shapes.ts';
import { expect, test } from 'vitest';
import { CLUSTER, onDisk } from '../../../src/findings/finding.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { defineCheck } from '../../../src/health/engine/define-check.ts';
import { parseThinPools } from '../../../src/pve/nodes/read-lvm.ts';
import { changesAfter } from '../../support/changes-after.ts';
import { DAY, definition, detail, details, type GivenFacts, guest, job, NOW, node, storage } from '../../support/health-facts.ts';
import { reviewFrom } from '../../support/small-cluster.ts';
import { CASES } from './all-cases.ts';
import { disks, pool } from './cases-disks.ts';

const firing = (id: string): GivenFacts => CASES[id]?.fires ?? expect.unreachable();
const only = (...ids: string[]) => healthChecks.filter(({ id }) => ids.includes(id));
const disk = (serial: string, health: string, devpath = '/dev/sda') => sataDisk([], { serial, health, devpath });

test.each([
  ['passes', [disk('A', 'PASSED')], ['resolved']],
  ['passes under another name', [disk('A', 'PASSED', '/dev/sdb')], ['resolved']],
  ['fails under another name', [disk('B', 'PASSED'), disk('A', 'FAILED!', '/dev/sdb')], []],
  ['goes mute', [disk('A', 'UNKNOWN')], ['unchecked']],
  ['loses its serial number too', [disk('unknown', 'UNKNOWN')], ['unchecked']],
  ['has gone', [], ['no_longer_listed']],
  ['has left its name to another', [disk('B', 'PASSED')], ['no_longer_listed']],
])('a failing disk that %s', (_, later, kinds) => {
  const changes = changesAfter(only('PVE-D01'), disks(disk('A', 'FAILED!')));
  expect(changes(disks(...later)).map(({ kind }) => kind)).toEqual(kinds);
});

const faulted = (state: string) => pool(zfsPool([vdev('mirror-0', {}, vdev('a', { state: 'FAULTED' }), vdev('b'))], { state }));
const jobsRunning = firing('PBS-S01').serverJobs?.map((report) => ({
  ...report,
  jobs: report.jobs.map((verdict) => ({ ...verdict, state: 'running' as const })),
}));
const unlisted = { ...firing('PVE-G29').volumes, has: () => undefined };
const notReported = (id: string): GivenFacts => ({ storages: firing(id).storages?.map((s) => ({ ...s, state: 'unknown' })) });
const withoutDatastores = (id: string): GivenFacts => ({
  serverJobs: firing(id).serverJobs?.map((report) => ({ ...report, jobs: [], datastores: [] })),
});
const inactivePools = firing('PVE-S05')
  .thinPools?.get('n1')
  ?.flatMap(({ name, size, metadataSize }) => {
    const [vg, lv] = name.split('/');
    return parseThinPools([{ vg, lv, lv_state: '-', lv_size: size, used: 0, metadata_size: metadataSize, metadata_used: 0 }]);
  });
const muteServices = firing('PVE-N08')
  .services?.get('n1')
  ?.map((service) => ({ ...service, state: 'unknown' }));
const writingAgain = firing('PBS-B01').serverSnapshots?.map((report) => ({
  ...report,
  groups: report.groups.map((verdict) => ({ ...verdict, state: 'fresh' as const, writing: verdict.snapshots?.[0] })),
}));
const keptStopped = {
  placement: reviewFrom({ guests: { 100: { ha: 'stopped', status: 'stopped' } } }),
  allGuests: [100, 101, 102, 103].map((vmid) => guest(vmid, { haState: 'stopped' })),
};

function queued(): GivenFacts {
  const ha = firing('PVE-H01').ha ?? expect.unreachable();
  return { ha: { ...ha, status: { ...ha.status, resources: ha.status.resources.map((r) => ({ ...r, state: 'queued' })) } } };
}

/** Guest 100, with backups of these ages in days on each storage. */
function backedUp(ages: Readonly<Record<string, readonly number[]>>): GivenFacts {
  const found = firing('PVE-B15').backups ?? expect.unreachable();
  const model = found.backups[0] ?? expect.unreachable();
  const backups = Object.entries(ages).flatMap(([storage, days]) =>
    days.map((age) => ({ ...model, volid: `${storage}:${age}`, storage, time: NOW - age * DAY })),
  );
  return { ...firing('PVE-B15'), backups: { ...found, backups } };
}

const noFailures = (age: number): GivenFacts => ({
  ...backedUp({ store: [age] }),
  jobs: [job('a'), job('b')],
  failedRuns: [],
});

test.each<[string, string, GivenFacts, string]>([
  ['PVE-D03', 'the pool is suspended', faulted('SUSPENDED'), 'new'],
  ['PVE-D06', 'only other counters are left', disks(sataDisk([[197, 'Current_Pending_Sector', '0']])), 'unchecked'],
  ['PVE-S01', 'the storage is disabled', { storages: [storage('nfs', { state: 'disabled' })] }, 'no_longer_listed'],
  ['PVE-S02', 'no node reaches the storage', { storages: [storage('nfs', { state: 'inactive' })] }, 'unchecked'],
  ['PVE-S03', 'the storage is inactive', { storages: [storage('a', { state: 'inactive' })] }, 'unchecked'],
  ['PVE-S03', 'the storage is removed', { storages: [] }, 'no_longer_listed'],
  ['PVE-G01', 'the guest is unlocked and off', { guestStates: [guest(100, { status: 'stopped' })] }, 'resolved'],
  ['PVE-G03', 'the container is off', { guestStates: [guest(200, { type: 'lxc', disk: 0, maxDisk: 9 })] }, 'unchecked'],
  ['PVE-G20', "another guest can't be read", { details: details({ guest: guest(999) }) }, 'resolved'],
  ['PVE-G23', 'the guest is off', { details: details(detail(guest(100, { status: 'stopped' }), {})) }, 'unchecked'],
  ['PVE-G24', "the storage's state is unknown", notReported('PVE-G24'), 'unchecked'],
  ['PVE-G29', "the storage isn't listed", { volumes: unlisted }, 'unchecked'],
  ['PVE-B04', "the storage's state is unknown", notReported('PVE-B04'), 'unchecked'],
  ['PVE-H10', "the guest's state is unknown", { guests: [guest(100, { status: 'unknown' })] }, 'unchecked'],
  ['PBS-S01', 'the job runs again', { serverJobs: jobsRunning }, 'unchecked'],
  ['PBS-S01', 'the datastore is removed', withoutDatastores('PBS-S01'), 'no_longer_listed'],
  ['PBS-S02', 'the datastore is removed', withoutDatastores('PBS-S02'), 'no_longer_listed'],
  ['PVE-Q02', 'the node is removed', { nodes: [node('n1')] }, 'no_longer_listed'],
  ['PVE-S05', 'the pool is inactive', { thinPools: new Map([['n1', inactivePools ?? []]]) }, 'unchecked'],
  ['PVE-H01', 'the manager has lost its state', queued(), 'unchecked'],
  ['PVE-H13', 'the guest is off', keptStopped, 'unchecked'],
  ['PVE-W20', 'the guest is off', { details: details(detail(guest(100, { status: 'stopped' }), {})) }, 'unchecked'],
  ['PVE-B14', 'the failed runs have gone without a new backup', noFailures(9), 'unchecked'],
  ['PVE-B14', 'the job has made a backup', noFailures(0), 'resolved'],
  ['PVE-B15', 'the other job stops too', backedUp({ store: [20], away: [60] }), 'unchecked'],
  ['PVE-N08', "the service's state is unknown", { services: new Map([['n1', muteServices ?? []]]) }, 'unchecked'],
  ['PBS-B01', 'the next backup is being written', { serverSnapshots: writingAgain }, 'unchecked'],
])('%s, if %s', (id, _, change, expected) => {
  const kinds = changesAfter(only(id), firing(id))({ ...firing(id), ...change }).map(({ kind }) => kind);
  expect(kinds).toContain(expected);
  expect(kinds.includes('resolved')).toBe(expected === 'resolved');
});

test('the storage on a pool that has gone is news at once, and stays full', () => {
  const nodes = [node('n1')];
  const zfs = { plugin: 'zfspool', shared: false, place: 'tank' };
  const storageMap = { inventory: { nodes, guests: [], storages: [] }, definitions: [definition('vms', zfs)], configs: [] };
  const before = { ...faulted('DEGRADED'), nodes, storageMap, storages: [storage('vms', { ...zfs, used: 99, total: 100 })] };
  const later = { ...before, zfsPools: new Map([['n1', []]]), storages: [storage('vms', { ...zfs, state: 'inactive' })] };
  const changes = changesAfter(only('PVE-D03', 'PVE-S01', 'PVE-S03'), before)(later);
  expect(Object.fromEntries(changes.map(({ kind, finding }) => [finding.check, kind]))).toEqual({
    'PVE-D03': 'no_longer_listed',
    'PVE-S01': 'new',
    'PVE-S03': 'unchecked',
  });
});

test('a guest that has left its second job is resolved by its return, and neither by time nor by an exclusion', () => {
  const after = (days: number, away: Parameters<typeof job>[1]): GivenFacts => ({
    ...backedUp({ store: [0, 90, 91], away: [days, days + 1, days + 2, days + 3] }),
    jobs: [job('nightly'), job('second', { storage: 'away', ...away })],
  });
  const changes = changesAfter(only('PVE-B15'), after(20, { node: 'n2' }));
  expect(changes(after(60, { node: 'n2' }))).toMatchObject([{ kind: 'no_longer_listed' }]);
  expect(changes(after(21, { selection: { kind: 'all', exclude: [100] } }))).toMatchObject([{ kind: 'no_longer_listed' }]);
  expect(changes(after(0, {}))).toMatchObject([{ kind: 'resolved' }]);
});

test('a storage that hung on a node stays open while that node is cut off from it', () => {
  const changes = changesAfter(only('PVE-S20'), { silentStorages: [{ node: 'n2', how: 'hangs', suspects: [storage('nas')] }] });
  const storages = [storage('nas', { nodes: ['n1'], unreachableFrom: ['n2'] })];
  expect(changes({ silentStorages: [], storages })).toMatchObject([{ kind: 'unchecked' }]);
});

const NEW_CHECK = { id: 'PVE-X01', area: 'disks', severity: 'warning', what: '', why: '' } as const;

test('a new check that names no readings needs them all', () => {
  const check = defineCheck({
    ...NEW_CHECK,
    needs: ['disks'],
    judge: ({ disks }) =>
      (disks.get('n1') ?? []).flatMap((d) => (d.lifeLeft === 0.5 ? { on: onDisk('n1', d), evidence: '' } : [])),
  });
  const changes = changesAfter([check], disks(sataDisk([], { wearout: 50 })));
  expect(changes(disks(sataDisk([])))).toMatchObject([{ kind: 'unchecked' }]);
});

test('a new check on a fact without readings never passes', () => {
  const judge = ({ usesAcme }: GivenFacts) => (usesAcme?.get('n1') ? [{ on: CLUSTER, evidence: '' }] : []);
  const changes = changesAfter([defineCheck({ ...NEW_CHECK, needs: ['usesAcme'], judge })], {
    usesAcme: new Map([['n1', true]]),
  });
  expect(changes({ usesAcme: new Map() })).toMatchObject([{ kind: 'unchecked' }]);
});
