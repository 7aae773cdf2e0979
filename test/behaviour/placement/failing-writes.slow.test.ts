import { describe, expect, test } from 'vitest';
import { rowsOf } from '../../../src/api/lenient.ts';
import { STOP_WORDS } from '../../../src/models/storage/write-stop.ts';
import { askSmall } from '../../support/ask-small-cluster.ts';
import { askLive } from '../../support/live-cluster.ts';
import { GIB } from '../../support/small-cluster.ts';

const ZFS = { type: 'zfspool', pool: 'tank/guests' };
const THIN = { type: 'lvmthin', vgname: 'pve', thinpool: 'data' };

test.each([
  [ZFS, 'SUSPENDED', 1, 'no', 'unknown'],
  [ZFS, 'DEGRADED', 100, 'yes', 'unknown'],
  [ZFS, 'ONLINE', 100, 'yes', 'yes'],
  [THIN, 'ONLINE', 100, 'no', 'unknown'],
  [THIN, 'SUSPENDED', 90, 'yes', 'unknown'],
  [THIN, 'ONLINE', 90, 'yes', 'yes'],
])('on %j, with ZFS %s and metadata at %d: fits %s, safe %s', async (definition, health, metadata_used, fits, safe) => {
  const storage = { storage: 'guests', content: 'images' };
  const responses = {
    '/cluster/resources': [
      { type: 'node', node: 'n1', status: 'online', maxmem: 64 * GIB, mem: GIB, maxcpu: 8 },
      { type: 'qemu', vmid: 100, node: 'n1', status: 'running', maxmem: GIB },
      { ...storage, type: 'storage', node: 'n1', plugintype: definition.type, status: 'available', disk: GIB, maxdisk: 99 * GIB },
    ],
    '/storage': [{ ...storage, ...definition }],
    '/nodes/{node}/storage': [{ ...storage, active: 1, avail: 98 * GIB }],
    '/nodes/{node}/disks/zfs': [{ name: 'tank', health }],
    '/nodes/{node}/disks/lvmthin': [{ vg: 'pve', lv: 'data', metadata_size: 100, metadata_used }],
  };
  const cluster = { vms: [{ config: { onboot: 1, scsi0: 'guests:vm-100-disk-0' } }], responses };
  const capacity = await askLive(cluster, 'check_capacity', { disk: '10G' });
  expect(capacity.answer).toMatchObject({ candidates: [{ fits }] });
  const node = await askLive(cluster, 'get_node_status', { node: 'n1', sections: ['reboot'] });
  expect(node.answer, node.text).toMatchObject({ reboot: { safe } });
});

function twoNodesWith(definition: { readonly type: string }, health = 'ONLINE') {
  const storage = { storage: 'guests', content: 'images' };
  const space = { disk: GIB, maxdisk: 99 * GIB };
  const resources = ['n1', 'n2'].flatMap((node) => [
    { ...space, type: 'node', node, status: 'online', maxmem: 64 * GIB, mem: GIB, maxcpu: 8 },
    { ...space, ...storage, type: 'storage', node, plugintype: definition.type, status: 'available' },
  ]);
  const responses = {
    '/cluster/resources': [...resources, { type: 'qemu', vmid: 100, node: 'n1', status: 'running', maxmem: GIB }],
    '/storage': [{ ...storage, ...definition }],
    '/nodes/{node}/storage': [{ ...storage, active: 1, avail: 98 * GIB }],
    '/nodes/{node}/disks/zfs': [{ name: 'tank', health }],
  };
  return { vms: [{ config: { scsi0: 'guests:vm-100-disk-0,size=1G' } }], responses };
}

test.each([
  ['SUSPENDED', 'no'],
  ['DEGRADED', 'yes'],
])('a guest can migrate to a pool that is %s: %s', async (health, verdict) => {
  const { answer } = await askLive(twoNodesWith(ZFS, health), 'get_guest', { vmid: 100, sections: ['migration'] });
  expect(answer).toMatchObject({ targets: [{ offline_migration: verdict }] });
});

test.each([
  ['/mnt/disk', 'unknown'],
  ['/var/lib/vz', 'yes'],
])('a disk fits in %s, on the root file system: %s', async (path, fits) => {
  const directory = { type: 'dir', path };
  const { answer } = await askLive(twoNodesWith(directory), 'check_capacity', { disk: '10G', node: 'n1' });
  expect(answer).toMatchObject({ candidates: [{ fits }] });
});

test.each([
  ['SUSPENDED', []],
  ['DEGRADED', ['n2']],
])('with a pool there that is %s, a reboot plan moves a guest to %j', async (health, nodes) => {
  const { answer } = await askLive(twoNodesWith(ZFS, health), 'get_node_status', { node: 'n1', sections: ['reboot'] });
  expect(rowsOf(answer['reboot_guests']).flatMap(({ to }) => to ?? [])).toEqual(nodes);
});

describe.each([
  ['SUSPENDED', true],
  ['DEGRADED', false],
])('a replica on a pool that is %s', (health, isObstacle) => {
  function ask(tool: string, args = {}, job = {}) {
    const guests = { 100: { ha: 'started', replicas: { n2: job, n3: job }, config: { scsi0: 'tank:vm-100-disk-0,size=1G' } } };
    const pools = [{ name: 'tank', health }];
    return askSmall({ guests }, tool, args, { '/nodes/n2/disks/zfs': pools, '/nodes/n3/disks/zfs': pools });
  }

  test.each([
    ['search_inventory', { depends_on: 'node:n1' }],
    ['get_ha_status', {}],
    ['get_guest', { vmid: 100 }],
    ['check_health', { check: 'H13' }],
    ['get_cluster_overview', {}],
  ])(`hinders HA in %s: ${isObstacle}`, async (tool, args) => {
    const { text } = await ask(tool, args);
    expect(text.includes(STOP_WORDS.all), text).toBe(isObstacle);
  });

  test('is judged even if its failing job rules out a migration', async () => {
    const job = { fail_count: 9, error: 'failed', last_sync: 1 };
    const { structured } = await ask('get_guest', { vmid: 100, sections: ['migration'] }, job);
    expect(structured).toMatchObject({ migration: { offline_migration: 'no', ha_recovery: isObstacle ? 'no' : 'risky' } });
  });
});

/** The storage has 100 GiB, and holds a VM's disk. Its node has the pool `tank`. */
function oneNodeWith(definition: { readonly type: string }, used: number, free: number, pool = {}) {
  const storage = { storage: 'guests', content: 'images,backup' };
  const space = { disk: used * GIB, maxdisk: 100 * GIB };
  const responses = {
    '/cluster/resources': [
      { type: 'node', node: 'n1', status: 'online', maxmem: 64 * GIB, mem: GIB, maxcpu: 8 },
      { type: 'qemu', vmid: 100, node: 'n1', status: 'running', maxmem: GIB },
      { ...storage, ...space, type: 'storage', node: 'n1', plugintype: definition.type, status: 'available' },
    ],
    '/storage': [{ ...storage, ...definition }],
    '/nodes/{node}/storage': [{ ...storage, active: 1, avail: free * GIB }],
    '/nodes/{node}/disks/zfs': [{ name: 'tank', health: 'ONLINE', size: 100 * GIB, ...pool }],
  };
  return { vms: [{ config: { scsi0: 'guests:vm-100-disk-0' } }], responses };
}

const DIRECTORY = { type: 'dir', path: '/tank/dump' };

test.each([
  ['a pool that is reserved for VM disks', 'available', oneNodeWith(ZFS, 100, 0, { alloc: 20 * GIB })],
  ['a pool that is full of data', 'unwritable', oneNodeWith(ZFS, 100, 0, { alloc: 97 * GIB })],
  ['a file system with only its reserve left', 'impaired', oneNodeWith(DIRECTORY, 95, 0)],
  ['a file system whose reserve may be all that is left', 'unknown', oneNodeWith(DIRECTORY, 95, Number.NaN)],
  ['a file system with a little room', 'available', oneNodeWith(DIRECTORY, 95, 1)],
])('%s is %s', async (_, state, cluster) => {
  for (const tool of ['list_storage', 'check_capacity']) {
    const { answer } = await askLive(cluster, tool, {});
    expect(
      rowsOf(answer['storages']).map((row) => row['state'] ?? 'available'),
      tool,
    ).toEqual([state]);
  }
});
