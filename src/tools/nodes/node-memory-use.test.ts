import { expect, test } from 'vitest';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { type MemoryFacts, memoryUse } from './node-memory-use.ts';

// The cast leaves out the fields that don't bear on memory.
const guest = (more: Partial<Guest>) => ({ node: 'a', type: 'qemu', status: 'running', template: false, ...more }) as Guest;
const facts: MemoryFacts = { node: 'a', used: 100, cache: 50, hasZfs: true, guests: [], seesAllGuests: true };

test('a VM counts with what it takes on the host, and only on its own node', () => {
  const guests = [guest({ mem: 10, memHost: 30 }), guest({ type: 'lxc', mem: 5 }), guest({ node: 'b', mem: 9 })];
  expect(memoryUse({ ...facts, guests })).toEqual({ guests: 35, cache: 50, rest: 15, restHolds: [] });
});

test('guests that count more than the node uses leave no rest to speak of', () => {
  expect(memoryUse({ ...facts, guests: [guest({ memHost: 70 })] })).toMatchObject({ guests: 70, rest: undefined });
});

test("what a node before 9.0 doesn't report is said to be in the rest", () => {
  const old = { ...facts, cache: undefined, guests: [guest({ mem: 10 })] };
  expect(memoryUse(old)).toMatchObject({ rest: 90, restHolds: ['cache', 'guest caches'] });
  expect(memoryUse({ ...old, hasZfs: false, seesAllGuests: false }).restHolds).toEqual(['guest caches', 'hidden guests']);
});
