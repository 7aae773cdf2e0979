import { expect, test } from 'vitest';
import { gapsWith } from '../../../test/support/summed.ts';
import { guestCounts, isActive, isManaged } from './guest-state.ts';
import { parseInventory } from './parse-inventory.ts';

test('a count of zero is unknown if guests may be hidden, and so is the running count of an offline node', () => {
  const inventory = parseInventory([
    { type: 'node', node: 'a', status: 'online' },
    { type: 'node', node: 'b', status: 'online' },
    { type: 'node', node: 'c', status: 'offline' },
    { type: 'qemu', vmid: 100, node: 'a', status: 'running' },
    { type: 'qemu', vmid: 101, node: 'a', status: 'paused' },
    { type: 'qemu', vmid: 102, node: 'c', status: 'running' },
  ]);
  const counts = (coverage: 'complete' | 'partial') =>
    Object.fromEntries([...guestCounts(inventory, gapsWith(coverage))].map(([node, c]) => [node, [c.guests, c.running]]));
  expect(counts('complete')).toEqual({ a: [2, 1], b: [0, 0], c: [1, undefined] });
  expect(counts('partial')).toEqual({ a: [2, 1], b: [undefined, undefined], c: [1, undefined] });
});

test('paused guests are active, stopped ones are not; ignored guests are not managed by HA', () => {
  const active = ['running', 'paused', 'prelaunch', 'suspended', 'stopped', 'unknown'].filter((status) =>
    isActive({ status, template: false }),
  );
  expect(active).toEqual(['running', 'paused', 'prelaunch', 'suspended']);
  expect(isActive({ status: 'running', template: true })).toBe(false);
  expect(['started', 'error', 'stopped', 'ignored', undefined].map(isManaged)).toEqual([true, true, true, false, false]);
});
