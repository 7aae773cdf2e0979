import { describe, expect, test } from 'vitest';
import { parseGuestConfig } from '../../pve/guests/read-guest-config.ts';
import { parseInventory } from '../../pve/inventory/parse-inventory.ts';
import { parseDisks } from '../../pve/nodes/read-disks.ts';
import { parseVolumeGroups } from '../../pve/nodes/read-lvm.ts';
import { parseZfsDetail, parseZfsPools } from '../../pve/nodes/read-zfs.ts';
import { parseStorageDefinitions } from '../../pve/storage/read-storage.ts';
import { findBackingStore, loadOnDisk, poolUnder, type StorageMap, sharesDisk } from './storage-map.ts';
import { servedStorages } from './storage-servers.ts';

const CONFIGS: Readonly<Record<number, object>> = {
  100: { scsi0: 'local-lvm:vm-100-disk-0' },
  101: { scsi0: 'tank:vm-101-disk-0', ipconfig0: 'ip=192.0.2.50/24' },
  102: { rootfs: 'local-lvm:vm-102-disk-0', mp0: '/tank/media,mp=/media' },
  103: { scsi1: '/dev/disk/by-id/ata-BIG_S4' },
  104: { scsi0: 'tank:vm-104-disk-0' },
  105: { hookscript: 'local:snippets/hook.sh', ipconfig0: 'ip=192.0.2.51/24' },
};
const inventory = parseInventory([
  ...['n1', 'n2'].map((node) => ({ type: 'node', node, status: 'online' })),
  { type: 'storage', node: 'n1', storage: 'served', status: 'available' },
  ...[100, 101, 102, 103, 104, 105, 106].map((vmid) => ({
    type: vmid === 102 ? 'lxc' : 'qemu',
    vmid,
    name: `g${vmid}`,
    node: vmid === 104 ? 'n2' : 'n1',
    status: vmid === 105 ? 'stopped' : 'running',
  })),
]);
const leaves = (...names: string[]) => names.map((name) => ({ name, state: 'ONLINE' }));
const detail = parseZfsDetail({
  children: [
    { name: 'tank', state: 'ONLINE', children: [{ name: 'mirror-0', children: leaves('/dev/sdb1', 'nvme-FAST_S3_1-part1') }] },
    { name: 'cache', children: leaves('/dev/sde1') },
  ],
});
const map: StorageMap = {
  inventory,
  definitions: parseStorageDefinitions([
    { storage: 'local', type: 'dir', path: '/var/lib/vz' },
    { storage: 'local-lvm', type: 'lvmthin', vgname: 'pve', thinpool: 'data' },
    { storage: 'tank', type: 'zfspool', pool: 'tank/vm' },
    { storage: 'dumps', type: 'dir', path: '/tank/dumps' },
    { storage: 'elsewhere', type: 'zfspool', pool: 'tank', nodes: 'n2' },
    { storage: 'usb', type: 'dir', path: '/tanker' },
  ]),
  configs: inventory.guests
    .filter(({ vmid }) => vmid in CONFIGS)
    .map((guest) => ({ guest, config: parseGuestConfig({ net0: 'virtio', ...CONFIGS[guest.vmid] }, guest.type) })),
  zfsPools: new Map([['n1', parseZfsPools([{ name: 'tank' }]).map((pool) => ({ ...pool, detail }))]]),
  volumeGroups: new Map([['n1', parseVolumeGroups({ children: [{ name: 'pve', children: [{ name: '/dev/sda3' }] }] })]]),
  addresses: new Map([['n2', ['192.0.2.12/24', '2001:db8::12/64']]]),
};

test.each([
  ['/dev/sda', 'S1', ['local', 'local-lvm'], [100, 102, 105]],
  ['/dev/sdb', 'S2', ['dumps', 'tank'], [101, 102]],
  ['/dev/nvme0n1', 'S3', ['dumps', 'tank'], [101, 102]],
  ['/dev/sdd', 'S4', [], [103]],
  ['/dev/sde', 'S5', [], []],
  ['/dev/sdaa', 'S6', [], []],
])('what rests on %s', (devpath, serial, storages, vmids) => {
  const [load] = parseDisks([{ devpath, serial }], false).map((disk) => loadOnDisk(map, 'n1', disk));
  expect(load).toMatchObject({ storages, guests: vmids.map((vmid) => ({ guest: { vmid } })), unreadGuests: 1 });
});

test("a guest's volumes lead to their devices", () => {
  expect(map.configs[2]?.config.disks.map((disk) => findBackingStore(map, 'n1', disk))).toEqual([
    { storage: 'local-lvm', pool: { kind: 'volume group', name: 'pve' }, devices: ['/dev/sda3'] },
    { storage: undefined, pool: { kind: 'ZFS pool', name: 'tank' }, devices: ['/dev/sdb1', 'nvme-FAST_S3_1-part1'] },
  ]);
});

describe('whether two storages lie on the same disks', () => {
  const ROOT = { disk: 20, maxdisk: 100 };
  const HDD = { disk: 300, maxdisk: 900 };
  const directories = [
    { storage: 'backup', path: '/backup', ...ROOT },
    { storage: 'mounted', path: '/var/lib/vz', is_mountpoint: 1, disk: 50, maxdisk: 500 },
    { storage: 'images', path: '/mnt/hdd/images', ...HDD },
    { storage: 'archive', path: '/mnt/hdd/archive', ...HDD },
  ];
  const resources = directories.map((row) => ({ ...row, type: 'storage', node: 'n1', status: 'available' }));
  const withPools: StorageMap = {
    ...map,
    inventory: parseInventory([{ type: 'node', node: 'n1', status: 'online', maxmem: 1, ...ROOT }, ...resources]),
    definitions: [...map.definitions, ...parseStorageDefinitions(directories.map((row) => ({ ...row, type: 'dir' })))],
  };
  const withoutPools = { ...withPools, zfsPools: undefined, volumeGroups: undefined };

  test.each([
    ['local', 'local-lvm', true],
    ['backup', 'local-lvm', true],
    ['mounted', 'local-lvm', false],
    ['dumps', 'tank', true],
    ['archive', 'images', true],
    ['archive', 'mounted', false],
    ['local', 'tank', false],
    ['usb', 'local-lvm', false],
    ['local', 'hidden', false],
  ])("%s and %s: %s, whether or not the node's pools were read", (a, b, isSame) => {
    expect([withPools, withoutPools].map((known) => sharesDisk(known, 'n1', a, b))).toEqual([isSame, isSame]);
  });

  test("a pool that the node lacks isn't taken for its system's", () => {
    const lacking = parseInventory([
      { type: 'node', node: 'n1', status: 'online', maxmem: 1 },
      { type: 'storage', node: 'n1', storage: 'local-zfs', status: 'unknown' },
    ]);
    const definitions = parseStorageDefinitions([
      { storage: 'local', type: 'dir', path: '/var/lib/vz' },
      { storage: 'local-zfs', type: 'zfspool', pool: 'rpool/data' },
    ]);
    const pools = definitions.map((one) => poolUnder({ ...map, inventory: lacking, definitions }, 'n1', one)?.name);
    expect(pools).toEqual(['pve', 'rpool']);
  });
});

describe('who serves a storage', () => {
  test.each<[object, object | undefined]>([
    [{ server: '192.0.2.12' }, { node: 'n2', guest: undefined, isCertain: true }],
    [{ portal: '[2001:db8:0::12]:3260' }, { node: 'n2', isCertain: true }],
    [{ portal: '192.0.2.12:3260' }, { node: 'n2', isCertain: true }],
    [{ server: 'N2' }, { node: 'n2', isCertain: true }],
    [{ server: 'n2.example.com' }, { node: 'n2', isCertain: false }],
    [{ server: '192.0.2.50' }, { node: 'n1', guest: { vmid: 101 }, isCertain: true }],
    [{ server: 'g104.lan' }, { node: 'n2', guest: { vmid: 104 }, isCertain: false }],
    [{ server: 'localhost', nodes: 'n1' }, { node: 'n1' }],
    [{ server: 'localhost' }, undefined],
    [{ server: '192.0.2.1' }, undefined],
    [{ server: '192.0.2.51' }, undefined],
    [{ server: '192.0.2.12', disable: 1 }, undefined],
  ])('%j', (settings, server) => {
    const definitions = parseStorageDefinitions([{ storage: 'served', type: 'nfs', ...settings }]);
    expect(servedStorages({ ...map, definitions })).toMatchObject(server === undefined ? [] : [server]);
  });
});
