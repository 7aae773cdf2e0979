/** Builds disks and ZFS pools in the shapes that Proxmox VE reports, for tests that give a node troubles of their own. */

import { attribute, disk } from './disks-data.ts';
import type { DemoDisk, NodeDisks } from './types.ts';
import { TIB } from './units.ts';
import { vdev } from './zpool-status.ts';

export { vdev };

/** A SATA disk at /dev/sda. Each attribute is `[id, name, raw value]`, optionally with its normalised value and fail flag. */
export function sataDisk(
  attributes: readonly (readonly [number, string, string, number?, string?])[],
  fields: Partial<DemoDisk> = {},
): DemoDisk {
  const rows = attributes.map(([id, name, raw, value = 100, fail = '-']) => ({
    ...attribute(`${id}`, name, `${value}`, raw),
    fail,
  }));
  const usual = { devpath: '/dev/sda', size: TIB, model: 'DEMO_HDD', type: 'hdd', used: 'ZFS' } as const;
  return disk({ ...usual, smart: { type: 'ata', attributes: rows }, ...fields }, 'sata');
}

/** A hard disk at /dev/sda. Like most real ones, it has no threshold for its temperature, and so never flags it. */
export function hardDisk(celsius: number, fields: Partial<DemoDisk> = {}): DemoDisk {
  const temperature = [194, 'Temperature_Celsius', `${celsius} (Min/Max 15/70)`] as const;
  return sataDisk([[5, 'Reallocated_Sector_Ct', '0'], [10, 'Spin_Retry_Count', '0'], temperature], fields);
}

/** An NVMe disk at /dev/nvme0n1. As in life, any critical warning fails its health check, and wearout can be negative. */
export function nvmeDisk({ warning = 0, celsius = 41, percentUsed = 9, mediaErrors = 0 } = {}): DemoDisk {
  const text = [
    `Critical Warning:                   0x${warning.toString(16).padStart(2, '0')}`,
    `Temperature:                        ${celsius} Celsius`,
    'Available Spare:                    100%',
    `Percentage Used:                    ${percentUsed}%`,
    `Media and Data Integrity Errors:    ${mediaErrors.toLocaleString('en-US')}`,
    'Error Information Log Entries:      424',
  ].join('\n');
  const state = { health: warning === 0 ? 'PASSED' : 'FAILED!', wearout: 100 - percentUsed };
  return disk(
    {
      devpath: '/dev/nvme0n1',
      size: TIB,
      model: 'DEMO_NVME',
      type: 'nvme',
      used: 'LVM',
      ...state,
      smart: { type: 'text', text },
    },
    'nvme',
  );
}

type Row = Readonly<Record<string, unknown>>;

/**
 * A half-empty pool named `tank`, of any shape. `Zpool` simulates one that changes. `headings` maps `logs`, `cache`, `special` or
 * `spares` to their devices.
 */
export function zfsPool(
  vdevs: readonly Row[],
  fields: Row = {},
  headings: Readonly<Record<string, readonly Row[]>> = {},
): NodeDisks['zfs'][number] {
  const state = fields['state'] ?? 'ONLINE';
  const extra = Object.entries(headings).map(([name, children]) => ({ name, msg: '', leaf: 0, children }));
  return {
    row: { name: 'tank', size: 2 * TIB, alloc: TIB, free: TIB, frag: 8, dedup: 1, health: state },
    detail: {
      name: 'tank',
      state,
      leaf: 0,
      scan: 'scrub repaired 0B in 00:10:00 with 0 errors on Sun Nov  8 00:34:01 2026',
      errors: 'No known data errors',
      children: [vdev('tank', { state }, ...vdevs), ...extra],
      ...fields,
    },
  };
}
