import { describe, expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { readInventory } from './read-inventory.ts';

describe('the inventory', () => {
  test.each([[null], [{}], [[]], ['busy'], [[{ type: 'qemu', vmid: 100, node: 'pve1' }]]])(
    'a response with no nodes (%j) is an error, not an empty cluster',
    async (data) => {
      await expect(readInventory(stubCall(() => data))).rejects.toMatchObject({ kind: 'malformed-answer' });
    },
  );
});
