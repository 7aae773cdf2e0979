import { nvmeDisk, sataDisk, vdev, zfsPool } from 'fake-proxmox/world/disk-shapes.ts';
import type { DemoDisk } from 'fake-proxmox/world/types.ts';
import { parseDisks } from '../../../src/pve/nodes/read-disks.ts';
import { parseSmart } from '../../../src/pve/nodes/read-smart.ts';
import { parseZfsDetail, parseZfsPools } from '../../../src/pve/nodes/read-zfs.ts';
import { detail, details, guest } from '../../support/health-facts.ts';
import type { Cases } from './case.ts';

export function disks(...given: readonly DemoDisk[]) {
  const list = given.flatMap((one) => parseDisks([one], true).map((disk) => ({ ...disk, smart: parseSmart(one.smart) })));
  return { disks: new Map([['n1', list]]), smart: new Map([['n1', list]]) };
}

const HOT = [190, 'Airflow_Temperature_Cel', '58 (Min/Max 30/58)', 42, 'NOW'] as const;
const mirror = (first = {}) => vdev('mirror-0', {}, vdev('a', first), vdev('b'));

export function pool({ row, detail } = zfsPool([mirror()]), figures = {}) {
  const pools = parseZfsPools([{ ...row, ...figures }]).map((one) => ({ ...one, detail: parseZfsDetail(detail) }));
  return { zfsPools: new Map([['n1', pools]]) };
}

const scrubbed = (day: string) => pool(zfsPool([mirror()], { scan: `scrub repaired 0B in 00:10:00 with 0 errors on ${day}` }));
const group = (...devices: string[]) => ({
  volumeGroups: new Map([['n1', [{ name: 'vg', size: 9, free: 1, volumes: 1, devices }]]]),
});

const SDB_AND_SDC = zfsPool([vdev('mirror-0', {}, vdev('/dev/sdb1'), vdev('/dev/sdc1'))]);
/** A pool, and VMs from 100 up that each have one of these drives. */
const sharing = (...drives: string[]) => ({
  ...pool(SDB_AND_SDC),
  details: details(...drives.map((scsi1, i) => detail(guest(100 + i), { scsi1 }))),
});

export const cases: Cases = {
  'PVE-D01': {
    fires: disks(sataDisk([], { health: 'FAILED!' }), nvmeDisk()),
    on: ['n1 /dev/sda'],
    second: disks(sataDisk([], { health: 'FAILED!' }), sataDisk([], { health: 'FAILED!', devpath: '/dev/sdb' })),
    near: ['OK', 'UNKNOWN', 'SMART Disabled'].map((health) => disks(sataDisk([], { health }))),
  },
  'PVE-D02': {
    fires: disks(sataDisk([], { wearout: 15 }), nvmeDisk({ percentUsed: 97 })),
    on: ['n1 /dev/sda:warning', 'n1 /dev/nvme0n1'],
    second: disks(
      sataDisk([], { wearout: 15 }),
      nvmeDisk({ percentUsed: 97 }),
      sataDisk([], { wearout: 15, devpath: '/dev/sdb' }),
    ),
    near: [disks(sataDisk([]), nvmeDisk({ percentUsed: 75 }))],
  },
  'PVE-D03': {
    fires: pool(zfsPool([mirror({ state: 'FAULTED' })], { state: 'DEGRADED' })),
    on: ['n1 tank'],
    second: pool(
      zfsPool([vdev('raidz2-0', {}, vdev('a', { state: 'FAULTED' }), vdev('b', { state: 'FAULTED' }), vdev('c'))], {
        state: 'DEGRADED',
      }),
    ),
    near: [pool(), pool(undefined, { health: undefined })],
  },
  'PVE-D04': {
    fires: pool(undefined, { size: 100, alloc: 85 }),
    on: ['n1 tank:warning'],
    second: { zfsPools: new Map([['n1', parseZfsPools(['tank', 'fast'].map((name) => ({ name, size: 100, alloc: 85 })))]]) },
    near: [pool(undefined, { size: 100, alloc: 75 })],
  },
  'PVE-D05': { fires: pool(undefined, { frag: 70 }), on: ['n1 tank'], near: [pool(undefined, { frag: 31 })] },
  'PVE-D06': {
    fires: disks(sataDisk([[5, 'Reallocated_Sector_Ct', '37']]), nvmeDisk({ mediaErrors: 1_204 })),
    on: ['n1 /dev/sda:warning', 'n1 /dev/nvme0n1'],
    second: disks(
      sataDisk([
        [5, 'Reallocated_Sector_Ct', '37'],
        [197, 'Current_Pending_Sector', '2'],
      ]),
      nvmeDisk({ mediaErrors: 1_204 }),
    ),
    near: [
      disks(sataDisk([[1, 'Raw_Read_Error_Rate', '192564600']]), nvmeDisk()),
      disks(sataDisk([[5, 'Reallocated_Sector_Ct', '37']], { health: 'FAILED!' })),
    ],
  },
  'PVE-D07': {
    fires: disks(sataDisk([HOT]), nvmeDisk({ warning: 2 })),
    on: ['n1 /dev/sda', 'n1 /dev/nvme0n1'],
    second: disks(sataDisk([HOT]), nvmeDisk({ warning: 2 }), sataDisk([HOT], { devpath: '/dev/sdb' })),
    near: [disks(sataDisk([[190, 'Airflow_Temperature_Cel', '36', 64, 'Past']]), nvmeDisk({ celsius: 65 }))],
  },
  'PVE-D08': { fires: disks(sataDisk([], { health: 'UNKNOWN' })), on: ['n1'], near: [disks(sataDisk([]))] },
  'PVE-D09': {
    fires: pool(zfsPool([mirror()], { errors: "2 data errors, use '-v' for a list" })),
    on: ['n1 tank'],
    second: pool(zfsPool([mirror({ cksum: 3 })], { errors: "2 data errors, use '-v' for a list" })),
    near: [pool()],
  },
  'PVE-D10': {
    fires: pool(zfsPool([vdev('raidz1-0', { cksum: 2 }, vdev('a'), vdev('b'))])),
    on: ['n1 tank'],
    second: pool(
      zfsPool([vdev('raidz1-0', { cksum: 2 }, vdev('a'), vdev('b')), vdev('raidz1-1', {}, vdev('c', { cksum: 1 }), vdev('d'))]),
    ),
    near: [pool(), pool(zfsPool([mirror({ state: 'FAULTED' })], { state: 'DEGRADED' }))],
  },
  'PVE-D11': { fires: scrubbed('Sun Oct 11 00:34:01 2026'), on: ['n1 tank'], near: [scrubbed('Sun Dec 13 00:34:01 2026')] },
  'PVE-D12': {
    fires: pool(zfsPool([mirror(), vdev('c')])),
    on: ['n1 tank'],
    second: pool(zfsPool([mirror(), vdev('c'), vdev('d')])),
    near: [pool(), pool(zfsPool([vdev('a')]))],
  },
  'PVE-D13': {
    fires: group('/dev/sdc', '[unknown]'),
    on: ['n1 vg'],
    second: group('/dev/sdc', '[unknown]', '[unknown]'),
    near: [group('/dev/sdc', '/dev/sdd')],
  },
  'PVE-D14': {
    fires: sharing('/dev/sdb'),
    on: ['n1 tank'],
    second: sharing('/dev/sdb', '/dev/sdc1'),
    near: [sharing('/dev/sdd'), sharing('/dev/sdb2'), sharing('/dev/sdb,ro=1')],
  },
};
