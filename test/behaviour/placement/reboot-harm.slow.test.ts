/** What the next boot would meet, and what the owner's settings keep a reboot plan from reading. */
import { vdev, zfsPool } from 'fake-proxmox/world/disk-shapes.ts';
import { expect, test } from 'vitest';
import { failReads } from '../../support/limited-labs.ts';
import { ReplicatedLab } from '../../support/replicated-lab.ts';
import { GIB } from '../../support/small-cluster.ts';

const SKIP_ALL = ['smart', 'storage-content', 'agents'];

function labWith(config = {}, guest = {}) {
  const lab = new ReplicatedLab(['pve1']);
  lab.responses['/nodes/{node}/disks/zfs/{name}'] = zfsPool([vdev('mirror-0', {}, vdev('/dev/sda1'), vdev('/dev/sdb1'))]).detail;
  lab.addGuest(100, { config, row: { node: 'pve1' }, ...guest });
  return lab;
}

async function planOf(lab, sections = ['reboot']) {
  const { structured, text } = await lab.call('get_node_status', { node: 'pve1', sections });
  const { safe, ready } = structured.reboot;
  return { safe, ready, findings: (structured.reboot_findings ?? []).map(({ id }) => id), text };
}

const SAFE = { safe: 'yes', ready: true };
const UNSAFE = { safe: 'no', ready: false };

test.each([
  ['is full, but for the 16 MiB that ext4 keeps', 2 ** 24, { ...UNSAFE, findings: ['PVE-N02'] }],
  ['is nearly full', 2 * GIB, { ...SAFE, findings: ['PVE-N02'] }],
  ['has room', 50 * GIB, { ...SAFE, findings: [] }],
])('the root file system %s', async (_, unused, expected) => {
  const lab = Object.assign(labWith(), { rootUsed: 90 * GIB - unused });
  expect(await planOf(lab)).toMatchObject(expected);
});

test.each([
  ['runs, and starts at boot', { scsi1: '/dev/sdb' }, 'running', { ...UNSAFE, findings: ['PVE-D14'] }],
  ['is off, and starts at boot', { scsi1: '/dev/sdb' }, 'stopped', { ...UNSAFE, findings: ['PVE-D14'] }],
  ['stays off', { scsi1: '/dev/sdb', onboot: 0 }, 'stopped', { ...SAFE, findings: [] }],
  ['starts at boot, but has a disk of no pool', { scsi1: '/dev/sdc' }, 'running', { ...SAFE, findings: [] }],
])('a VM with a whole disk %s', async (_, config, status, expected) => {
  expect(await planOf(labWith(config, { status }))).toMatchObject(expected);
});

test.each([
  ['nfs', { disable: 1 }, UNSAFE],
  ['cifs', { nodes: 'other' }, UNSAFE],
  ['nfs', {}, SAFE],
  ['dir', { disable: 1 }, SAFE],
  ['btrfs', { disable: 1 }, SAFE],
])('a hook script lies on a storage of type %s with %j', async (type, settings, expected) => {
  const lab = labWith({ hookscript: 'hooks:snippets/hook.sh' });
  lab.storages.push({ storage: 'hooks', type, path: '/srv/hooks', content: 'snippets', total: GIB, used: 1, ...settings });
  expect(await planOf(lab)).toMatchObject(expected);
});

test.each([[['reboot']], [['status', 'reboot']]])("what the settings skip doesn't hold back ready, with %j", async (sections) => {
  const lab = labWith({ scsi1: '/dev/sdc' });
  lab.health.skip = SKIP_ALL;
  const plan = await planOf(lab, sections);
  expect(plan).toMatchObject(SAFE);
  expect(plan.text).toMatch(/^Not checked: .*switched off in the settings/m);
});

test('with those settings, a failed read still does', async () => {
  const lab = failReads(labWith(), /disks\/zfs$/);
  lab.health.skip = SKIP_ALL;
  expect(await planOf(lab)).toMatchObject({ safe: 'unknown', ready: false });
});

test("with those settings, a missing ISO image is still found, and isn't called unchecked", async () => {
  const lab = labWith({ ide2: 'local:iso/gone.iso,media=cdrom' });
  lab.health.skip = SKIP_ALL;
  lab.responses['/nodes/{node}/storage/{storage}/content'] = [{ volid: 'local:iso/other.iso', content: 'iso', size: GIB }];
  const plan = await planOf(lab);
  expect(plan).toMatchObject(UNSAFE);
  expect(plan.text).not.toContain('ISO images');
});

test('a full root file system counts whatever the thresholds are', async () => {
  const lab = Object.assign(labWith(), { rootUsed: 90 * GIB - 2 ** 24 });
  lab.health.thresholds = { 'root-warning': 100, 'root-critical': 100 };
  expect(await planOf(lab)).toMatchObject(UNSAFE);
});

test.each([
  ['gives the VM a disk of the pool', {}, { pending: '/dev/disk/by-id/ata-B' }, UNSAFE],
  ['takes that disk from it', { scsi1: '/dev/sdb' }, { value: '/dev/sdb', delete: 1 }, SAFE],
])('the boot applies a pending change that %s', async (_, config, change, expected) => {
  const lab = labWith(config);
  lab.disks.push({ devpath: '/dev/sdb', type: 'ssd', serial: 'B', by_id_link: '/dev/disk/by-id/ata-B', used: 'ZFS' });
  const unchanged = Object.entries(lab.guest(100).config).filter(([key]) => key !== 'scsi1');
  const rows = [...unchanged.map(([key, value]) => ({ key, value })), { key: 'scsi1', ...change }];
  lab.responses['/nodes/{node}/qemu/{vmid}/pending'] = rows;
  expect(await planOf(lab)).toMatchObject(expected);
});

test("a cloud-init snippet's folder must be enabled, unlike a hook script's", async () => {
  const lab = labWith({ ide2: 'tank:vm-100-cloudinit,media=cdrom', cicustom: 'user=init:snippets/user.yaml' });
  lab.storages.push({ storage: 'init', type: 'dir', path: '/srv/init', content: 'snippets', total: GIB, used: 1, disable: 1 });
  expect(await planOf(lab)).toMatchObject(UNSAFE);
});

test("a plan doesn't blame the settings if they skip nothing, or read a node's disks without need", async () => {
  const { text, sent } = await labWith().call('get_node_status', { node: 'pve1', sections: ['reboot'] });
  expect(text).not.toContain('switched off');
  expect(sent.filter(({ template }) => /disks\/(list|lvm)|storage\/.*rrddata/.test(template))).toEqual([]);
});
