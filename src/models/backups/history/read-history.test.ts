import { expect, test } from 'vitest';
import { stubCall } from '../../../../test/support/stub-call.ts';
import { parseInventory } from '../../../pve/inventory/parse-inventory.ts';
import { readBackupHistory } from './read-history.ts';

test("an empty list of tasks isn't complete on a node where the token has no access", async () => {
  // The list of permissions omits a path with the role NoAccess, and the inventory has no figures for such a node.
  const inventory = parseInventory([
    { type: 'node', node: 'n1', status: 'online', maxmem: 1 },
    { type: 'node', node: 'n2', status: 'online' },
    { type: 'qemu', vmid: 100, node: 'n1', status: 'stopped' },
    { type: 'qemu', vmid: 101, node: 'n2', status: 'stopped' },
  ]);
  const audit = { 'Sys.Audit': 1 };
  const call = stubCall((path, _, query) => {
    if (path !== '/access/permissions') return [];
    return query.path === '/nodes/n2' ? {} : { '/': audit, '/nodes': audit, [query.path ?? '/']: audit };
  });
  const { data } = await readBackupHistory(call, inventory, { guests: inventory.guests });
  expect(Object.fromEntries(data.listedSince)).toEqual({ n1: 0, n2: Number.POSITIVE_INFINITY });
});
