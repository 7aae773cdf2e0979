import { expect, test } from 'vitest';
import { config } from '../../../test/support/health-facts.ts';
import { leftOutByConfig } from './left-out.ts';
import { listLostVolumes } from './overwriting.ts';

const SYSTEM = { qemu: { scsi0: 'tank:vm-100-disk-0,size=32G' }, lxc: { rootfs: 'tank:subvol-100-disk-0,size=8G' } };

test.each([
  ["a container's own volume", 'lxc', { mp0: 'tank:subvol-100-disk-1,mp=/srv,size=200G' }, ['mp0']],
  ["a container's detached volume", 'lxc', { unused0: 'tank:subvol-100-disk-1' }, ['unused0']],
  ["a container's read-only volume", 'lxc', { mp0: 'tank:subvol-100-disk-1,mp=/photos,ro=1,size=200G' }, ['mp0']],
  ['a read-only bind mount', 'lxc', { mp0: '/tank/photos,mp=/photos,ro=1' }, []],
  ["another container's volume", 'lxc', { mp0: 'tank:subvol-101-disk-1,mp=/srv,size=200G' }, []],
  ['a bind mount, even of a dataset with its VMID', 'lxc', { mp0: '/tank/subvol-100-disk-1,mp=/srv' }, []],
  ['a cache', 'lxc', { mp0: 'tank:subvol-100-disk-1,mp=/var/cache/apt,backup=0,size=200G' }, []],
  ["a VM's disk", 'qemu', { scsi1: 'tank:vm-100-disk-1,backup=0,size=400G' }, []],
] as const)('what a restore over the guest loses if its backups leave out %s', (_, type, volumes, keys) => {
  const leftOut = leftOutByConfig(config(type, { ...SYSTEM[type], ...volumes }), []);
  expect(listLostVolumes({ guest: { vmid: 100, type }, lacks: leftOut })).toEqual(keys);
});
