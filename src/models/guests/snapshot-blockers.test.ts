import { expect, test } from 'vitest';
import { parseGuestConfig } from '../../pve/guests/read-guest-config.ts';
import { snapshotBlockers } from './snapshot-blockers.ts';

const STORAGES = ['dir', 'nfs', 'lvm', 'lvmthin', 'btrfs', 'drbd'].map((plugin) => ({ storage: plugin, plugin }));

test.each([
  ['qemu', 'scsi1', 'dir:100/vm-100-disk-0.raw', true],
  ['qemu', 'scsi1', 'dir:100/vm-100-disk-0.qcow2', false],
  ['qemu', 'tpmstate0', 'nfs:100/vm-100-disk-1.raw', true],
  ['qemu', 'scsi1', 'lvm:vm-100-disk-0', true],
  ['qemu', 'scsi1', 'lvm:vm-100-disk-0.qcow2', false],
  ['qemu', 'scsi1', 'lvmthin:vm-100-disk-0', false],
  ['qemu', 'scsi1', 'btrfs:100/vm-100-disk-0.raw', false],
  ['qemu', 'scsi1', 'drbd:pm-1', false],
  ['qemu', 'scsi1', '/dev/sdb', true],
  ['qemu', 'ide2', 'dir:iso/a.iso,media=cdrom', false],
  ['qemu', 'unused0', 'dir:100/vm-100-disk-0.raw', false],
  ['lxc', 'rootfs', 'nfs:100/vm-100-disk-0.raw', true],
  ['lxc', 'mp0', '/srv/media,mp=/media', true],
] as const)('in a %s guest, %s: %s prevents snapshots: %s', (type, key, value, isBlocker) => {
  const named = snapshotBlockers(parseGuestConfig({ [key]: value }, type), STORAGES);
  expect(named).toEqual(isBlocker ? [expect.stringContaining(key)] : []);
});
