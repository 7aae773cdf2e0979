import { describe, expect, test } from 'vitest';
import { parseGuestConfig } from '../../pve/guests/read-guest-config.ts';
import type { LiveInterfaces } from '../../pve/guests/read-guest-network.ts';
import { hasUnknownAddresses } from '../../pve/guests/read-guest-network.ts';
import type { AddressSources } from '../../pve/sdn/read-address-sources.ts';
import {
  type AddressEntry,
  describeDuplicates,
  describeEntries,
  duplicatesOf,
  entriesOfConfig,
  entriesOfLive,
  entriesOfSources,
  matchEntries,
  parseAddressQuery,
} from './address-book.ts';

const machine = parseGuestConfig(
  {
    net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr0,tag=20',
    net1: 'virtio=BC:24:11:00:00:02,bridge=office',
    net2: 'virtio=BC:24:11:00:00:03,bridge=vmbr1,trunks=10;20-30',
    ipconfig0: 'ip=192.0.2.10/24,gw=192.0.2.1,ip6=2001:db8::10/64',
    ipconfig1: 'ip=dhcp',
  },
  'qemu',
);
const container = parseGuestConfig({ net0: 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:01:01,ip=10.20.0.53/24,type=veth' }, 'lxc');

describe('parsing a search', () => {
  test.each([
    ['192.0.2.10', 'ip'],
    ['192.0.2.0/24', 'ip'],
    ['192.0.2.1-192.0.2.9', 'ip'],
    ['10.20.0', 'ip'],
    ['10.20.', 'ip'],
    ['2001:DB8::10', 'ip'],
    ['BC:24:11:00:00:01', 'mac'],
    ['bc-24-11', 'mac'],
    ['vlan 20', 'vlan'],
    ['VLAN20', 'vlan'],
    ['tag=20', 'vlan'],
  ])('%s is searched as %s', (text, kind) => {
    expect(parseAddressQuery(text)?.kind).toBe(kind);
  });
  test.each(['web-01', '100', '9.2', '300.1.1', 'vlan 5000', 'bc:24', 'local-lvm:vm-100-disk-0', '192.0.2.0/33', ''])(
    '%s is not an address',
    (text) => {
      expect(parseAddressQuery(text)).toBeUndefined();
    },
  );
});

function found(entries: readonly AddressEntry[], query: string): readonly string[] {
  const parsed = parseAddressQuery(query);
  return parsed === undefined ? [] : describeEntries(matchEntries(entries, parsed));
}

describe('configurations', () => {
  const entries = entriesOfConfig({ vmid: 100, node: 'pve1' }, machine, {
    vnets: [{ vnet: 'office', zone: 'campus', vlan: 40 }],
  });
  test.each([
    ['192.0.2.10', ['192.0.2.10/24: cloud-init net0']],
    ['192.0.2.1', []],
    ['192.0.2.0/24', ['192.0.2.10/24: cloud-init net0']],
    ['2001:0db8:0:0::10', ['2001:db8::10/64: cloud-init net0']],
    ['bc:24:11:00:00:02', ['BC:24:11:00:00:02: config net1 on office']],
    ['vlan 20', ['VLAN 20: config net0 on vmbr0', 'VLAN 10;20-30: config net2 on vmbr1, trunk']],
    ['vlan 30', ['VLAN 10;20-30: config net2 on vmbr1, trunk']],
    ['vlan 31', []],
    ['vlan 40', ['VLAN 40: config net1 on VNet office']],
    ['vlan 2', []],
  ])('%s', (query, words) => {
    expect(found(entries, query)).toEqual(words);
  });
  test("a container's address comes from its network interface", () => {
    expect(found(entriesOfConfig({ vmid: 203, node: 'pve1' }, container), '10.20.0.53')).toEqual(['10.20.0.53/24: config net0']);
  });
  test('a guest with DHCP has addresses that its configuration does not show', () => {
    expect(hasUnknownAddresses(machine)).toBe(true);
    expect(hasUnknownAddresses(container)).toBe(false);
    expect(hasUnknownAddresses(parseGuestConfig({}, 'qemu'))).toBe(false);
  });
});

const agent: LiveInterfaces = {
  source: 'agent',
  interfaces: [
    { name: 'lo', mac: '00:00:00:00:00:00', addresses: [{ ip: '127.0.0.1', prefix: 8 }] },
    {
      name: 'ens18',
      mac: 'BC:24:11:00:00:01',
      addresses: [
        { ip: '192.0.2.10', prefix: 24 },
        { ip: 'fe80::1%2', prefix: 64 },
        { ip: 'no address', prefix: undefined },
      ],
    },
    { name: 'docker0', mac: '02:42:00:00:00:01', addresses: [{ ip: '172.17.0.1', prefix: 16 }] },
  ],
};

describe('addresses reported by a guest', () => {
  test('interfaces are matched with the configuration, without loopback, link-local and junk', () => {
    const entries = entriesOfLive(100, machine, agent);
    expect(entries.filter((e) => e.what === 'ip').map((e) => [e.value, e.at, e.unique])).toEqual([
      ['192.0.2.10/24', 'ens18 (net0)', true],
      ['172.17.0.1/16', 'docker0', false],
    ]);
  });
  test('the same address from two sources is listed once, with both sources', () => {
    const all = [...entriesOfConfig({ vmid: 100, node: 'pve1' }, machine), ...entriesOfLive(100, machine, agent)];
    expect(found(all, '192.0.2.10')).toEqual(['192.0.2.10/24: cloud-init net0, agent ens18 (net0)']);
  });
  test('without a configuration, interfaces are classified by name', () => {
    const unique = entriesOfLive(100, undefined, agent).filter((e) => e.what === 'ip' && e.unique);
    expect(unique.map((e) => e.value)).toEqual(['192.0.2.10/24']);
  });
});

const sources: AddressSources = {
  ipam: [
    { ip: '10.30.0.1', mac: undefined, vmid: undefined, hostName: undefined, vnet: 'lab', gateway: true },
    { ip: '10.30.0.100', mac: 'BC:24:11:30:00:10', vmid: 100, hostName: 'web', vnet: 'lab', gateway: false },
  ],
  nodes: [
    { node: 'n1', address: '10.0.0.11', at: undefined, source: 'cluster membership' },
    { node: 'n1', address: '10.0.0.11/24', at: 'vmbr0', source: 'node network' },
  ],
  nodeVlans: [{ node: 'n1', at: 'eno1.50', vlan: 50 }],
  vnets: [{ vnet: 'office', zone: 'campus', vlan: 20 }],
  foreignIpams: [],
};

test('finds addresses of nodes, VNets and the IPAM', () => {
  const entries = entriesOfSources(sources);
  expect(found(entries, '10.0.0.11')).toMatchInlineSnapshot(`
    [
      "10.0.0.11/24: cluster membership, node network vmbr0",
    ]
  `);
  expect(found(entries, '10.30.0.100')).toEqual(['10.30.0.100: SDN IPAM lab']);
  expect(found(entries, '10.30.0.1')).toEqual(['10.30.0.1: SDN IPAM lab, gateway']);
  expect(found(entries, 'vlan 50')).toEqual(['VLAN 50: node network eno1.50']);
  expect(found(entries, 'vlan 20')).toEqual(['VLAN 20: SDN zone campus']);
});

describe('duplicates', () => {
  const copy = entriesOfConfig({ vmid: 101, node: 'pve1' }, machine);
  test('each address that two guests share is reported once', () => {
    const duplicates = duplicatesOf([...entriesOfConfig({ vmid: 100, node: 'pve1' }, machine), ...copy]);
    expect(duplicates.map((d) => d.value)).toEqual([
      '192.0.2.10',
      '2001:db8::10',
      'BC:24:11:00:00:01',
      'BC:24:11:00:00:02',
      'BC:24:11:00:00:03',
    ]);
    expect(describeDuplicates(duplicates.slice(0, 1))).toMatchInlineSnapshot(`
      [
        "Duplicate addresses: 192.0.2.10 used by guest 100 (cloud-init net0) and guest 101 (cloud-init net0). A virtual IP that moves between guests looks the same.",
      ]
    `);
  });
  test('treats different notations of an address as equal', () => {
    const entry = (vmid: number, value: string): AddressEntry => ({
      holder: { kind: 'guest', vmid },
      what: 'ip',
      value,
      at: undefined,
      origin: 'agent',
      unique: true,
    });
    expect(duplicatesOf([entry(1, '2001:db8::1/64'), entry(2, '2001:DB8:0::1')])).toHaveLength(1);
    expect(duplicatesOf([entry(1, '2001:DB8::1/64'), entry(2, '2001:db8::1')])).toMatchObject([{ value: '2001:db8::1' }]);
    expect(duplicatesOf([entry(1, '10.0.0.1'), entry(2, '10.0.0.11')])).toEqual([]);
  });
  test('detects an address used by both a guest and a node', () => {
    const guest = parseGuestConfig({ net0: 'virtio=BC:24:11:00:00:09,bridge=b', ipconfig0: 'ip=10.0.0.11/24' }, 'qemu');
    const [one] = duplicatesOf([...entriesOfSources(sources), ...entriesOfConfig({ vmid: 7, node: 'pve1' }, guest)]);
    expect(one?.holders.map((h) => h.holder)).toEqual([
      { kind: 'node', node: 'n1' },
      { kind: 'guest', vmid: 7 },
    ]);
  });
  test('not duplicates: one guest in two sources, internal networks, VLANs, gateways', () => {
    expect(
      duplicatesOf([...entriesOfConfig({ vmid: 100, node: 'pve1' }, machine), ...entriesOfLive(100, machine, agent)]),
    ).toEqual([]);
    const inner = [...entriesOfLive(100, machine, agent), ...entriesOfLive(101, undefined, agent)].filter((e) =>
      e.value.startsWith('172.'),
    );
    expect(inner).toHaveLength(2);
    expect(duplicatesOf(inner)).toEqual([]);
    const vlans = [...entriesOfConfig({ vmid: 100, node: 'pve1' }, machine), ...copy].filter((e) => e.what === 'vlan');
    expect(duplicatesOf(vlans)).toEqual([]);
    expect(describeDuplicates([])).toEqual([]);
  });
});

test("truncates a guest's long address list and counts the remainder", () => {
  const entries = Array.from(
    { length: 9 },
    (_, i): AddressEntry => ({
      holder: { kind: 'guest', vmid: 100 },
      what: 'ip',
      value: `10.0.0.${i}`,
      at: undefined,
      origin: 'agent',
      unique: true,
    }),
  );
  expect(describeEntries(entries).at(-1)).toBe('3 more addresses');
});
