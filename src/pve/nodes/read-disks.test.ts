import { describe, expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { summed } from '../../../test/support/summed.ts';
import { ApiError } from '../../api/errors.ts';
import { judgeDisk } from '../../health/disks/disk-health.ts';
import { judgePool } from '../../health/disks/zfs-health.ts';
import { diskNamed, parseDirectories, parseDisks } from './read-disks.ts';
import { parseThinPools, parseVolumeGroups } from './read-lvm.ts';
import { devicePath, parseSmart } from './read-smart.ts';
import { parseZfsDetail, parseZfsPools, readZfsPools } from './read-zfs.ts';

function faultsOf(detail: unknown) {
  return parseZfsPools([{ name: 'tank' }]).flatMap(
    (pool) => judgePool({ ...pool, detail: parseZfsDetail(detail) }).faultyDevices,
  );
}

test.each([
  ['ata-MODEL_A1-part3', '/dev/sda'],
  ['/dev/sdb1', '/dev/sdb'],
  ['scsi-SATA_MODEL_S5Y1', '/dev/sdb'],
  ['/dev/nvme0n1p3', '/dev/nvme0n1'],
  ['/dev/disk/by-id/wwn-0x5000c5-part1', '/dev/sdb'],
  ['ata-MODEL_C3', undefined],
])('finds the disk for ZFS device %s', (name, path) => {
  const disks = parseDisks(
    [
      { devpath: '/dev/sda', by_id_link: '/dev/disk/by-id/ata-MODEL_A1' },
      { devpath: '/dev/sdb', serial: 'S5Y1', wwn: '0x5000c5' },
      { devpath: '/dev/nvme0n1' },
    ],
    false,
  );
  expect(diskNamed(name, disks)?.path).toBe(path);
});

describe('parseDisks', () => {
  const row = { devpath: '/dev/sda', size: '480103981056', model: 'X', type: 'ssd', osdid: -1, 'osdid-list': null };

  test('partitions are not listed as disks, and junk is dropped', () => {
    expect(parseDisks([row, { devpath: '/dev/sda1', parent: '/dev/sda' }, { model: 'nameless' }, 7], true)).toHaveLength(1);
    expect(() => parseDisks(null, true)).toThrow('not a list');
  });

  test('health and wear are undefined if they are UNKNOWN, N/A or were not read', () => {
    const [quiet] = parseDisks([{ ...row, health: 'UNKNOWN', wearout: 'N/A' }], true);
    expect(quiet).toMatchObject({ health: undefined, lifeLeft: undefined, size: 480_103_981_056 });
    const [unread] = parseDisks([{ ...row, health: 'PASSED', wearout: 90 }], false);
    expect(unread).toMatchObject({ health: undefined, lifeLeft: undefined });
  });

  test('wearout is the remaining life, and 0 is valid', () => {
    expect(parseDisks([{ ...row, wearout: '97' }], true)[0]?.lifeLeft).toBe(0.97);
    expect(parseDisks([{ ...row, wearout: 0 }], true)[0]?.lifeLeft).toBe(0);
    expect(parseDisks([{ ...row, wearout: -12 }], true)[0]?.lifeLeft).toBe(0);
  });

  test.each([
    [{ osdid: '3' }, 'Ceph OSD 3'],
    [{ 'osdid-list': ['12', 2], used: 'LVM' }, 'Ceph OSD 2, 12'],
    [{ used: 'ZFS' }, 'ZFS'],
    [{ mounted: 1 }, 'mounted'],
    [{}, undefined],
  ])('%j is used for %s', (extra, use) => {
    const { osdid: _osd, 'osdid-list': _list, ...bare } = row;
    expect(parseDisks([{ ...bare, ...extra }], false)[0]?.use).toBe(use);
  });

  test.each([
    ['PASSED', false],
    ['OK', false],
    ['FAILED!', true],
    [undefined, false],
  ])('health %s counts as failing: %s', (health, failing) => {
    expect(parseDisks([{ ...row, health }], true).map((disk) => judgeDisk(disk).failing)).toEqual([failing]);
  });
});

test.each(['sda', '/dev/sda', '/dev/nvme0n1', '/dev/mapper/x1'])('%s is a device', (name) => {
  expect(devicePath(name)).toMatch(/^\/dev\/[A-Za-z0-9/]+$/);
});

test.each(['../etc/passwd', '/dev/../sda', '/dev/sda;x', '/dev/sda?x=1', '', '/dev/', '/dev/sd a'])('rejects %j', (name) => {
  expect(() => devicePath(name)).toThrow(/is not a disk/);
});

test('SMART attributes at or below their threshold have failed, even if the disk reports PASSED', () => {
  const smart = parseSmart({
    health: 'PASSED',
    attributes: [
      { id: '  5', name: 'Reallocated_Sector_Ct', value: '8', worst: '8', threshold: '10', fail: '-', raw: '2216' },
      { id: 9, name: 'Power_On_Hours', value: 95, threshold: 0, fail: '-' },
      { id: 10, name: 'Spin', value: 100, threshold: 50, fail: 'Past' },
      { id: 11 },
    ],
  });
  expect(smart.attributes.map((a) => [a.name, a.failed])).toEqual([
    ['Reallocated_Sector_Ct', 'at or below threshold'],
    ['Power_On_Hours', undefined],
    ['Spin', 'Past'],
  ]);
  expect(parseSmart({ health: 'UNKNOWN', text: '\n a\n' })).toEqual({
    health: undefined,
    lifeLeft: undefined,
    attributes: [],
    text: 'a',
  });
});

test('reads volume groups with their devices', () => {
  const tree = {
    leaf: 0,
    children: [{ name: 'pve', size: 100, free: '20', lvcount: 6, children: [{ name: '/dev/sdb3' }, { name: '/dev/sda3' }] }, {}],
  };
  expect(parseVolumeGroups(tree)).toEqual([
    { name: 'pve', size: 100, free: 20, volumes: 6, devices: ['/dev/sda3', '/dev/sdb3'] },
  ]);
  expect(parseVolumeGroups({ children: [] })).toEqual([]);
  expect(() => parseVolumeGroups([])).toThrow('not a list');
});

test('reads data and metadata usage of thin pools', () => {
  const row = { lv: 'data', vg: 'pve', lv_size: 800, used: '123', metadata_size: 8, metadata_used: 4 };
  expect(parseThinPools([row, {}])).toEqual([
    { name: 'pve/data', size: 800, used: 123, metadataSize: 8, metadataUsed: 4, isActive: true },
  ]);
});

test('reads ZFS pools, and lists only devices with faults', () => {
  expect(
    parseZfsPools([{ name: 'tank', size: 10, alloc: 4, free: 6, frag: '12', dedup: 1, health: 'DEGRADED' }])[0],
  ).toMatchObject({
    health: 'DEGRADED',
    used: 4,
    fragmentation: 0.12,
  });
  const leaf = (name: string, state: string, cksum: number) => ({ name, state, read: 0, write: 0, cksum, leaf: 1, msg: '' });
  const detail = {
    scan: 'scrub repaired 0B',
    errors: 'No known data errors',
    children: [
      {
        name: 'tank',
        state: 'DEGRADED',
        leaf: 0,
        children: [
          { name: 'mirror-0', leaf: 0, children: [leaf('a', 'ONLINE', 0), leaf('b', 'UNAVAIL', 0), leaf('c', 'ONLINE', 1.25)] },
        ],
      },
      { name: 'spares', leaf: 0, children: [{ name: 'd', state: 'AVAIL', leaf: 1 }] },
    ],
  };
  expect(faultsOf(detail).map((f) => [f.name, f.state, f.checksumErrors])).toEqual([
    ['b', 'UNAVAIL', 0],
    ['c', 'ONLINE', 1280],
  ]);
  expect(parseZfsDetail(detail).scan).toBe('scrub repaired 0B');
  expect(faultsOf(null)).toEqual([]);
});

test('truncates an extremely deep tree', () => {
  let tree: Record<string, unknown> = { name: 'leaf', state: 'FAULTED', leaf: 1 };
  for (let i = 0; i < 5_000; i += 1) tree = { name: `n${i}`, children: [tree] };
  expect(faultsOf(tree)).toEqual([]);
});

test('directories are sorted by path', () => {
  expect(parseDirectories([{ path: '/mnt/b', type: 'ext4' }, { device: 'x' }, { path: '/mnt/a' }]).map((d) => d.path)).toEqual([
    '/mnt/a',
    '/mnt/b',
  ]);
});

test('a node without ZFS has no pools, but any other failure is an error', async () => {
  const failing = (reason: string) => stubCall(() => new ApiError('upstream', reason, { reason }));
  expect(summed(await readZfsPools(failing('zfsutils-linux not installed'), 'n1'))).toMatchObject({
    data: [],
    coverage: 'complete',
  });
  await expect(readZfsPools(failing('got timeout'), 'n1')).rejects.toThrow('got timeout');
});
