/** Which ordinary set-ups stay quiet, and which of their twins ring. */
import { expect, test } from 'vitest';
import { checkContext } from '../../../src/findings/check.ts';
import { backupChecks } from '../../../src/health/backups/checks.ts';
import type { BackupCopy } from '../../../src/models/backups/copy.ts';
import { NO_SERVER_BACKUPS } from '../../../src/models/backups/read-coverage.ts';
import { listedCopies, type ServerListing } from '../../../src/models/backups/servers/listing.ts';
import type { BackupJob } from '../../../src/pve/backups/read-jobs.ts';
import type { Guest } from '../../../src/pve/inventory/inventory.ts';
import { backup } from '../../support/backup-facts.ts';
import { findingsOf } from '../../support/findings-of.ts';
import {
  DAY,
  definition,
  detail,
  details,
  factsOf,
  GIB,
  type GivenFacts,
  guest,
  HOUR,
  job,
  NOW,
  node,
  storage,
  task,
} from '../../support/health-facts.ts';
import { withRuns } from '../../support/last-runs.ts';
import { type GivenListing, listingOf, snapshotAt } from '../../support/server-listing.ts';

function findings(id: string, given: GivenFacts) {
  const check = backupChecks.find((each) => each.id === id);
  const found = check?.judge(factsOf(given), checkContext(NOW * 1000, {}));
  return found?.map((finding) => ({ ...finding, severity: finding.severity ?? check?.severity }));
}

const severities = (id: string, given: GivenFacts) => findings(id, given)?.map(({ severity }) => severity);
const made = (age: number, more: Parameters<typeof backup>[1] = {}) => backup(0, { time: NOW - age, storage: 'store', ...more });

/** Guest 100 runs, and a nightly job backs it up to `store`. */
function cluster(copies: readonly BackupCopy[] = [], more: Partial<NonNullable<GivenFacts['backups']>> = {}): GivenFacts {
  const places = [{ storage: 'store', node: undefined, state: 'read', needs: undefined } as const];
  return {
    guests: [guest(100)],
    nodes: [node('n1')],
    jobs: [job('nightly')],
    definitions: [definition('store')],
    backupDetails: true,
    backups: { backups: copies, places, byGuest: [], server: NO_SERVER_BACKUPS, creationTimes: new Map(), ...more },
  };
}

const off = guest(100, { status: 'stopped' });

test.each<[string, Guest, Record<string, string>, BackupCopy[], string]>([
  ['runs', guest(100), {}, [], 'warning'],
  ['runs, with an old backup', guest(100), {}, [made(30 * DAY)], 'warning'],
  ['runs, with a recent backup', guest(100), {}, [made(DAY)], 'info'],
  ['is off', off, {}, [], 'info'],
  ['is off, but starts at boot', off, { onboot: '1' }, [], 'warning'],
  ['is on a node that is down', guest(100, { status: 'unknown' }), {}, [], 'warning'],
])('a guest in no job that %s', (_, one, config, copies, severity) => {
  const jobs = [job('nightly', { selection: { kind: 'guests', vmids: [101] } })];
  const given = { ...cluster(copies), jobs, guests: [one], details: details(detail(one, config)) };
  expect(severities('PVE-B01', given)).toEqual([severity]);
});

test.each<[string, BackupCopy[], BackupJob[], string]>([
  ['was never backed up', [], [], 'info'],
  ['used to be backed up', [made(30 * DAY)], [], 'warning'],
  ['has the VMID of an earlier guest', [made(30 * DAY, { type: 'lxc' })], [], 'warning'],
  [
    'has a job of its own that is disabled',
    [],
    [job('own', { enabled: false, selection: { kind: 'guests', vmids: [100] } })],
    'warning',
  ],
])('a running guest that a job excludes by name, and that %s', (_, copies, others, severity) => {
  const jobs = [job('nightly', { selection: { kind: 'all', exclude: [100] } }), ...others];
  expect(severities('PVE-B01', { ...cluster(copies), jobs })).toEqual([severity]);
});

test('an excluded guest whose backups are gone stays a warning if a run shows that it had some', () => {
  const jobs = [job('nightly', { selection: { kind: 'all', exclude: [100] } })];
  const run = {
    task: task('vzdump'),
    time: NOW - 30 * DAY,
    ok: true,
    why: undefined,
    storage: 'store',
    isOutsideStorages: false,
  };
  expect(
    severities('PVE-B01', { ...cluster(), jobs, backups: { ...cluster().backups, history: withRuns(new Map([[100, [run]]])) } }),
  ).toEqual(['warning']);
});

test("an excluded guest raises no alarm while its backups can't be listed, and isn't said to have none", () => {
  const jobs = [job('nightly', { selection: { kind: 'all', exclude: [100] } })];
  const places = [{ storage: 'store', node: undefined, state: 'unreachable', needs: undefined } as const];
  expect(findings('PVE-B01', { ...cluster([], { places }), jobs })).toMatchObject([
    { severity: 'info', evidence: expect.stringContaining('not every storage was read') },
  ]);
});

test.each([
  [['store'], 'info'],
  [['store', 'other'], 'warning'],
  [['other'], 'warning'],
])('a guest in no job that serves the storage "store", while jobs write to %j', (targets, severity) => {
  const server = guest(100, { type: 'lxc' });
  const given = {
    ...cluster(),
    jobs: targets.map((storage) => job(storage, { storage, selection: { kind: 'guests', vmids: [101] } })),
    definitions: [definition('store', { server: '10.0.0.5' }), definition('other', { server: '10.0.0.6' })],
    guests: [server],
    details: details(detail(server, { net0: 'name=eth0,bridge=vmbr0,ip=10.0.0.5/24' })),
  };
  expect(severities('PVE-B01', given)).toEqual([severity]);
  // The check's usual advice would back it up into itself.
  expect(findings('PVE-B01', given)?.[0]?.remark !== undefined).toBe(severity === 'info');
});

test.each<[string, Guest[], BackupCopy[], string]>([
  ['a script saves the running guest', [guest(101), off], [made(DAY, { vmid: 101 })], 'info'],
  ['the script misses a running guest', [guest(101), guest(100)], [made(DAY, { vmid: 101 })], 'warning'],
  ['the script has stopped', [guest(100)], [made(90 * DAY)], 'critical'],
  ['nothing runs and nothing is saved', [off], [], 'warning'],
])('without any job, if %s', (_, guests, copies, severity) => {
  expect(severities('PVE-B02', { ...cluster(copies), jobs: [], guests })).toEqual([severity]);
});

test.each<[string, string[], BackupCopy[], string]>([
  ['its last run worked', ['to-usb'], [], 'warning'],
  ['another job has saved its guests', [], [made(HOUR)], 'warning'],
  ['nothing has saved its guests', [], [made(9 * DAY)], 'critical'],
])("a job's disk is unplugged, and %s", (_, working, copies, severity) => {
  const given = {
    ...cluster(copies),
    jobs: [job('nightly'), job('to-usb', { storage: 'usb' })],
    allStorages: [definition('store'), definition('usb')],
    storages: [storage('store'), storage('usb', { state: 'inactive' })],
    workingJobs: new Set(working),
  };
  expect(severities('PVE-B04', given)).toEqual([severity]);
});

test.each<[string, string, Partial<BackupJob>]>([
  ['a share', 'nfs', {}],
  ['a backup server', 'pbs', {}],
  ['a storage that a hook script should wake', 'pbs', { hasHook: true }],
])('a job that fails because %s is away is critical', (_, plugin, part) => {
  const nightly = job('nightly', part);
  const given = {
    ...cluster(),
    jobs: [nightly],
    allStorages: [definition('store', { plugin })],
    storages: [storage('store', { plugin, state: 'inactive' })],
    workingJobs: new Set<string>(),
    failedRuns: [{ job: nightly, last: task('vzdump'), count: 1, since: NOW - HOUR, isWhole: true, guests: [] }],
  };
  expect(severities('PVE-B04', given)).toEqual(['critical']);
});

test.each([
  [[], 'warning'],
  [[{ storage: 'store', node: 'n1', isUsual: false, lasted: DAY }], 'critical'],
])('a backup server that is away, with the history %j, and no run of its job on record', (absences, severity) => {
  const given = {
    ...cluster(),
    allStorages: [definition('store', { plugin: 'pbs' })],
    storages: [storage('store', { plugin: 'pbs', state: 'inactive' })],
    absences,
  };
  expect(severities('PVE-B04', given)).toEqual([severity]);
});

test("a backup server that is disabled isn't asleep, even while the nodes still list it as away", () => {
  const given = {
    ...cluster(),
    allStorages: [definition('store', { plugin: 'pbs', enabled: false })],
    storages: [storage('store', { plugin: 'pbs', state: 'inactive' })],
  };
  expect(severities('PVE-B04', given)).toEqual(['critical']);
});

test("a backup server that another node can reach isn't asleep", () => {
  const given = {
    ...cluster(),
    guests: [guest(100), guest(101, { node: 'n2' })],
    allStorages: [definition('store', { plugin: 'pbs' })],
    storages: [storage('store', { plugin: 'pbs', nodes: ['n1', 'n2'], unreachableFrom: ['n1'] })],
  };
  expect(findings('PVE-B04', given)).toMatchObject([{ severity: 'critical', evidence: 'store is not reachable from n1' }]);
});

test.each([
  ['n1', [{ severity: 'critical', on: { vmids: [100] } }]],
  ['n3', []],
])("a job whose storage only %s can't reach, with its guests on n1 and n2", (cutOff, expected) => {
  const given = {
    ...cluster([made(30 * HOUR)]),
    jobs: [job('nightly', { selection: { kind: 'all', exclude: [102] } })],
    guests: [guest(100), guest(101, { node: 'n2' }), guest(102, { node: 'n3' })],
    allStorages: [definition('store')],
    storages: [storage('store', { nodes: ['n1', 'n2', 'n3'], unreachableFrom: [cutOff] })],
  };
  expect(findings('PVE-B04', given)).toMatchObject(expected);
});

test.each([
  [HOUR, 'warning'],
  [9 * DAY, 'critical'],
])('a job that keeps failing, while the newest backup is %i s old, is %s', (age, severity) => {
  const failedRuns = [{ job: job('to-usb'), last: task('vzdump'), count: 9, since: NOW - 9 * DAY, isWhole: true, guests: [] }];
  const causedBy = [{ check: 'PVE-B04', name: 'to-usb' }];
  expect(findings('PVE-B14', { ...cluster([made(age)]), failedRuns })).toMatchObject([{ severity, causedBy, at: NOW - HOUR }]);
});

test.each([
  ['by hand', { start: NOW - HOUR / 2 }, true],
  ['by its own schedule', { start: NOW - 5 * HOUR }, true],
  ["by another job's schedule", { start: NOW - 2 * HOUR }, false],
  ['on another node', { start: NOW - HOUR / 2, node: 'n2' }, false],
  ['for one guest', { start: NOW - HOUR / 2, id: '100' }, false],
])('whether a failed job is being fixed by a backup that was started %s', (_, started, isBeingFixed) => {
  const own = job('own', { schedule: '02:00', nextRun: NOW + 19 * HOUR });
  const jobs = [own, job('other', { schedule: '05:00', nextRun: NOW + 22 * HOUR })];
  const failedRuns = [{ job: own, last: task('vzdump'), count: 1, since: NOW - DAY, isWhole: true, guests: [] }];
  const running = [task('vzdump', { state: 'running', id: undefined, ...started })];
  expect(findings('PVE-B14', { ...cluster(), jobs, failedRuns, running })).toMatchObject([{ isBeingFixed }]);
});

test('a job without retention shares the row of the root file system that it fills', () => {
  const local = storage('store', { plugin: 'dir', shared: false, nodes: ['n1'], used: 90 * GIB, total: 100 * GIB });
  const given = { ...cluster(), storages: [local], nodes: [node('n1', { disk: 90 * GIB, maxDisk: 100 * GIB })] };
  expect(findings('PVE-B06', given)?.[0]?.causedBy).toEqual([
    { check: 'PVE-S03', storage: 'store', node: 'n1', isOnlyRelated: true },
    { check: 'PVE-S08', storage: 'store', node: 'n1', isOnlyRelated: true },
    { check: 'PVE-N02', node: 'n1', isOnlyRelated: true },
  ]);
});

test.each([
  ['n1', 'info'],
  ['n2', 'warning'],
])('a job for the offline n2, while the only guest is on %s, is %s', (at, severity) => {
  const nodes = [node('n1'), node('n2', { status: 'offline' })];
  const given = { jobs: [job('a', { node: 'n2' })], nodes, guests: [guest(100, { node: at })] };
  expect(severities('PVE-B07', given)).toEqual([severity]);
});

test.each([
  [2, guest(100), 'info'],
  [21, guest(100), 'warning'],
  [21, off, 'info'],
])('under a monthly job, %i days without a first backup', (days, one, severity) => {
  const given = cluster([], { creationTimes: new Map([[100, NOW - days * DAY]]) });
  const jobs = [job('monthly', { schedule: 'monthly' })];
  expect(severities('PVE-B10', { ...given, jobs, guests: [one] })).toEqual([severity]);
});

test.each<[string, Partial<BackupJob>, string[] | undefined]>([
  ['prunes nothing', {}, ['ssh n1 vzdump 100 --storage store --mode snapshot --prune-backups keep-all=1']],
  ["isn't offered if the job needs its hook script", { hasHook: true }, undefined],
])('a backup by hand %s', (_, part, steps) => {
  const given = { ...cluster([made(HOUR, { size: 161 })]), jobs: [job('nightly', part)] };
  for (const id of ['PVE-B10', 'PVE-B11']) expect(findings(id, given)?.map(({ change }) => change?.steps)).toEqual([steps]);
});

test.each([
  [HOUR, 'warning'],
  [3 * DAY, 'info'],
])('a backup that broke off %i s ago, beside a whole one of yesterday, is %s', (age, severity) => {
  expect(severities('PVE-B11', cluster([made(age, { unfinished: true }), made(DAY)]))).toEqual([severity]);
});

test('a backup that failed its verification still matters beside a later whole one', () => {
  expect(severities('PVE-B11', cluster([made(DAY), made(3 * DAY, { verification: 'failed' })]))).toEqual(['warning']);
});

test.each<[BackupCopy[], string]>([
  [[made(DAY)], 'critical'],
  [[made(HOUR, { storage: 'away' })], 'warning'],
])("a newest backup that failed its verification has the same grade without the server's own view: %#", (others, severity) => {
  expect(severities('PVE-B11', cluster([...others, made(2 * HOUR, { verification: 'failed' })]))).toEqual([severity]);
});

const SYSTEM = { qemu: { scsi0: 'tank:vm-100-disk-0,size=32G' }, lxc: { rootfs: 'tank:subvol-100-disk-0,size=8G' } };
const DATA = 'tank:vm-100-disk-1,backup=0,size=500G';

function excluding(type: 'qemu' | 'lxc', volumes: Record<string, string>, more: Partial<Guest> = {}) {
  return findings('PVE-B13', {
    jobs: [job('nightly')],
    details: details(detail(guest(100, { type, ...more }), { ...SYSTEM[type], ...volumes })),
    definitions: [definition('store', { plugin: 'pbs', server: '192.0.2.40' }), definition('san', { plugin: 'iscsi' })],
    storages: [storage('store', { nodes: ['n1'], total: 2048 * GIB })],
  });
}

test.each<[string, 'qemu' | 'lxc', Record<string, string>, string]>([
  ['its own data disk', 'qemu', { scsi1: DATA }, 'critical'],
  ['its small boot disk', 'qemu', { boot: 'order=scsi1', scsi1: 'tank:vm-100-disk-1,backup=0,size=8G' }, 'critical'],
  ['its only disk, under an earlier VMID', 'qemu', { scsi0: 'tank:vm-99-disk-0,backup=0,size=8G' }, 'critical'],
  ["another owner's volume", 'qemu', { scsi1: 'tank:vm-9999-pvc-1,backup=0,size=500G' }, 'info'],
  ['a whole disk', 'qemu', { scsi1: '/dev/disk/by-id/ata-X,backup=0,size=1T' }, 'info'],
  ['an iSCSI disk', 'qemu', { scsi1: 'san:0.0.1.scsi-36001,backup=0,size=1T' }, 'info'],
  ["a disk that the backup storage couldn't hold", 'qemu', { scsi1: 'tank:vm-100-disk-1,backup=0,size=15T' }, 'info'],
  ["the backup server's datastore", 'qemu', { scsi1: DATA, net0: 'virtio', ipconfig0: 'ip=192.0.2.40/24' }, 'info'],
  ['a bind mount', 'lxc', { mp0: '/tank/media,mp=/media' }, 'info'],
  ['a mount point that lacks the flag', 'lxc', { mp0: 'tank:subvol-100-disk-1,mp=/srv,size=4G' }, 'warning'],
  ['the same beside a bind mount', 'lxc', { mp0: '/tank/a,mp=/a', mp1: 'tank:subvol-100-disk-1,mp=/b,size=99G' }, 'critical'],
  ['a mount point with backup=0', 'lxc', { mp0: 'tank:subvol-100-disk-1,mp=/srv,backup=0,size=99G' }, 'info'],
])('backups without %s', (_, type, volumes, severity) => {
  expect(excluding(type, volumes)?.map((f) => [f.severity, f.change !== undefined])).toEqual([[severity, severity !== 'info']]);
});

test('including a disk keeps its other options, and is no alarm for a guest that is off', () => {
  const steps = ['ssh n1 qm set 100 --scsi1 tank:vm-100-disk-1,size=500G,ssd=1,backup=1'];
  expect(excluding('qemu', { scsi1: `${DATA},ssd=1` }, { status: 'stopped' })).toMatchObject([
    { severity: 'info', change: { steps } },
  ]);
  expect(excluding('qemu', { scsi1: `${DATA},serial=[redacted]` })).toMatchObject([{ change: undefined }]);
});

test.each([
  [[], 'warning'],
  [[made(DAY, { storage: 'away' })], 'info'],
])("a job that writes to its guest's own disks, beside %j", (copies, severity) => {
  const definitions = [definition('store'), definition('away')];
  const given = { ...cluster(copies), definitions, details: details(detail(guest(100), { scsi0: 'store:100/a.raw,size=1G' })) };
  expect(severities('PVE-B16', given)).toEqual([severity]);
});

test.each([
  [DAY, 'info'],
  [5 * DAY, 'warning'],
])(
  "a job that writes to its guest's own disks, %i s after the last run of a disabled nightly one that didn't",
  (age, severity) => {
    const given = {
      ...cluster([made(age, { storage: 'away' })]),
      jobs: [job('nightly'), job('off-site', { storage: 'away', enabled: false })],
      definitions: [definition('store'), definition('away')],
      details: details(detail(guest(100), { scsi0: 'store:100/a.raw,size=1G' })),
    };
    expect(severities('PVE-B16', given)).toEqual([severity]);
  },
);

test.each([
  [[40, 40], ['weekly']],
  [[40, 1], ['weekly 100']],
  [
    [40, 40, 1],
    ['weekly 100', 'weekly 101'],
  ],
])('a second job whose backups are %j days old has the faults %j', (ages, faults) => {
  const copies = ages.flatMap((days, index) => [
    made(HOUR, { vmid: 100 + index }),
    made(days * DAY, { vmid: 100 + index, storage: 'away' }),
  ]);
  const places = ['store', 'away'].map((storage) => ({ storage, node: undefined, state: 'read', needs: undefined }) as const);
  const jobs = [job('nightly'), job('weekly', { storage: 'away', schedule: 'sun' })];
  const given = { ...cluster(copies, { places }), jobs, guests: ages.map((_, index) => guest(100 + index)) };
  expect(findings('PVE-B15', given)?.map(({ fault }) => fault)).toEqual(faults);
});

function onServer(
  given: Partial<GivenListing>,
  change: Partial<ServerListing> = {},
  more: readonly BackupCopy[] = [],
): GivenFacts {
  const listing = { ...listingOf({ home: [snapshotAt(NOW - HOUR)], ...given }, NOW), ...change };
  return { ...cluster([...listedCopies(listing), ...more], { listing }), serverBackups: true };
}

test.each<[string, string, Partial<ServerListing>, BackupCopy[], string]>([
  ['lists others', 'group:vm/101', {}, [], 'warning'],
  ['excludes it', 'exclude:group:vm/100', {}, [], 'info'],
  ['lists others, and jobs may be hidden', 'group:vm/101', { seesCopyJobs: false }, [], 'warning'],
  ['lists others, and another storage has it', 'group:vm/101', {}, [made(DAY, { storage: 'nas' })], 'info'],
])("a sync job's filter %s", (_, filter, change, more, severity) => {
  expect(severities('PBS-J02', onServer({ job: { filters: [filter] }, mirror: [] }, change, more))).toEqual([severity]);
});

test('a sync job without a schedule rings once its copy is far behind', () => {
  const home = [HOUR, 10 * DAY, 14 * DAY].map((age) => snapshotAt(NOW - age));
  const behind = (age: number) => onServer({ home, mirror: [snapshotAt(NOW - age)], job: { schedule: undefined } });
  expect([14 * DAY, 2 * DAY].map((age) => severities('PBS-J03', behind(age)))).toEqual([['warning'], []]);
});

test('a guest whose only backup is a verified synced copy is no critical case', () => {
  const given = onServer({ home: [], mirror: [snapshotAt(NOW - DAY, 'ok', 'second')] });
  expect(findings('PVE-B10', given)).toMatchObject([{ severity: 'warning', evidence: expect.stringContaining('second on pbs') }]);
});

test('each guest with a disk beside its only backups is a fault of its own', () => {
  const found = findingsOf('B16', {
    jobs: [job('nightly')],
    definitions: [definition('store'), definition('away')],
    details: details(
      detail(guest(100), { scsi0: 'store:100/a.raw,size=1G' }),
      detail(guest(101), { scsi0: 'away:101/a.raw,size=1G', scsi1: 'store:101/b.raw,size=1T' }),
      detail(guest(102, { status: 'stopped' }), { scsi0: 'store:102/a.raw,size=1G' }),
      detail(guest(103), { efidisk0: 'store:103/a.raw,size=4M', scsi0: 'away:103/b.raw,size=1G' }),
    ),
  });
  expect(found.map(({ fault, severity }) => [fault, severity])).toEqual([
    ['100', 'warning'],
    ['101', 'warning'],
    ['102', 'info'],
  ]);
});
