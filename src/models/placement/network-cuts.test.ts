import { expect, test } from 'vitest';
import { type NodeNetwork, parseInterfaces } from '../../pve/nodes/read-node-network.ts';
import { findNodeCut } from './network-cuts.ts';

const NIC = { iface: 'eno1', type: 'eth', active: 1, exists: 1 };
const BRIDGE = { iface: 'vmbr0', type: 'bridge', active: 1, autostart: 1, bridge_ports: 'eno1' };
const ADDRESS = { cidr: '192.0.2.1/24', gateway: '192.0.2.254' };

function edited(bridge: Record<string, unknown>, ...changedLines: string[]): NodeNetwork {
  const diff = ['@@ -1,4 +1,4 @@', ' auto vmbr0', ' iface vmbr0 inet static', ...changedLines].join('\n');
  return { interfaces: parseInterfaces([NIC, { ...BRIDGE, ...bridge }]), pending: { diff } };
}

const withoutPort = edited({ ...ADDRESS, bridge_ports: '' }, '-\tbridge-ports eno1', '+\tbridge-ports none');
const withoutAddress = edited({}, '-\taddress 192.0.2.1/24');

test.each([
  ["remove its bridge's only port", withoutPort, { kind: 'no port', name: 'vmbr0' }],
  ['remove its only address', withoutAddress, { kind: 'address', name: '192.0.2.1' }],
  ['remove an address, while bridges are hidden', { ...withoutAddress, hidesBridges: true }, undefined],
  ['only set an MTU', edited(ADDRESS, '+\tmtu 9000'), undefined],
])("a node's pending changes %s", (_name, network, cut) => {
  expect(findNodeCut('n1', network)).toEqual(cut);
});
