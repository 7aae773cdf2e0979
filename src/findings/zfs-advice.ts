/** What to do about a ZFS pool that isn't ONLINE, be it a node's or a backup server's. */

import type { StateAdvice } from './finding.ts';

/** The name that the installers of both products give the pool that a host boots from. */
const BOOT_POOL = 'rpool';

/** The states in which a pool can be neither read nor written. */
export const STOPPED_STATES: readonly string[] = ['SUSPENDED', 'FAULTED', 'UNAVAIL'];

export function hasStopped(health: string | undefined): boolean {
  return health !== undefined && STOPPED_STATES.includes(health);
}

/**
 * Adds the step of making a new disk bootable, if the pool is the boot pool. ZFS rebuilds only its own partition, so the
 * pool looks healthy although the node can't boot from the new disk.
 */
export function withBootStep(remark: string, pool: string | undefined): string {
  if (pool !== BOOT_POOL) return remark;
  return `${remark}; a new disk must also be made bootable, with a copy of the partition table before it joins the pool and with proxmox-boot-tool (see "Changing a failed bootable device" in Proxmox's manual)`;
}

/** Undefined unless the pool has stopped. What a running pool needs depends on its devices. */
export function stoppedPoolAdvice(health: string | undefined): StateAdvice | undefined {
  if (!hasStopped(health)) return undefined;
  const why = "the pool has stopped: it can't be read, written or backed up, and a new disk can't bring its data back";
  const remark =
    health === 'FAULTED'
      ? "check that all its disks are connected, and don't replace or wipe any; copy them before you try a recovery that ZFS suggests"
      : "reconnect its disks, resume the pool with zpool clear, and scrub it, twice if it still lists errors; don't replace or wipe any disk, as they hold the only copy";
  return { why, remark, stopsWrites: 'all' };
}
