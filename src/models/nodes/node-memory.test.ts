import { describe, expect, it } from 'vitest';
import { nodeMemory } from './node-memory.ts';

const GIB = 2 ** 30;
const node = { node: 'pve1', mem: 125 * GIB, maxMem: 128 * GIB };

describe('nodeMemory', () => {
  it('counts the ZFS cache as free, except for the part that ZFS keeps', () => {
    expect(nodeMemory(node, new Map([['pve1', 116 * GIB]]))).toEqual({
      total: 128 * GIB,
      used: 13 * GIB,
      free: 115 * GIB,
      cache: 112 * GIB,
    });
  });

  it('tells a node without a cache from one whose cache is unknown', () => {
    expect(nodeMemory(node, new Map([['pve1', 0]]))).toMatchObject({ free: 3 * GIB, cache: 0 });
    expect(nodeMemory(node, new Map())).toMatchObject({ free: 3 * GIB, cache: undefined });
  });

  it('never frees more than is in use', () => {
    expect(nodeMemory({ ...node, mem: 10 * GIB }, new Map([['pve1', 60 * GIB]]))).toMatchObject({ used: 4 * GIB });
  });

  it('knows nothing of a node without figures', () => {
    expect(nodeMemory({ ...node, mem: undefined }, new Map())).toBeUndefined();
  });
});
