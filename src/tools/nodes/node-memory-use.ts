/** Says what a node's used memory consists of. */

import { formatBytes } from '../../answer/units.ts';
import { sumOverActiveGuests } from '../../models/nodes/node-memory.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';

export interface MemoryFacts {
  readonly node: string;
  /** In bytes. */
  readonly used: number;
  /** The whole ZFS cache, in bytes. Undefined if the node doesn't report it. */
  readonly cache: number | undefined;
  readonly hasZfs: boolean;
  readonly guests: readonly Guest[];
  readonly seesAllGuests: boolean;
}

/** The parts of a node's used memory, in bytes. */
export interface MemoryUse {
  readonly guests: number;
  readonly cache: number | undefined;
  /** Undefined if the other parts add up to more than is used. */
  readonly rest: number | undefined;
  /** What else `rest` may hold, besides the host's own programs and kernel. */
  readonly restHolds: readonly ('cache' | 'guest caches' | 'hidden guests')[];
}

export function memoryUse({ node, used, cache, hasZfs, guests, seesAllGuests }: MemoryFacts): MemoryUse {
  const usedByGuests = sumOverActiveGuests(node, guests, ({ mem, memHost }) => memHost || mem);
  // Before 9.0 a VM reports what it uses inside, which is less than what it has taken from the host.
  const isUnderstated =
    sumOverActiveGuests(node, guests, ({ type, mem, memHost }) => (type === 'qemu' && !memHost ? mem : 0)) > 0;
  const rest = used - usedByGuests - (cache ?? 0);
  return {
    guests: usedByGuests,
    cache,
    rest: rest < 0 ? undefined : rest,
    restHolds: [
      ...(hasZfs && cache === undefined ? (['cache'] as const) : []),
      ...(isUnderstated ? (['guest caches'] as const) : []),
      ...(seesAllGuests ? [] : (['hidden guests'] as const)),
    ],
  };
}

const REST_WORDS = {
  cache: "the ZFS cache (ARC), whose size the node doesn't report",
  'guest caches': "what VMs hold but don't count as used",
  'hidden guests': "any guests that this token can't see",
} as const;

/** For example, `guests 40 GiB, ZFS cache 16 GiB, the rest 3 GiB`. */
export function describeMemoryUse({ guests, cache, rest, restHolds }: MemoryUse): string {
  const parts = [`guests ${formatBytes(guests)}`, ...(cache ? [`ZFS cache (ARC) ${formatBytes(cache)}`] : [])].join(', ');
  if (rest === undefined) return `${parts}: more than is used, as guests also count pages that are shared or swapped out`;
  const contents = restHolds.map((part) => REST_WORDS[part]).join(', and ');
  return `${parts}, the rest ${formatBytes(rest)}${contents === '' ? '' : `, including ${contents}`}`;
}
