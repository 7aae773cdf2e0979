import type { FactData } from '../../../src/health/all-facts.ts';
import { detail, details, guest, iface, node } from '../../support/health-facts.ts';
import type { Cases } from './case.ts';

const network = (
  interfaces: ReturnType<typeof iface>[],
  pending?: FactData['networks'] extends ReadonlyMap<string, infer N> ? (N extends { pending: infer P } ? P : never) : never,
) => ({
  networks: new Map([['n1', { interfaces, pending }]]),
});
const sdnObject = (id: string, pending: 'applied' | 'new' | 'changed' | 'deleted') => ({
  id,
  type: undefined,
  pending,
  changes: [],
  settings: new Map<string, string>(),
  appliedSettings: new Map<string, string>(),
});
const zone = (status: string, where = 'n1') => ({ id: `sdn/${where}/lab`, node: where, type: 'zone', status });
const absent = (name: string) => iface(name, 'eth', { active: false, exists: undefined });
const guestOn = (bridge: string) => ({
  details: details(detail(guest(100), { net0: `virtio=BC:24:11:00:00:01,bridge=${bridge}` })),
});
/** Nodes that answer at 10.0.0.1, 10.0.0.2 and so on, each with one more interface. */
const pair = (...second: ReturnType<typeof iface>[]): Pick<FactData, 'everyNode' | 'membership' | 'networks'> => ({
  everyNode: true,
  membership: {
    clustered: true,
    name: 'c',
    quorate: true,
    members: second.map((_, i) => ({ node: `n${i + 1}`, online: true, local: i === 0, ip: `10.0.0.${i + 1}`, nodeId: i + 1 })),
  },
  networks: new Map(
    second.map((own, i) => [
      `n${i + 1}`,
      { interfaces: [iface('eno1', 'eth', { addresses: [`10.0.0.${i + 1}/24`] }), own], pending: undefined },
    ]),
  ),
});
const storageNic = (cidr: string, mtu?: number) => iface('eno2', 'eth', { addresses: [cidr], mtu });
const nat = (mtu?: number) => iface('vmbr9', 'bridge', { addresses: ['10.10.10.1/24'], mtu });

const twoBridges = (second: string, part: Parameters<typeof iface>[2] = {}) =>
  network([
    iface('eno1', 'eth'),
    iface('eno2', 'eth'),
    iface('vmbr0', 'bridge', { ports: ['eno1'], addresses: ['10.0.0.1/24'] }),
    iface('vmbr1', 'bridge', { ports: ['eno2'], addresses: [second], ...part }),
  ]);

export const cases: Cases = {
  'PVE-W01': {
    repaired: network([iface('vmbr0', 'bridge')]),
    fires: network([], { added: 2, removed: 1, diff: '' }),
    on: ['n1'],
    near: [network([])],
  },
  'PVE-W02': {
    fires: { sdn: { zones: [sdnObject('z', 'new')], vnets: [sdnObject('v', 'deleted')] } },
    on: ['VNet v', 'zone z'],
    near: [{ sdn: { zones: [sdnObject('z', 'applied')], vnets: [] } }],
  },
  'PVE-W03': {
    fires: { zones: [zone('error')], nodes: [node('n1')] },
    on: ['zone lab on n1'],
    second: { zones: [zone('error'), zone('error', 'n2')], nodes: [node('n1'), node('n2')] },
    near: [
      {
        zones: [zone('available'), zone('error', 'n2')],
        nodes: [node('n1'), node('n2', { status: 'offline' })],
      },
    ],
  },
  'PVE-W04': {
    fires: network([iface('vmbr0', 'bridge', { active: false })]),
    on: ['n1'],
    second: network(['vmbr0', 'vmbr1'].map((name) => iface(name, 'bridge', { active: false }))),
    near: [
      network([
        iface('vmbr0', 'bridge'),
        iface('vmbr1', 'OVSBridge', { active: false, autostart: false }),
        iface('eno1', 'eth', { active: false }),
      ]),
      network([iface('vmbr1', 'bridge', { active: false })], { added: 1, removed: 0, diff: '+auto vmbr1' }),
    ],
  },
  'PVE-W05': {
    fires: {
      ...network([
        iface('bond0', 'bond', { ports: ['a', 'b'] }),
        iface('bond1', 'bond', { ports: ['c', 'd'] }),
        iface('vmbr0', 'bridge', { ports: ['bond1'] }),
        iface('a', 'eth'),
        iface('b', 'eth', { active: false }),
        iface('c', 'eth'),
        absent('d'),
      ]),
      ...guestOn('vmbr0'),
    },
    // Nothing uses bond0.
    on: ['n1 bond0:warning', 'n1 bond1'],
    second: {
      ...network([
        iface('bond0', 'bond', { ports: ['a', 'b'] }),
        iface('bond1', 'bond', { ports: ['c', 'd'] }),
        iface('vmbr0', 'bridge', { ports: ['bond1'] }),
        iface('a', 'eth'),
        iface('b', 'eth', { active: false }),
        absent('c'),
        absent('d'),
      ]),
      ...guestOn('vmbr0'),
    },
    near: [
      network([iface('bond0', 'bond', { ports: ['a', 'b'] }), iface('a', 'eth'), iface('b', 'eth')]),
      network([iface('bond0', 'bond', { ports: ['b'], active: false, autostart: false }), absent('b')]),
    ],
  },
  'PVE-W06': {
    fires: {
      ...network([
        iface('vmbr0', 'bridge', { ports: ['enp4s0'] }),
        iface('vmbr1', 'bridge', { ports: ['enp9s0.20'] }),
        absent('enp4s0'),
      ]),
      ...guestOn('vmbr0'),
    },
    on: ['n1 vmbr0', 'n1 vmbr1:warning'],
    second: {
      ...network([iface('vmbr0', 'bridge', { ports: ['enp4s0', 'enp5s0'] }), iface('vmbr1', 'bridge', { ports: ['enp9s0.20'] })]),
      ...guestOn('vmbr0'),
    },
    near: [network([iface('vmbr0', 'bridge', { ports: ['eno1.20', 'vxlan5'] }), iface('eno1', 'eth'), nat(), absent('enp4s0')])],
  },
  'PVE-W07': {
    fires: network([iface('vmbr0', 'bridge', { gateways: ['10.0.0.1'] }), iface('vmbr1', 'bridge', { gateways: ['10.0.7.1'] })]),
    on: ['n1'],
    second: network([
      iface('vmbr0', 'bridge', { gateways: ['10.0.0.1', 'fd00::1'] }),
      iface('vmbr1', 'bridge', { gateways: ['10.0.7.1', 'fd07::1'] }),
    ]),
    near: [
      network([
        iface('vmbr0', 'bridge', { gateways: ['10.0.0.1'] }),
        iface('vmbr1', 'bridge', { gateways: ['2001:db8::1'] }),
        iface('vmbr2', 'bridge', { gateways: ['10.0.7.1'], options: ['vrf mgmt'] }),
      ]),
    ],
  },
  'PVE-W10': {
    fires: network([iface('vmbr0', 'bridge', { addresses: ['192.168.100.2/24'], gateways: ['192.168.1.1'] })]),
    on: ['n1 vmbr0'],
    second: network(
      ['vmbr0', 'vmbr1'].map((name) => iface(name, 'bridge', { addresses: ['192.168.100.2/24'], gateways: ['192.168.1.1'] })),
    ),
    near: [
      network([iface('vmbr0', 'bridge', { addresses: ['192.168.1.2/24'], gateways: ['192.168.1.1', 'fe80::1'] })]),
      network([iface('eth0', 'eth', { addresses: ['198.51.100.7/32'], gateways: ['172.31.1.1'] })]),
      network([iface('vmbr0', 'bridge', { addresses: ['198.51.100.7/29'], gateways: ['203.0.113.254'] })]),
    ],
  },
  'PVE-W11': {
    fires: twoBridges('10.0.0.2/24'),
    on: ['n1'],
    second: network(
      ['10.0.0.1', '10.0.0.2', '10.0.1.1', '10.0.1.2'].flatMap((address, i) => [
        iface(`eno${i}`, 'eth'),
        iface(`vmbr${i}`, 'bridge', { ports: [`eno${i}`], addresses: [`${address}/24`] }),
      ]),
    ),
    near: [
      twoBridges('10.0.1.2/24'),
      twoBridges('10.0.0.2/24', { ports: [] }),
      twoBridges('10.0.0.2/24', { options: ['vrf lab'] }),
    ],
  },
  'PVE-W08': {
    fires: pair(storageNic('10.0.5.1/24'), storageNic('10.0.5.1/24')),
    on: ['10.0.5.1'],
    second: pair(...[1, 2].map(() => iface('eno2', 'eth', { addresses: ['10.0.5.1/24', 'fd05::1/64'] }))),
    near: [pair(storageNic('10.0.5.1/24'), storageNic('10.0.5.2/24')), pair(nat(), nat())],
  },
  'PVE-W09': {
    fires: pair(storageNic('10.0.5.1/24'), storageNic('10.0.5.2/24', 9000)),
    on: ['n1 eno2'],
    second: pair(
      storageNic('10.0.5.1/24'),
      storageNic('10.0.5.2/24', 9000),
      storageNic('10.0.5.3/24'),
      storageNic('10.0.5.4/24', 9000),
    ),
    near: [
      pair(storageNic('10.0.5.1/24'), storageNic('10.0.5.2/24', 1500)),
      pair(storageNic('10.0.5.1/24'), storageNic('10.0.6.2/24', 9000)),
      pair(nat(), nat(9000)),
    ],
  },
};
