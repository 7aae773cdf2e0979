/** The states that a full storage or thin pool can be in, each with its advice. */

import type { Change, StateAdvice } from '../../findings/finding.ts';
import { isUsedUp, type ThinPool } from '../../pve/nodes/read-lvm.ts';

const GIB = 2 ** 30;
/** LVM can't use more metadata than about this. */
const MAX_METADATA_BYTES = 15.8 * GIB;

const GROW_METADATA: Change = {
  steps: ['ssh <node> lvextend --poolmetadatasize +1G <name>'],
  risk: "This takes up to 2 GiB of the volume group's free space for good",
};

export const ALL_ALLOCATED: StateAdvice = {
  happened: 'Storage space reserved by guest disks',
  headline: 'Storage <label> has little room for snapshots, as guest disks have reserved its space',
  why: 'its guests have their space already, but there is little left for new disks and snapshots',
};

export const FULL: StateAdvice = { happened: 'Storage full', headline: 'Storage <label> is full' };

export const NEARLY_FULL: StateAdvice = { happened: 'Storage nearly full', headline: 'Storage <label> is running out of space' };

export const THIN_POOL_FULL: StateAdvice = {
  why: 'writes to the pool fail, so its guests pause or get I/O errors',
  remark:
    'extend the pool, or delete snapshots and disks that you no longer need; then resume paused guests, and check their file systems',
  stopsWrites: 'all',
};

export const NON_STORAGE_THIN_POOL_FULL: StateAdvice = {
  ...THIN_POOL_FULL,
  happened: 'Thin pool full (not configured as a storage)',
  headline: 'Thin pool <name> on <node> is full',
};

/**
 * Returns the advice for a thin pool whose metadata is full or nearly so.
 *
 * @param groupFree the free bytes of the pool's volume group
 */
export function metadataAdvice({ metadataUsed, metadataSize = 0 }: ThinPool, groupFree = 0): StateAdvice {
  const isAtMaximum = metadataSize >= MAX_METADATA_BYTES;
  // Growing by 1 GiB takes 2 GiB, because LVM keeps a spare copy of the same size.
  const change = groupFree >= 2 * GIB && metadataSize + GIB <= MAX_METADATA_BYTES ? GROW_METADATA : undefined;
  if (!isUsedUp(metadataUsed, metadataSize)) {
    const remark = "the metadata can't grow any further, so trim, delete snapshots, or move disks to another storage";
    return isAtMaximum ? { remark } : { change };
  }
  return {
    happened: 'Thin pool metadata full',
    headline: 'Thin pool <name> is read-only, as its metadata is full',
    why: "writes to its volumes fail although there may be room for data, and LVM can't delete any of them",
    remark: isAtMaximum
      ? "the metadata can't grow any further, so copy the disks to another storage before you repair or recreate the pool"
      : "extend the metadata, after adding a disk if the volume group has no room, and delete nothing; repair the pool only if it then still needs a check or won't activate",
    change,
    stopsWrites: 'all',
  };
}
