import { expect, test } from 'vitest';
import { parseInterfaces, parsePendingNetwork } from '../../pve/nodes/read-node-network.ts';
import { awaitsChanges, findRemovedSettings, mayBeEdited, runningInterfaces } from './running-network.ts';

const networkOf = (rows, lines) => ({ interfaces: parseInterfaces(rows), pending: parsePendingNetwork(lines.join('\n')) });

test.each([
  [['-bridge-ports none', '+bridge-ports nic0'], []],
  [['-bridge-ports eno1 # was eth0', '+bridge-ports nic0'], ['eno1']],
  [['-ovs_ports eno1', '+ovs_ports nic0'], ['eno1']],
  [['-ovs_bonds eno1', '+ovs_bonds nic0'], ['eno1']],
  [[' iface other inet manual', '@@ -30,7 +30,7 @@', '-bridge-ports eno1', '+bridge-ports nic0'], ['eno1']],
])('before the changes %j, the ports were %j', (lines, ports) => {
  expect(runningInterfaces(networkOf([{ iface: 'vmbr0', bridge_ports: 'nic0' }], lines))).toMatchObject([{ ports }]);
});

const WIDENING = ['-bridge-vids 10', '+bridge-vids 2-4094'];

test.each([
  ['one that is named', [' iface vmbr1 inet manual', ...WIDENING], ['2-4094', '10'], false],
  ['one that is not named', WIDENING, ['2-4094', '2-4094'], true],
  ['both', ['@@ -9 +9 @@', ...WIDENING, '@@ -19 +19 @@', ...WIDENING], ['10', '10'], true],
  [
    'both, but not alike',
    ['@@ -9 +9 @@', ...WIDENING, '@@ -19 +19 @@', '-bridge-vids 20', WIDENING[1]],
    ['2-4094', '2-4094'],
    true,
  ],
])('of two bridges with the same VLANs, the diff edits %s', (_, lines, vids, mayFirstBeEdited) => {
  const bridges = ['vmbr0', 'vmbr1'].map((iface) => ({ iface, bridge_vids: '2-4094' }));
  const network = networkOf(bridges, lines);
  expect(runningInterfaces(network).map((iface) => iface.vids)).toEqual(vids);
  expect(mayBeEdited('vmbr0', network)).toBe(mayFirstBeEdited);
});

test('a removed stanza comes back with its type, unless it is a NIC', () => {
  const lines = ['-iface eno9 inet manual', '-auto mgmt', '-iface mgmt inet static', '-ovs_type OVSIntPort'];
  expect(runningInterfaces(networkOf([], lines))).toMatchObject([{ name: 'mgmt', type: 'OVSIntPort', active: true }]);
});

test('an interface that only now gets its autostart awaits the changes', () => {
  expect(awaitsChanges('vmbr1', networkOf([], ['+auto vmbr1', ' iface vmbr1 inet manual']))).toBe(true);
});

test('a removed bridge without autostart comes back as inactive', () => {
  const lines = ['-iface vmbr1 inet manual', '-bridge-ports eno9'];
  expect(runningInterfaces(networkOf([], lines))).toMatchObject([{ name: 'vmbr1', active: false }]);
});

test("a bridge that the token can't see isn't taken for a removed one", () => {
  expect(runningInterfaces(networkOf([], [' iface vmbr1 inet manual', ' bridge-ports eno2', '+mtu 9000']))).toEqual([]);
});

const moveFrom = (device: string, keyword = 'vlan-raw-device') => [`-${keyword} ${device}`, `+${keyword} eno2`];

test.each([
  ['one, with underscores', [' iface vlan20 inet manual', ...moveFrom('eno1', 'vlan_raw_device')], 'eno3', ['eno1', 'eno3']],
  ['one that is not named', moveFrom('eno1'), 'eno3', ['eno1', 'eno3']],
  ['both to one NIC', [...moveFrom('eno1'), ' iface vlan30 inet manual', ...moveFrom('eno3')], 'eno2', ['eno1', 'eno3']],
])('of two VLAN interfaces, the diff moves %s', (_, lines, secondDevice, devices) => {
  const vlans = [
    { iface: 'vlan20', 'vlan-raw-device': 'eno2' },
    { iface: 'vlan30', 'vlan-raw-device': secondDevice },
  ];
  expect(runningInterfaces(networkOf(vlans, lines)).map(({ vlanDevice }) => vlanDevice)).toEqual(devices);
});

test.each([
  ['removed', [], false],
  ['given to another interface', [' iface vmbr1 inet static', '+address 10.0.0.5/24'], true],
])('whether an address that is %s has moved', (_, furtherLines, hasMoved) => {
  const network = networkOf([], [' iface vmbr0 inet static', '-address 10.0.0.5/24', ...furtherLines]);
  expect(findRemovedSettings(network).movesAddress).toBe(hasMoved);
});

test.each([
  ['dhcp', []],
  ['manual', [{ iface: 'vmbr0', address: '10.0.0.5' }]],
])('a static interface that becomes %s loses the addresses %j', (method, addresses) => {
  const lines = ['-iface vmbr0 inet static', '-address 10.0.0.5/24', `+iface vmbr0 inet ${method}`];
  expect(findRemovedSettings(networkOf([], lines)).addresses).toEqual(addresses);
});
