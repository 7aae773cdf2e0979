/** How much memory a node really has left. The API counts the ZFS cache (ARC) as used, though ZFS gives it back on demand. */

import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Guest, Inventory, Node } from '../../pve/inventory/inventory.ts';
import type { ZfsCaches } from '../../pve/nodes/read-zfs-caches.ts';

/** In bytes. */
export interface NodeMemory {
  readonly total: number;
  /** What the node reports as used, less `cache`. */
  readonly used: number;
  readonly free: number;
  /** The ZFS cache that would be given back. If undefined, its size is unknown and `used` includes it. */
  readonly cache: number | undefined;
}

/** By default, ZFS never shrinks its cache below this share of the memory. */
const MIN_CACHE_SHARE = 1 / 32;

/** Returns undefined if the node reports no memory figures. */
export function nodeMemory(
  { node, mem, maxMem }: Pick<Node, 'node' | 'mem' | 'maxMem'>,
  caches: ZfsCaches | undefined,
): NodeMemory | undefined {
  if (mem === undefined || maxMem === undefined || maxMem <= 0) return undefined;
  const size = caches?.get(node);
  // The two figures are sampled at different times, so the cache can exceed what is in use now.
  const cache = size === undefined ? undefined : Math.max(0, Math.min(size, mem) - maxMem * MIN_CACHE_SHARE);
  const used = mem - (cache ?? 0);
  return { total: maxMem, used, free: Math.max(0, maxMem - used), cache };
}

/** If guests leave this share of a node's memory unexplained, a ZFS cache of unknown size is the likely reason. */
const LIKELY_CACHE_SHARE = 0.25;

/** If the node has ZFS: whether its memory only looks short, because the size of the cache is unknown. */
export function isLikelyCache(node: string, { used, total, cache }: NodeMemory, guests: readonly Guest[]): boolean {
  return cache === undefined && guests.length > 0 && (used - memoryClaimedOn(node, guests)) / total >= LIKELY_CACHE_SHARE;
}

export function hasZfs(node: string, storages: Inventory['storages']): boolean {
  return storages.some((row) => row.node === node && row.plugin === 'zfspool');
}

/**
 * The nodes whose ZFS cache is worth a request: those with a ZFS storage, those whose storages the token can't see, and those
 * with memory that their guests don't explain. A pool can lie under a directory storage.
 */
export function nodesWithZfs({ nodes, storages, guests }: Inventory): readonly string[] {
  const mayHaveZfs = (host: Node): boolean => {
    const { node } = host;
    if (hasZfs(node, storages) || storages.every((row) => row.node !== node)) return true;
    const memory = nodeMemory(host, undefined);
    return memory !== undefined && isLikelyCache(node, memory, guests);
  };
  return nodes.filter((host) => host.status === 'online' && host.hasMetrics && mayHaveZfs(host)).map(({ node }) => node);
}

/**
 * The bytes of memory that a node's running guests need. A VM takes all its memory sooner or later. A container's is only a
 * limit, so its use counts.
 */
export function memoryClaimedOn(node: string, guests: readonly Guest[]): number {
  return sumOverActiveGuests(node, guests, (guest) => (guest.type === 'qemu' ? guest.maxMem : guest.mem));
}

/** Adds up a figure of the guests that run on a node. */
export function sumOverActiveGuests(
  node: string,
  guests: readonly Guest[],
  bytesOf: (guest: Guest) => number | undefined,
): number {
  return guests.reduce((sum, guest) => {
    const runsOnNode = guest.node === node && isActive(guest);
    return runsOnNode ? sum + (bytesOf(guest) ?? 0) : sum;
  }, 0);
}
