import { expect, test } from 'vitest';
import { HomeLab } from '../../../test/support/home-lab.ts';
import { parseInterfaces } from '../../pve/nodes/read-node-network.ts';
import { hasAddress, runningAddresses, strayGateways } from './node-addresses.ts';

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

const BRIDGE = { iface: 'vmbr1', cidr: '10.9.0.5/24', cidr6: 'fd00::5/64', gateway: '10.0.0.1' };

test.each([
  [['inet', 'inet6'], false, false, 1],
  [['inet', 'inet', 'inet6'], undefined, false, 0],
  [['inet', 'inet6', 'inet6'], false, undefined, 1],
  [['inet', null], undefined, false, 0],
])('stanzas of %j: another IPv4 address is there: %s; IPv6: %s; stray gateways: %i', (families, ...expected) => {
  const network = { interfaces: parseInterfaces([{ ...BRIDGE, families }]) };
  expect([hasAddress(network, '10.0.0.5'), hasAddress(network, 'fd01::5'), strayGateways(network).length]).toEqual(expected);
});

test('several stanzas without any address hide none', () => {
  expect(hasAddress({ interfaces: parseInterfaces([{ iface: 'eno1', families: ['inet', 'inet'] }]) }, '10.0.0.5')).toBe(false);
});

test.each([{}, { node: 'pve1' }])('list_node_network %j names the interface that may have further addresses', async (args) => {
  const lab = Object.assign(new HomeLab(), { nodes: ['pve1', 'pve2'], interfaces: [{ ...BRIDGE, families: ['inet', 'inet'] }] });
  const { structured } = await lab.ask('list_node_network', args, { form: 'structured' });
  expect(structured.notes.join().match(/vmbr\d/g)).toEqual(['vmbr1']);
});
