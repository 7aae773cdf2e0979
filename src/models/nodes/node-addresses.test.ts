import { expect, test } from 'vitest';
import { parseInterfaces } from '../../pve/nodes/read-node-network.ts';
import { runningAddresses } from './node-addresses.ts';

test.each([
  [{ type: 'bridge', bridge_ports: 'eno1' }, 1500],
  [{ type: 'bond', slaves: 'eno1' }, 1500],
  [{ type: 'bridge', bridge_ports: 'eno1', mtu: 8000 }, 8000],
  [{ type: 'vlan', 'vlan-raw-device': 'eno1' }, 9000],
])('on a NIC with MTU 9000, %j has %i', (settings, mtu) => {
  const interfaces = parseInterfaces([
    { iface: 'eno1', type: 'eth', mtu: 9000 },
    { iface: 'upper', active: 1, cidr: '10.0.0.1/24', ...settings },
  ]);
  const networks = new Map([['n1', { interfaces, pending: undefined }]]);
  expect(runningAddresses(networks, [{ node: 'n1', ip: '10.0.0.1' }])).toMatchObject([{ mtu }]);
});
