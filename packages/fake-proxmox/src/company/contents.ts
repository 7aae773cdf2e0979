/** What the company's guests have stored. Their agents, their backups and the storages all report these amounts. */
import { createRandom } from '../world/random.ts';

interface DataDisk {
  /** With its options, as in the configuration. */
  readonly volume: string;
  readonly mount: string;
  readonly sizeGib: number;
  readonly usedGib: number;
}

/** The VMs that have a second disk, `scsi1`. */
export const DATA_DISKS: Readonly<Record<number, DataDisk> & Record<101, DataDisk>> = {
  101: { volume: 'tank:vm-101-disk-0,backup=0', mount: '/srv/files', sizeGib: 2048, usedGib: 1480 },
  107: { volume: 'nas:107/vm-107-disk-0.qcow2', mount: '/srv/nextcloud', sizeGib: 900, usedGib: 610 },
};

/** How full a guest's root file system is, as a fraction. */
export function rootUseOf(vmid: number): number {
  return 0.3 + createRandom(`company/disk/${vmid}`).next() * 0.4;
}
