import { expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { parseInventory } from '../../pve/inventory/parse-inventory.ts';
import { readNodePlacement } from './read-placement.ts';

test("a storage's server is found among a node's guests by the address that it reports", async () => {
  const inventory = parseInventory([
    { type: 'node', node: 'n1', status: 'online', maxmem: 1 },
    { type: 'lxc', vmid: 100, node: 'n1', status: 'running' },
  ]);
  const call = stubCall((path, _, query) => {
    if (path === '/access/permissions') return { [String(query['path'] ?? '/')]: { 'Datastore.Audit': 1, 'VM.Audit': 1 } };
    if (path === '/storage') return [{ storage: 'share', type: 'nfs', server: '192.0.2.50' }];
    if (path.endsWith('/config')) return { net0: 'name=eth0,ip=dhcp' };
    if (path.endsWith('/pending')) return [{ key: 'net0', value: 'name=eth0,ip=dhcp' }];
    return path.endsWith('/interfaces') ? [{ name: 'eth0', 'ip-addresses': [{ 'ip-address': '192.0.2.50' }] }] : [];
  });
  const { data } = await readNodePlacement(call, inventory, 'n1');
  expect(data.served).toMatchObject([{ storage: 'share', guest: { vmid: 100 }, isCertain: true }]);
});
