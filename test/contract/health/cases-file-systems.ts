import { parseFileSystems } from '../../../src/pve/guests/read-agent.ts';
import { detail, details, guest } from '../../support/health-facts.ts';
import type { Cases } from './case.ts';

/** A VM whose file systems are all on one disk, each given as `[mount point, percent used, type]`. */
function vmWith(...systems: readonly (readonly [string, number, string])[]) {
  const result = systems.map(([mountpoint, used, type], index) => ({
    name: `Volume{${index}}`,
    mountpoint,
    type,
    disk: [{ dev: 'PhysicalDrive0' }],
    'used-bytes': used,
    'total-bytes': 100,
  }));
  return { fileSystems: details(detail(guest(100), {}, { fileSystems: parseFileSystems({ result }) })) };
}

export const cases: Cases = {
  'PVE-G28': {
    repaired: vmWith(['C:', 50, 'NTFS']),
    fires: vmWith(['C:', 99, 'NTFS'], ['D:', 95, 'NTFS'], ['System Reserved', 10, 'FAT32']),
    on: ['100:warning', '100'],
    second: vmWith(['C:', 99, 'NTFS'], ['D:', 95, 'NTFS'], ['E:', 95, 'NTFS']),
    near: [
      vmWith(['/', 80, 'ext4'], ['/cdrom', 100, 'iso9660']),
      vmWith(['System Reserved', 96, 'NTFS'], ['/dev', 100, 'devfs']),
    ],
  },
};
