import { expect, test } from 'vitest';
import { config } from '../../../test/support/health-facts.ts';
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
