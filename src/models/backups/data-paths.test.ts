import { expect, test } from 'vitest';
import { config, GIB } from '../../../test/support/health-facts.ts';
import { parseFileSystems } from '../../pve/guests/read-agent.ts';
import { dataPathOn } from './data-paths.ts';

function isData(volume: string, mount: string): boolean {
  const container = config('lxc', { mp0: `${volume},mp=${mount}` });
  return container.disks.some((disk) => dataPathOn(disk, container) === mount);
}

test.each([
  ['/var/lib/postgresql/17/main', true, true],
  ['/var/lib/mysql', true, true],
  ['/srv/mongo-data', true, true],
  ['/pgdata', true, true],
  ['/opt/photos/postgres', true, true],
  ['/mnt/data/wiki/mariadb-11', true, true],
  ['/mnt/backups/mysql', false, false],
  ['/var/log/mysql', false, false],
  ['/run/postgresql', false, false],
  ['/home', true, false],
  ['/var/www/nextcloud/data', true, false],
  ['/var/lib', true, false],
  ['/home/kim/downloads', false, false],
  ['/mnt/mysql-dumps', false, false],
  ['/var/lib/dbus', false, false],
  ['/var/lib/docker', false, false],
  ['/media', false, false],
])('%s is known to hold data on a volume: %s, in a bind mount: %s', (mount, onVolume, inBindMount) => {
  expect([isData('tank:subvol-100-disk-1', mount), isData('/tank/x', mount)]).toEqual([onVolume, inBindMount]);
});

test.each([
  ['names the disk', 'drive-scsi1', 16, ['scsi1']],
  ['names a saved disk', 'drive-scsi0', 8, []],
  ["names no disk, and only the excluded one's size fits", undefined, 8, ['scsi1']],
  ['names no disk, and the size fits both', undefined, 16, []],
])("a VM's agent reports a database, and %s", (_, drive, gib, keys) => {
  const vm = config('qemu', { scsi0: 'tank:a,size=16G', scsi1: `tank:b,backup=0,size=${gib}G` });
  const disk = [{ serial: drive && `0QEMU_QEMU_HARDDISK_${drive}` }];
  const inside = parseFileSystems({ result: [{ mountpoint: '/var/lib/mysql', 'total-bytes': 0.95 * gib * GIB, disk }] });
  expect(vm.disks.filter((one) => one.backup === false && dataPathOn(one, vm, inside)).map(({ key }) => key)).toEqual(keys);
});
