import { sataDisk, vdev, zfsPool } from 'fake-proxmox/world/disk-shapes.ts';
import { describe, expect, test } from 'vitest';
import { findingsOf, gradesOf } from '../../../test/support/findings-of.ts';
import {
  ceph,
  definition,
  detail,
  details,
  GIB,
  type GivenFacts,
  guest,
  job,
  node,
  storage,
} from '../../../test/support/health-facts.ts';
import type { StorageMap } from '../../models/storage-map/storage-map.ts';
import { parseInventory } from '../../pve/inventory/parse-inventory.ts';
import { parseDisks } from '../../pve/nodes/read-disks.ts';
import { parseZfsDetail, parseZfsPools } from '../../pve/nodes/read-zfs.ts';
import { mergeStorages, parseStorageDefinitions, type Storage } from '../../pve/storage/read-storage.ts';
import type { GuestDetail } from '../engine/guest-detail.ts';

/** A node with these guests, all of them read. */
function mapOf(part: Partial<StorageMap>, ...guests: readonly GuestDetail[]) {
  const allGuests = guests.map((one) => one.guest);
  const configs = guests.flatMap(({ guest, config }) => (config === undefined ? [] : [{ guest, config }]));
  const inventory = { nodes: [node('n1')], guests: allGuests, storages: [] };
  return { allGuests, details: details(...guests), storageMap: { inventory, definitions: [], configs, ...part } };
}

const pools = (...names: string[]) => new Map([['n1', parseZfsPools(names.map((name) => ({ name })))]]);
const inactive = (plugin: string, part = {}) => [
  storage('s', { plugin, shared: false, state: 'inactive', content: [], ...part }),
];

const tank = [definition('s', { plugin: 'zfspool', place: 'tank/vm' })];

test.each<[GivenFacts, string]>([
  [
    { storages: inactive('zfspool'), ...mapOf({ definitions: tank, zfsPools: pools('rpool') }) },
    "zfspool, inactive on n1, ZFS pool tank isn't imported",
  ],
  [
    { storages: inactive('zfspool'), ...mapOf({ definitions: tank, zfsPools: pools('tank') }) },
    'zfspool, inactive on n1, although ZFS pool tank is there',
  ],
  [
    {
      storages: inactive('lvmthin'),
      ...mapOf({ definitions: [definition('s', { vgname: 'pve' })], volumeGroups: new Map([['n1', [{ name: 'pve' }]]]) }),
    },
    "lvmthin, inactive on n1, volume group pve is there, but its thin pool can't be activated",
  ],
  [{ storages: inactive('zfspool'), ...mapOf({ definitions: tank, zfsPools: new Map() }) }, 'zfspool, inactive on n1'],
  [
    {
      storages: inactive('lvmthin'),
      ...mapOf({ definitions: [definition('s', { vgname: 'pve' })], volumeGroups: new Map([['n1', []]]) }),
    },
    "lvmthin, inactive on n1, volume group pve isn't there",
  ],
  [{ storages: inactive('dir', { mountPoint: '/mnt/usb' }) }, 'dir, inactive on n1, needs a mount at /mnt/usb'],
])('an inactive storage names what it lacks only if that was seen: %#', (given, evidence) => {
  expect(findingsOf('S01', given)).toMatchObject([{ evidence }]);
});

test.each([
  ['a dataset that is not mounted', { disk: 3 * GIB + 2 ** 20, maxdisk: 800 * GIB - 2 ** 20 }, {}, 1],
  ['a mounted dataset of the root pool', { disk: 2.5 * GIB, maxdisk: 799.5 * GIB }, {}, 0],
  ['a directory whose mount Proxmox VE checks', { disk: 3 * GIB, maxdisk: 800 * GIB }, { is_mountpoint: 'yes' }, 0],
])('with a nearly empty ZFS root, %s', (_, figures, options, count) => {
  const inventory = parseInventory([
    { type: 'node', node: 'n1', status: 'online', maxmem: 1 },
    { type: 'storage', node: 'n1', storage: 'backup', status: 'available', ...figures },
  ]);
  const storages = mergeStorages(
    inventory,
    parseStorageDefinitions([{ storage: 'backup', type: 'dir', path: '/rpool/backup', ...options }]),
  );
  const nodes = [node('n1', { disk: 3 * GIB, maxDisk: 800 * GIB })];
  expect(findingsOf('S09', { storages, nodes, zfsPools: pools('rpool') })).toHaveLength(count);
});

test.each([
  ['backup', expect.stringContaining('backups to it')],
  ['images', undefined],
])('the headline of an unmounted storage for %s mentions backups only if it takes them', (content, headline) => {
  const inventory = parseInventory([
    { type: 'node', node: 'n1', status: 'online', maxmem: 1 },
    { type: 'storage', node: 'n1', storage: 'usb', status: 'available', content, disk: 3 * GIB, maxdisk: 80 * GIB },
  ]);
  const storages = mergeStorages(
    inventory,
    parseStorageDefinitions([{ storage: 'usb', type: 'dir', path: '/mnt/usb', content }]),
  );
  const nodes = [node('n1', { disk: 3 * GIB, maxDisk: 80 * GIB })];
  expect(findingsOf('S09', { storages, nodes }).map((finding) => finding.headline)).toEqual([headline]);
});

const vm = (raw: Readonly<Record<string, unknown>> = {}, status = 'running') =>
  detail(guest(100, { status }), { scsi0: 's:vm-100-disk-0,size=90G', ...raw });
const container = detail(guest(200, { type: 'lxc' }), { rootfs: 's:subvol-200-disk-0,size=8G' });
const usb = inactive('dir', { mountPoint: '/mnt/usb', content: ['backup', 'images'] });
const nightly = [job('nightly', { storage: 's' })];
const worked = { storages: usb, allStorages: [definition('s')], jobs: nightly, workingJobs: new Set(['nightly']), ...mapOf({}) };
const hooked = {
  storages: [],
  allStorages: [definition('s', { enabled: false })],
  jobs: [job('a', { storage: 's', hasHook: true })],
};
const oftenAway = (isUsual: boolean) => ({ absences: [{ storage: 's', node: 'n1', isUsual }] });
const full = (part: Partial<Storage>) => ({ storages: [storage('s', { shared: false, used: 98 * GIB, ...part })], nodes: [] });
const onTank = (written: number, part: Partial<Storage>, ...guests: readonly GuestDetail[]) => ({
  ...full({ plugin: 'zfspool', place: 'tank', ...part }),
  ...mapOf({ zfsPools: new Map([['n1', parseZfsPools([{ name: 'tank', size: 100, alloc: written }])]]) }, ...guests),
});
const otherNode = storage('s', { plugin: 'lvmthin', shared: false, nodes: ['n2'] });
const backupShare = { storages: inactive('cifs', { content: ['backup'] }) };
const cutOff = (name: string) => ({ storages: [storage('s', { nodes: ['n1', 'n2'], unreachableFrom: [name] })] });
const restricted = (...nodes: string[]) => ({ definitions: [definition('s', { nodes })], nodes: [node('n1')] });

test.each<[string, string, GivenFacts, string]>([
  ['S01', 'the disk of a running guest', { storages: usb, jobs: [], ...mapOf({}, vm()) }, 'critical'],
  ['S01', 'the disk of an experiment', { storages: usb, jobs: [], ...mapOf({}, vm({}, 'stopped')) }, 'info'],
  ['S01', 'a backup disk that comes for its job', { ...worked, ...oftenAway(true) }, 'info'],
  ['S01', 'a backup disk that was always there', { ...worked, ...oftenAway(false) }, 'warning'],
  ['S01', 'a backup disk without a history', worked, 'warning'],
  ['S01', "a backup disk whose job didn't work", { ...worked, ...oftenAway(true), workingJobs: new Set() }, 'warning'],
  ['S01', 'a disk in no job that comes and goes', { ...worked, jobs: [], ...oftenAway(true) }, 'info'],
  ['S01', 'a disk in no job that was always there', { ...worked, jobs: [], ...oftenAway(false) }, 'warning'],
  ['B04', 'a backup disk that comes for its job', { ...worked, ...oftenAway(true) }, 'info'],
  ['B04', 'a backup disk that was always there', { ...worked, ...oftenAway(false) }, 'warning'],
  ['B04', 'a backup disk without a history', worked, 'warning'],
  ['B04', "a backup disk whose job didn't work", { ...worked, ...oftenAway(true), workingJobs: new Set() }, 'critical'],
  ['B04', 'a storage that a script enables', { ...hooked, ...oftenAway(true) }, 'info'],
  ['B04', 'a storage that was always enabled', { ...hooked, ...oftenAway(false) }, 'warning'],
  ['S01', 'a share that nothing uses', { storages: inactive('nfs'), jobs: [], ...mapOf({}) }, 'info'],
  ['S01', 'a share for backups that no job uses', { ...worked, ...backupShare, jobs: [job('a')], ...oftenAway(false) }, 'info'],
  ['S01', 'a share that a script may write to', { ...worked, ...backupShare, jobs: [], ...oftenAway(false) }, 'warning'],
  ['S01', 'a share with a stopped guest', { storages: inactive('nfs'), jobs: [], ...mapOf({}, vm({}, 'stopped')) }, 'warning'],
  ['S01', "a share whose guests weren't read", { storages: inactive('nfs', { content: ['iso'] }), jobs: [] }, 'warning'],
  [
    'S01',
    'the target under an LVM storage',
    { storages: inactive('iscsi', { content: ['none'] }), jobs: [], ...mapOf({}) },
    'warning',
  ],
  ['S02', 'a running guest on that node needs it', { ...cutOff('n1'), jobs: [], ...mapOf({}, vm()) }, 'critical'],
  ['S02', 'its guest runs on another node', { ...cutOff('n2'), jobs: [], ...mapOf({}, vm()) }, 'warning'],
  ['S02', 'a job writes to it', { ...cutOff('n2'), jobs: nightly, ...mapOf({}) }, 'warning'],
  ['S02', 'nothing uses it', { ...cutOff('n2'), jobs: [job('a')], ...mapOf({}) }, 'info'],
  ['S01', 'a pool that only other nodes have', { storages: [...inactive('lvmthin'), otherNode], jobs: [], ...mapOf({}) }, 'info'],
  [
    'S01',
    'a pool that a guest needs',
    { storages: [...inactive('lvmthin'), otherNode], jobs: [], ...mapOf({}, vm()) },
    'critical',
  ],
  ['S03', 'a thick volume reserves the pool', onTank(25, {}, vm()), 'info'],
  ['S03', 'a container gets what it leaves', onTank(25, {}, vm(), container), 'critical'],
  ['S03', 'the pool is really full', onTank(95, {}, vm()), 'critical'],
  ['S03', 'a quota on sparse volumes', onTank(25, { sparse: true }, vm()), 'critical'],
  ['S03', 'a share of ISO images', full({ content: ['iso'] }), 'info'],
  ['S03', 'terabytes are left', full({ used: 17_500 * GIB, total: 20_000 * GIB }), 'info'],
  ['S03', 'a large storage is nearly full', full({ used: 19_500 * GIB, total: 20_000 * GIB }), 'critical'],
  ['S04', 'a node was removed', restricted('n1', 'n9'), 'info'],
  ['S04', 'no node is left', restricted('n9'), 'warning'],
])('%s: %s', (id, _, given, severity) => {
  expect(gradesOf(id, given)).toEqual([severity]);
});

test.each([
  ['a disk', { scsi0: 's:100/a.raw,size=1G' }, true],
  ['only an ISO image', { ide2: 's:iso/a.iso,media=cdrom' }, false],
])(
  'S01: whether it is certainly critical if a guest has %s on it, and another is unread',
  (_, config, holdsWithoutOptionalData) => {
    const known = mapOf({}, detail(guest(100), config));
    const given = { ...known, storages: inactive('nfs', { content: ['images', 'iso'] }), allGuests: [guest(100), guest(101)] };
    expect(findingsOf('S01', given)).toMatchObject([{ severity: 'critical', holdsWithoutOptionalData }]);
  },
);

test.each([
  ['a job writes to it', {}, true],
  ['it is in no job', { jobs: [] }, false],
  ["its first node's history wasn't read", { storages: [{ ...usb[0], nodes: ['n0', 'n1'] }] }, true],
  ["only a new node's history was read", { absences: [{ storage: 's', node: 'n1', isUsual: false, isOfNewNode: true }] }, false],
])("S01: whether a storage's unusual absence is certain if %s", (_, given, holdsWithoutOptionalData) => {
  expect(findingsOf('S01', { ...worked, ...oftenAway(false), ...given })).toMatchObject([
    { severity: 'warning', holdsWithoutOptionalData },
  ]);
});

test.each([
  [4, 90, true],
  [85, 90, false],
  [4, 10, false],
])('a thin pool whose VM uses %i of the %i GiB that it lists is untrimmed: %s', (used, total, isUntrimmed) => {
  const root = { mount: '/', type: 'ext4', used: used * GIB, total: total * GIB, device: undefined };
  const fileSystems = details({ ...vm(), fileSystems: [root] });
  const [found] = findingsOf('S03', { ...full({ plugin: 'lvmthin' }), ...mapOf({}, vm()), fileSystems });
  expect(String(found?.remark).includes('trim the')).toBe(isUntrimmed);
});

test.each([
  ['is off', '', undefined, /^switch on Discard .*100.* cold start; then trim/],
  ['is pending', '', ',discard=on', /^apply the pending Discard of 100 with a cold start; then trim/],
  ['is off, and another change is pending', '', ',ssd=1', /^switch on Discard/],
  ['is on', ',discard=on', undefined, /^trim(?!.*cold start)/],
])('the advice to trim allows for a VM whose Discard %s', (_, options, pendingOptions, advice) => {
  const disk = 's:vm-100-disk-0,size=90G';
  const changes = pendingOptions && [{ key: 'scsi0', now: disk, after: disk + pendingOptions, deleted: false }];
  const owner = { ...detail(guest(100), { scsi0: disk + options, scsi1: 'other:vm-100-disk-1,size=1G' }), changes };
  const fileSystems = details({ ...owner, fileSystems: [{ mount: '/', type: 'ext4', used: 4 * GIB, total: 90 * GIB }] });
  const [found] = findingsOf('S03', { ...full({ plugin: 'lvmthin' }), ...mapOf({}, owner), fileSystems });
  expect(found.remark).toMatch(advice);
});

test.each([
  [84, 175, ['warning']],
  [70, 175, ['info']],
  [84, 110, []],
  [86, 110, ['warning']],
])('a thin pool that is %i%% full, with disks of %i%% of its size', (used, provisioned, grades) => {
  const pool = { name: 'pve/data', size: 100 * GIB, used: used * GIB, metadataSize: undefined, metadataUsed: undefined };
  const given: GivenFacts = {
    details: details(vm({ scsi0: `s:vm-100-disk-0,size=${provisioned}G` })),
    fullScan: true,
    thinPools: new Map([['n1', [pool]]]),
    definitions: [definition('s', { plugin: 'lvmthin', vgname: 'pve', thinpool: 'data' })],
  };
  expect(gradesOf('S07', given)).toEqual(grades);
});

describe('causes', () => {
  test('a full storage on Ceph follows from Ceph', () => {
    const pool = { name: 'vms', usedShare: 1 };
    const [ofPool] = findingsOf('E07', { ceph: ceph(), cephPools: [pool] });
    const [found] = findingsOf('S03', full({ plugin: 'rbd', place: 'vms' }));
    expect(found?.causedBy).toEqual([
      { check: 'PVE-E07', storage: 's' },
      { check: 'PVE-E07', name: ofPool?.on.name },
      { check: 'PVE-E07', name: 'Ceph' },
    ]);
  });

  test('a dead storage leads to the guest that serves it', () => {
    const server = detail(guest(105, { type: 'lxc', status: 'stopped' }), { net0: 'name=eth0,ip=192.0.2.50/24' });
    const definitions = [definition('s', { server: '192.0.2.50' })];
    const [found] = findingsOf('S01', { storages: inactive('nfs'), ...mapOf({ definitions }, server) });
    expect(found?.causedBy).toContainEqual({ check: 'PVE-G37', vmid: 105 });
  });

  test("a failing disk names its guests, and a guest's I/O error leads to it", () => {
    const { row, detail: tree } = zfsPool([vdev('/dev/sda1')]);
    const zfsPools = new Map([['n1', parseZfsPools([row]).map((pool) => ({ ...pool, detail: parseZfsDetail(tree) }))]]);
    const halted = vm({}, 'io-error');
    const given = {
      ...mapOf({ definitions: tank, zfsPools }, halted),
      guestStates: [halted.guest],
      disks: new Map([['n1', parseDisks([sataDisk([], { health: 'FAILED!', wearout: 1 })], true)]]),
    };
    expect(findingsOf('D01', given)).toMatchObject([{ on: { name: 'n1 /dev/sda', vmids: [100] } }]);
    expect(findingsOf('G02', given)[0]?.causedBy).toContainEqual({ check: 'PVE-D01', vmid: 100 });
    expect(findingsOf('D02', given)).toMatchObject([{ causedBy: [{ check: 'PVE-D01', name: 'n1 /dev/sda' }] }]);
  });
});

test('a local storage that is away keeps the name that earlier releases gave it', () => {
  expect(findingsOf('S01', { storages: inactive('zfspool') })).toMatchObject([{ on: { formerNames: ['s'] } }]);
});

test("a disk's pending removal isn't taken for a pending Discard", () => {
  const owner = { ...vm(), changes: [{ key: 'scsi0', now: 's:vm-100-disk-0,size=90G', after: undefined, deleted: true }] };
  const fileSystems = details({ ...owner, fileSystems: [{ mount: '/', type: 'ext4', used: 4 * GIB, total: 90 * GIB }] });
  const [found] = findingsOf('S03', { ...full({ plugin: 'lvmthin' }), ...mapOf({}, owner), fileSystems });
  expect(found.remark).toMatch(/^switch on Discard/);
});

test.each([
  ['dir', 'all'],
  ['lvmthin', undefined],
])('a %s storage with 16 MiB unused stops these writes: %s', (plugin, stopsWrites) => {
  const storages = [storage('vms', { plugin, total: 500 * GIB, used: 500 * GIB - 2 ** 24 })];
  expect(findingsOf('S03', { storages, nodes: [node('n1')] }).map((finding) => finding.stopsWrites)).toEqual([stopsWrites]);
});

test.each([
  ['S05', { metadataUsed: 97 }, { metadataUsed: 100 }],
  ['S06', { used: 97 }, { used: 100 }],
])('%s has a title of its own, and stops all writes, only once its thin pool is full', (id, nearlyFull, full) => {
  const stateWith = (figures) => {
    const pool = { name: 'pve/spare', size: 100, used: 1, metadataSize: 100, metadataUsed: 1, ...figures };
    const [{ happened, stopsWrites }] = findingsOf(id, { thinPools: new Map([['n1', [pool]]]), allStorages: [] });
    return [happened !== undefined, stopsWrites];
  };
  expect([nearlyFull, full].map(stateWith)).toEqual([
    [false, undefined],
    [true, 'all'],
  ]);
});
