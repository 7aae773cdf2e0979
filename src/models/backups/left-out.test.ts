import { expect, test } from 'vitest';
import { config, definition, GIB } from '../../../test/support/health-facts.ts';
import { leftOutByConfig } from './left-out.ts';

const SYSTEM = { qemu: { scsi0: 'tank:vm-100-disk-0,size=32G' }, lxc: { rootfs: 'tank:subvol-100-disk-0,size=8G' } };
const storages = [definition('nas', { path: '/mnt/pve/nas' }), definition('hdd', { path: '/mnt/pve/hdd', shared: false })];

test.each([
  ['a data disk', 'qemu', { scsi1: 'tank:vm-100-disk-1,backup=0,size=400G' }, 'most'],
  ['a disk smaller than the system', 'qemu', { scsi1: 'tank:vm-100-disk-1,backup=0,size=20G' }, 'some'],
  ['the only disk', 'qemu', { scsi0: 'tank:vm-100-disk-0,backup=0,size=4G', efidisk0: 'tank:vm-100-disk-1,size=4M' }, 'all'],
  ['a physical disk', 'qemu', { scsi1: '/dev/disk/by-id/ata-X,backup=0,size=8T' }, 'some'],
  ['a small boot disk', 'qemu', { boot: 'order=ide2;scsi1', scsi1: 'tank:vm-100-disk-1,backup=0,size=8G' }, 'most'],
  ['a swap disk', 'qemu', { scsi1: 'tank:vm-100-disk-1,backup=0,size=4G' }, 'nothing'],
  [
    'a disk that is only named as scratch space',
    'qemu',
    { scsi1: 'tank:vm-100-disk-1,backup=0,serial=scratch,size=200G' },
    'most',
  ],
  ['a small mount point', 'lxc', { mp0: 'tank:subvol-100-disk-1,mp=/var/lib/postgresql,size=4G' }, 'some'],
  ['a large mount point', 'lxc', { mp0: 'tank:subvol-100-disk-1,mp=/srv,size=200G' }, 'most'],
  ['a mount point for a cache', 'lxc', { mp0: 'tank:subvol-100-disk-1,mp=/var/cache/apt,backup=0,size=200G' }, 'nothing'],
  ['the same without the flag', 'lxc', { mp0: 'tank:subvol-100-disk-1,mp=/var/cache/apt,size=200G' }, 'most'],
  ['a database on a file server', 'lxc', { mp0: '/mnt/pve/nas/db,mp=/var/lib/mysql' }, 'some'],
  ['an included mount point', 'lxc', { mp0: 'tank:subvol-100-disk-1,mp=/srv,backup=1,size=200G' }, 'nothing'],
  ['a bind mount', 'lxc', { mp0: '/tank/shares,mp=/srv' }, 'some'],
  ['a bind mount of a folder that is only named like a cache', 'lxc', { mp0: '/mnt/cache/appdata,mp=/config' }, 'some'],
  ['a bind mount from a local storage', 'lxc', { mp0: '/mnt/pve/hdd/photos,mp=/srv' }, 'some'],
  ['a bind mount from a file server', 'lxc', { mp0: '/mnt/pve/nas,mp=/media' }, 'nothing'],
  ['a read-only bind mount', 'lxc', { mp0: '/tank/films,mp=/media,ro=1' }, 'nothing'],
  ['a bind mount of a device directory', 'lxc', { mp0: '/dev/dri,mp=/dev/dri' }, 'nothing'],
] as const)('without %s, what a restore loses', (_, type, volumes, loss) => {
  expect(leftOutByConfig({ maxMem: 4 * GIB }, config(type, { ...SYSTEM[type], ...volumes }), storages).loss).toBe(loss);
});
