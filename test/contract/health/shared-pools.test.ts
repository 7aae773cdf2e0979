/** A ZFS pool that the node has imported, while a VM has its disks. */
import { vdev, zfsPool } from 'fake-proxmox/world/disk-shapes.ts';
import { expect, test } from 'vitest';
import { rows } from '../../../src/view/answers.ts';
import { DAY } from '../../support/home-lab.ts';
import { ReplicatedLab } from '../../support/replicated-lab.ts';

const BY_ID = '/dev/disk/by-id/ata-WDC_WD40_WD-B2';
const DISKS = [
  { devpath: '/dev/sdb', type: 'hdd', serial: 'WD-B2', wwn: '0x50014ee2', by_id_link: BY_ID, used: 'ZFS', health: 'UNKNOWN' },
  // Two disks in one USB enclosure.
  ...['sde', 'sdf'].map((name) => ({
    devpath: `/dev/${name}`,
    type: 'usb',
    serial: 'X',
    by_id_link: `/dev/disk/by-id/ata-${name}_X`,
  })),
  { devpath: '/dev/nvme0n1', type: 'nvme', serial: 'N1', used: 'ZFS', health: 'UNKNOWN' },
];

function labWith(member, drive, { state = 'ONLINE', guest = {} } = {}) {
  const lab = new ReplicatedLab(['pve1']);
  lab.disks.push(...DISKS);
  lab.responses['/nodes/{node}/disks/zfs/{name}'] = zfsPool([
    vdev('mirror-0', {}, vdev(member, { state }), vdev('/dev/sda1')),
  ]).detail;
  lab.addGuest(100, { config: { scsi1: drive }, row: { node: 'pve1' }, ...guest });
  return lab;
}

async function severitiesOf(lab, tool = 'check_health', args = {}) {
  const { viewData } = await lab.ask(tool, args);
  const found = rows(viewData, tool === 'check_health' ? 'details' : 'findings');
  return found.filter((row) => (row.check ?? row.id) === 'PVE-D14').map(({ severity }) => severity);
}

test.each([
  [`${BY_ID}-part1`, BY_ID],
  [`${BY_ID}-part1`, `${BY_ID}-part1`],
  ['/dev/sdb1', BY_ID],
  ['/dev/sdb', `${BY_ID}-part2`],
  ['/dev/disk/by-id/wwn-0x50014ee2-part1', '/dev/sdb'],
  ['/dev/sdb1', '/dev/disk/by-id/scsi-350014ee2'],
  ['/dev/sdf1', '/dev/disk/by-id/ata-sdf_X'],
  ['/dev/md0p1', '/dev/md0'],
  ['/dev/nvme0n1p3', '/dev/nvme0n1'],
  ['/dev/disk/by-partuuid/0a1b-02', '/dev/disk/by-partuuid/0a1b-02'],
])('the member %s is in a VM that has %s', async (member, drive) => {
  expect(await severitiesOf(labWith(member, drive))).toEqual(['critical']);
});

test.each([
  ['another partition', '/dev/sdb1', `${BY_ID}-part2`, {}],
  ['another partition of an NVMe disk', '/dev/nvme0n1p3', '/dev/nvme0n1p4', {}],
  ['another disk', '/dev/sdb1', '/dev/sdbb', {}],
  ['a disk with the same serial number', '/dev/disk/by-id/ata-sde_X-part1', '/dev/disk/by-id/ata-sdf_X', {}],
  ['a logical volume that is named like the disk', '/dev/sdb1', '/dev/vg/sdb', {}],
  ['a CD drive', '/dev/sdb1', '/dev/sdb,media=cdrom', {}],
  ['a read-only drive', '/dev/sdb1', `${BY_ID},ro=1`, {}],
  ['a drive of a template', '/dev/sdb1', BY_ID, { guest: { status: 'stopped', row: { node: 'pve1', template: 1 } } }],
  ...['REMOVED', 'UNAVAIL', 'FAULTED', 'OFFLINE', 'AVAIL'].map((state) => [
    `a disk that is ${state}`,
    '/dev/sdb1',
    BY_ID,
    { state },
  ]),
])('%s is innocent', async (_, member, drive, options) => {
  expect(await severitiesOf(labWith(member, drive, options))).toEqual([]);
});

test.each([
  ['check_health', { vmid: 100 }],
  ['check_health', { node: 'pve1' }],
  ['check_health', { area: ['guests'] }],
  ['check_health', { area: ['storage'] }],
  ['get_guest', { vmid: 100 }],
])('%s %j reports it', async (tool, args) => {
  expect(await severitiesOf(labWith('/dev/sdb1', BY_ID, { state: 'DEGRADED' }), tool, args)).toEqual(['critical']);
});

test.each([
  ['another pool', { type: 'zfspool', pool: 'rpool' }],
  ['LVM', { type: 'lvmthin', vgname: 'pve', thinpool: 'data' }],
])('get_guest calls it the fault of a VM that boots from %s', async (_, definition) => {
  const lab = labWith('/dev/sdb1', BY_ID);
  lab.storages.push({ ...lab.storages[1], pool: undefined, ...definition, storage: 'boot' });
  lab.guest(100).config.scsi0 = 'boot:vm-100-disk-0,size=8G';
  expect(await severitiesOf(lab, 'get_guest', { vmid: 100 })).toEqual(['critical']);
  expect((await lab.ask('get_guest', { vmid: 100 })).text).not.toMatch(/no problems/i);
});

test.each([{}, { sections: ['zfs'] }])('list_node_disks %j leads with it', async (args) => {
  const { text } = await labWith(`${BY_ID}-part1`, BY_ID).ask('list_node_disks', { node: 'pve1', ...args });
  expect(text).toMatch(/^ZFS pool tank .* VM 100/);
});

test("list_node_disks says so if it has too many VMs to look for one with a pool's disk", async () => {
  const lab = labWith(`${BY_ID}-part1`, BY_ID);
  for (let vmid = 101; vmid <= 160; vmid++) lab.addGuest(vmid, { row: { node: 'pve1' } });
  const { text } = await lab.ask('list_node_disks', { node: 'pve1', sections: ['zfs'] });
  expect(text).toMatch(/^Not checked: .*pool's disk/m);
});

test('stopping the VM makes it a warning, which is no good news; taking the disk away resolves it', async () => {
  const lab = labWith('/dev/sdb1', BY_ID);
  const newsOf = async () => (await lab.pass(DAY).report()).changes.filter((change) => change.includes('D14'));
  await lab.report();
  Object.assign(lab.guest(100), { status: 'stopped', uptime: 0 });
  expect(await severitiesOf(lab)).toEqual(['warning']);
  expect(await newsOf()).not.toContainEqual(expect.stringMatching(/resolved|better/));
  delete lab.guest(100).config.scsi1;
  expect(await newsOf()).toEqual(['resolved D14 pve1 tank']);
});
