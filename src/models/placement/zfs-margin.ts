import type { StorageFacts } from './model.ts';

const MARGIN_FACTOR = 1.25;
const SMALL_BLOCK_MARGIN_FACTOR = 2;

/**
 * Returns the free bytes that a disk of this size safely needs. ZFS adds metadata to a volume, and padding on RAIDZ: 2% was
 * measured on a mirror, 11% on a RAIDZ1 of four disks, and 49% there with blocks of 8k.
 *
 * Limit: a wide RAIDZ2 or RAIDZ3 pool can need more.
 */
export function withZfsMargin(size: number, storage: StorageFacts | undefined): number {
  if (storage?.plugin !== 'zfspool' && storage?.plugin !== 'zfs') return size;
  const hasSmallBlocks = storage.options?.some((option) => /^blocksize=(?:[48]k|4096|8192)$/i.test(option));
  return size * (hasSmallBlocks ? SMALL_BLOCK_MARGIN_FACTOR : MARGIN_FACTOR);
}
