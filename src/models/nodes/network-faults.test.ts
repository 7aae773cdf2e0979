import { expect, test } from 'vitest';
import { parseInterfaces, parsePendingNetwork } from '../../pve/nodes/read-node-network.ts';
import { findAbsentNics, findInterface, networkFaults, unusedNics } from './network-faults.ts';

const up = { active: 1, autostart: 1 };
const nic = (iface: string, more = {}) => ({ iface, type: 'eth', active: 1, exists: 1, ...more });
const bridge = (ports: string) => ({ iface: 'vmbr0', type: 'bridge', bridge_ports: ports, ...up });

function faultsOf(...rows: readonly object[]) {
  return networkFaults({ interfaces: parseInterfaces(rows), pending: undefined }).map(({ iface, kind, lost, isCutOff }) => [
    iface.name,
    kind,
    lost.map(({ name, problem }) => `${name} ${problem}`),
    isCutOff,
  ]);
}

test.each([
  ['still has its stanza', [{ iface: 'enp4s0', type: 'eth' }]],
  ['has no stanza', []],
])('a renamed NIC that %s cuts its bridge off', (_, rows) => {
  expect(faultsOf(bridge('enp4s0'), nic('enp5s0', { active: 0 }), ...rows)).toEqual([
    ['vmbr0', 'ports', ['enp4s0 missing'], true],
  ]);
});

test('a lost member is reported at its bond, not at the bridge above it', () => {
  const bond = { iface: 'bond0', type: 'bond', slaves: 'lan0 lan1', ...up };
  expect(faultsOf(bridge('bond0'), bond, { iface: 'lan0', type: 'unknown' }, nic('lan1'))).toEqual([
    ['bond0', 'members', ['lan0 missing'], false],
  ]);
});

test('a NIC with an address is reported if it is gone', () => {
  expect(faultsOf({ iface: 'eno2', type: 'eth', autostart: 1, cidr: '10.0.5.1/24' })).toEqual([['eno2', 'missing', [], true]]);
});

test('a NIC that is configured under an alternative name is not down', () => {
  expect(faultsOf(bridge('enx0a'), nic('enx0a', { active: undefined, altnames: ['eno1'] }))).toEqual([]);
  expect(faultsOf(bridge('enx0a'), nic('eno1', { altnames: ['enx0a'] }))).toEqual([]);
});

test('a bond of Open vSwitch is judged by its members, because it is never active', () => {
  const ovs = [
    { iface: 'vmbr0', type: 'OVSBridge', ovs_ports: 'bond0 mgmt', ...up },
    { iface: 'mgmt', type: 'OVSIntPort', ...up },
    { iface: 'bond0', type: 'OVSBond', ovs_bonds: 'eno1 eno2', autostart: 1 },
  ];
  expect(faultsOf(...ovs, nic('eno1'), nic('eno2'))).toEqual([]);
  expect(faultsOf(...ovs, nic('eno1'))).toEqual([['bond0', 'members', ['eno2 missing'], false]]);
});

test.each([
  ['+\tbond-slaves lan0 lan1', []],
  ['+\tmtu 9000', ['bond0']],
])('with the unapplied change %j, an inactive bond member is a fault of %j', (diff, faulty) => {
  const bond = { iface: 'bond0', type: 'bond', slaves: 'lan0 lan1', ...up };
  const interfaces = parseInterfaces([bond, nic('lan0'), nic('lan1', { active: 0 })]);
  expect(networkFaults({ interfaces, pending: { added: 1, removed: 0, diff } }).map(({ iface }) => iface.name)).toEqual(faulty);
});

test.each([
  [true, []],
  [false, ['wlp7s0']],
])('with hidden bridges (%s), idle Wi-Fi beside no other way out is a fault of %j', (hidesBridges, faulty) => {
  const interfaces = parseInterfaces([nic('eno1'), { iface: 'wlp7s0', type: 'unknown', method: 'dhcp', autostart: 1 }]);
  expect(networkFaults({ interfaces, pending: undefined, hidesBridges }).map(({ iface }) => iface.name)).toEqual(faulty);
});

test.each([
  ['has a fixed address', nic('eno2', { active: 0, autostart: 1, cidr: '10.0.5.1/24' }), 'down'],
  ['was renamed', { iface: 'eno2', type: 'eth', method: 'dhcp', autostart: 1 }, 'missing'],
])('hidden bridges are no excuse for a NIC that %s', (_, row, kind) => {
  const faults = networkFaults({ interfaces: parseInterfaces([nic('eno1'), row]), pending: undefined, hidesBridges: true });
  expect(faults.map((fault) => [fault.iface.name, fault.kind])).toEqual([['eno2', kind]]);
});

const withChanges = (rows: readonly object[], lines: readonly string[]) => ({
  interfaces: parseInterfaces(rows),
  pending: parsePendingNetwork(lines.join('\n')),
});
const NEW_PORT = [' iface vmbr0 inet manual', '-bridge-ports eno9', '+bridge-ports nic0'];

test.each([
  ['a new port', bridge('nic0'), NEW_PORT, ['nic0']],
  ['a new port of a bridge that is switched off', { ...bridge('nic0'), active: 0, autostart: 0 }, NEW_PORT, []],
  ['a port that was gone before', bridge('eno9'), ['+#uplink'], []],
  [
    'a NIC with an address that was gone before',
    { iface: 'eno9', type: 'eth', autostart: 1, cidr: '10.5.0.1/24' },
    ['+#uplink'],
    [],
  ],
])('an absent NIC counts against the pending changes only if they bring it into use: %s', (_, row, lines, names) => {
  expect(findAbsentNics(withChanges([row], lines))).toEqual(names);
});

test('a NIC that only the pending changes use is still unused', () => {
  expect(unusedNics(withChanges([bridge('nic0'), nic('nic0', { active: 0 })], NEW_PORT))).toEqual(['nic0']);
});

test("a VLAN's NIC that was gone before doesn't count against the pending changes", () => {
  const vlan = { iface: 'vlan20', type: 'vlan', 'vlan-raw-device': 'eno9', autostart: 1 };
  expect(findAbsentNics(withChanges([vlan], [' iface vlan20 inet manual', '+mtu 9000', ' vlan-raw-device eno9']))).toEqual([]);
});

test("the node's own port on a bridge of Open vSwitch is no way out", () => {
  const ovsBridge = { iface: 'vmbr0', type: 'OVSBridge', ovs_ports: 'eno9 mgmt', ...up };
  expect(faultsOf(ovsBridge, { iface: 'mgmt', type: 'OVSIntPort', ...up })).toEqual([['vmbr0', 'ports', ['eno9 missing'], true]]);
});

test("an interface's own name goes before another's alternative name", () => {
  const interfaces = parseInterfaces([nic('eno1', { altnames: ['eno2'] }), nic('eno2')]);
  expect(findInterface('eno2', interfaces)?.name).toBe('eno2');
});
