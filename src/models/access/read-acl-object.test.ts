import { expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { parseInventory } from '../../pve/inventory/parse-inventory.ts';
import { readPoolMembership } from './read-acl-object.ts';

const NETWORKS = new Map([
  ['untagged', 'vnet/lab/net1'],
  ['vlan20', 'vnet/lab/net1/20'],
  ['any', 'vnet/lab/net1/*'],
]);

test.each([
  ['/sdn/zones/lab/net1', ['any', 'untagged']],
  ['/sdn/zones/lab/net1/20', ['any', 'vlan20']],
  ['/sdn/zones/lab/net1/200', ['any']],
  ['/sdn/zones/lab/net10', []],
  ['/sdn/zones/other/net1', []],
  ['/sdn/zones/lab', []],
  ['/storage/net1', []],
])('%s inherits permissions from the pools %j', async (aclPath, expected) => {
  const call = stubCall((path, _params, { poolid }) => {
    if (path === '/access/permissions') return { '/': { 'Pool.Audit': 1 } };
    if (poolid === undefined) return [...NETWORKS.keys()].map((name) => ({ poolid: name }));
    return [{ poolid, members: [{ type: 'network', 'network-type': 'vnet', network: NETWORKS.get(String(poolid)) }] }];
  });
  const found = await readPoolMembership(call, aclPath, parseInventory([]));
  expect(found.unread).toEqual([]);
  expect(found.poolsOf.get(aclPath) ?? []).toEqual(expected);
});
