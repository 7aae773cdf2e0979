/**
 * Compares a logged archive with what its storage holds now. If last night's log says that 21 GiB were written to `nas`, and `nas`
 * uses 2 MiB, its disk has been emptied or swapped.
 */

import type { Inventory } from '../../../pve/inventory/inventory.ts';
import type { Absence } from '../copy.ts';
import type { GuestResult } from './history.ts';

const COMPRESSED_ARCHIVE = /\.(?:zst|gz|lzo)$/;
/** How many times a file system that compresses, as ZFS does, may shrink an archive. */
const MAX_SHRINKAGE = { compressed: 2, plain: 20 };

/** Returns both figures if the storage can't be holding the run's archive. */
export function findTooLarge({ log, storage, task }: GuestResult, { storages }: Inventory): Absence | undefined {
  const written = log?.archiveSize;
  if (written === undefined) return undefined;
  const used = storages.find((row) => row.storage === storage && row.node === task.node)?.used;
  // Some mounts, such as those of cloud storage, always report a use of 0.
  if (used === undefined || used === 0) return undefined;
  const maxShrinkage = COMPRESSED_ARCHIVE.test(log?.archive ?? '') ? MAX_SHRINKAGE.compressed : MAX_SHRINKAGE.plain;
  return used * maxShrinkage < written ? { sign: 'too-large', used, written } : undefined;
}
