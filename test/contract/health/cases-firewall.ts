import type { FactData } from '../../../src/health/all-facts.ts';
import { access, detail, details, guest, iface, rule } from '../../support/health-facts.ts';
import type { Cases } from './case.ts';

const one = (raw: Readonly<Record<string, unknown>>, part: Parameters<typeof detail>[2] = {}, who = guest(100)) =>
  details(detail(who, raw, part));
const level = (
  options: FactData['clusterFirewall']['options'],
  ...rules: ReturnType<typeof rule>[]
): FactData['clusterFirewall'] => ({ options, rules });
const fw = (
  options: FactData['clusterFirewall']['options'],
  rules: ReturnType<typeof rule>[],
  raw: Readonly<Record<string, unknown>> = {},
) => one(raw, { firewall: { options, rules } });
const both = (guests: FactData['details']) => ({ details: guests, guestFirewalls: guests });
const group = (name: string, ...rules: ReturnType<typeof rule>[]) => ({ name, comment: undefined, rules });
const drop = rule({ action: 'DROP' });
const ssh = rule({ macro: 'SSH' });
const NET = 'virtio=BC:24:11:00:00:01,bridge=vmbr0';

/** Two guests with the same firewall. */
const two = (options: FactData['clusterFirewall']['options'], raw: Readonly<Record<string, unknown>> = {}) =>
  details(...[100, 101].map((vmid) => detail(guest(vmid), raw, { firewall: { options, rules: [ssh] } })));
const broken = (source: string) => rule({ source, errors: 'source: no such alias' });
const ROOT_WITH_PASSWORD = access({
  users: [{ user: 'root@pam', realm: 'pam', enabled: true, expires: 'never', groups: [], legacyKeys: false, tokens: [] }],
});
const RENTED = new Map([
  [
    'n1',
    { interfaces: [iface('vmbr0', 'bridge', { addresses: ['203.0.113.2/24'], gateways: ['203.0.113.1'] })], pending: undefined },
  ],
]);

export const cases: Cases = {
  'PVE-F01': {
    fires: { clusterFirewall: level({}, ssh) },
    on: ['cluster'],
    second: 'the datacenter has one switch',
    near: [
      { clusterFirewall: level({ enable: 1 }, ssh) },
      { clusterFirewall: level({}, rule({ enabled: false })) },
      { clusterFirewall: level({}), guestFirewalls: fw({}, [ssh]) },
    ],
  },
  'PVE-F02': {
    fires: {
      nodeFirewalls: new Map([
        ['n1', level({ enable: 0 }, ssh)],
        ['n2', level({ enable: 0 })],
      ]),
      clusterFirewall: level({ enable: 1 }),
    },
    on: ['n1', 'n2:info'],
    second: {
      nodeFirewalls: new Map([
        ['n1', level({ enable: 0 }, ssh)],
        ['n2', level({ enable: 0 })],
        ['n3', level({ enable: 0 }, ssh)],
      ]),
      clusterFirewall: level({ enable: 1 }),
    },
    near: [
      {
        nodeFirewalls: new Map([
          ['n1', level({}, ssh)],
          ['n2', level({ enable: 0 })],
        ]),
        clusterFirewall: level({ enable: 0 }),
      },
    ],
    repaired: { nodeFirewalls: new Map([['n1', level({}, ssh)]]), clusterFirewall: level({ enable: 1 }) },
  },
  'PVE-F03': {
    fires: { guestFirewalls: fw({}, [ssh]) },
    on: ['100'],
    second: { guestFirewalls: two({}) },
    near: [
      { guestFirewalls: fw({ enable: 1 }, [ssh]) },
      { guestFirewalls: fw({}, [rule({ enabled: false })]) },
      { guestFirewalls: one({}) },
    ],
  },
  'PVE-F04': {
    fires: both(fw({ enable: 1 }, [ssh], { net0: `${NET},firewall=0` })),
    on: ['100'],
    second: both(two({ enable: 1 }, { net0: `${NET},firewall=0` })),
    near: [
      both(fw({ enable: 1 }, [ssh], { net0: NET, net1: 'virtio=BC:24:11:00:00:02,bridge=vmbr0,firewall=1' })),
      both(fw({ enable: 0 }, [ssh], { net0: NET })),
      both(fw({ enable: 1 }, [ssh])),
    ],
  },
  'PVE-F05': {
    fires: {
      everyNode: true,
      vnetFirewalls: new Map([['lab', level({}, drop)]]),
      nodeFirewalls: new Map([['n1', level({ nftables: 0 })]]),
    },
    on: ['VNet lab'],
    second: {
      everyNode: true,
      vnetFirewalls: new Map([['lab', level({}, drop)]]),
      nodeFirewalls: new Map(['n1', 'n2'].map((node) => [node, level({})])),
    },
    near: [
      {
        everyNode: true,
        vnetFirewalls: new Map([['lab', level({}, drop)]]),
        nodeFirewalls: new Map([['n1', level({ nftables: 1 })]]),
      },
      { everyNode: true, vnetFirewalls: new Map([['lab', level({})]]), nodeFirewalls: new Map([['n1', level({})]]) },
    ],
  },
  'PVE-F06': {
    fires: { guestFirewalls: fw({ enable: 1, policy_in: 'ACCEPT' }, [ssh]) },
    on: ['100'],
    second: { guestFirewalls: two({ enable: 1, policy_in: 'ACCEPT' }) },
    near: [
      { guestFirewalls: fw({ enable: 1, policy_in: 'ACCEPT' }, [drop]) },
      { guestFirewalls: fw({ enable: 1 }, []) },
      { guestFirewalls: fw({ policy_in: 'ACCEPT' }, []) },
    ],
  },
  'PVE-F07': {
    fires: { clusterFirewall: level({ enable: 1, policy_in: 'ACCEPT' }, ssh) },
    on: ['cluster'],
    second: 'the datacenter has one policy',
    near: [
      { clusterFirewall: level({ enable: 1 }) },
      { clusterFirewall: level({ policy_in: 'ACCEPT' }) },
      { clusterFirewall: level({ enable: 1, policy_in: 'ACCEPT' }, drop) },
    ],
  },
  'PVE-F08': {
    fires: {
      clusterFirewall: level({ enable: 1 }, ssh),
      nodeFirewalls: new Map([['n1', level({}, rule({ dport: '22,80', proto: 'tcp', source: '0.0.0.0/0' }))]]),
    },
    on: ['cluster', 'n1'],
    second: {
      clusterFirewall: level({ enable: 1 }, ssh),
      nodeFirewalls: new Map([['n1', level({}, rule({ dport: '22,80,8006', proto: 'tcp', source: '0.0.0.0/0' }))]]),
    },
    near: [
      {
        clusterFirewall: level(
          { enable: 1 },
          rule({ macro: 'SSH', source: '+management' }),
          rule({ macro: 'SSH', enabled: false }),
          rule({ macro: 'HTTPS' }),
          rule({ macro: 'SSH', type: 'out' }),
        ),
      },
    ],
  },
  'PVE-F09': {
    fires: {
      clusterFirewall: level({ enable: 1 }, rule({ errors: 'source: no such alias' })),
      securityGroups: [group('g', rule({ errors: 'x' }))],
    },
    on: ['cluster', 'group g'],
    second: {
      clusterFirewall: level({ enable: 1 }, broken('office'), rule({ pos: 1, errors: 'source: no such alias' })),
      securityGroups: [group('g', rule({ errors: 'x' }))],
    },
    near: [{ clusterFirewall: level({ enable: 1 }, ssh, rule({ enabled: false, errors: 'x' })) }],
  },
  'PVE-F10': {
    fires: {
      securityGroups: [group('a'), group('b')],
      clusterFirewall: level({}, rule({ type: 'group', action: 'a' })),
      nodes: [],
      nodeFirewalls: new Map(),
      vnetFirewalls: new Map(),
      guestFirewalls: details(),
      everyFirewall: { unreachable: [] },
    },
    on: ['b'],
    near: [
      {
        securityGroups: [group('a'), group('b')],
        clusterFirewall: level({}),
        nodes: [],
        nodeFirewalls: new Map([['n1', level({}, rule({ type: 'group', action: 'b' }))]]),
        vnetFirewalls: new Map([['office', level({}, rule({ type: 'group', action: 'a' }))]]),
        guestFirewalls: details(),
        everyFirewall: { unreachable: [] },
      },
      {
        securityGroups: [group('a')],
        clusterFirewall: level({}),
        nodes: [],
        nodeFirewalls: new Map(),
        vnetFirewalls: new Map(),
        guestFirewalls: fw({}, [rule({ type: 'group', action: 'a' })]),
        everyFirewall: { unreachable: [] },
      },
    ],
  },
  'PVE-F11': {
    fires: { clusterFirewall: level({}), networks: RENTED, access: ROOT_WITH_PASSWORD },
    on: ['cluster'],
    second: 'the datacenter has one switch',
    near: [{ clusterFirewall: level({ enable: 1 }) }, { clusterFirewall: level({}, ssh) }],
  },
  'PVE-F12': {
    fires: { guestFirewalls: fw({ enable: 1 }, [rule({ macro: 'RDP' })]) },
    on: ['100'],
    second: { guestFirewalls: fw({ enable: 1 }, [rule({ macro: 'RDP' }), rule({ macro: 'MySQL' })]) },
    near: [
      { guestFirewalls: fw({ enable: 1 }, [rule({ macro: 'RDP', source: '+management' }), rule({ macro: 'HTTPS' })]) },
      { guestFirewalls: fw({}, [ssh]) },
    ],
  },
  'PVE-F13': {
    fires: { guestFirewalls: fw({ enable: 1 }, [rule({ errors: 'no such ipset' })]) },
    on: ['100'],
    second: { guestFirewalls: fw({ enable: 1 }, [rule({ errors: 'no such ipset' }), broken('office')]) },
    near: [{ guestFirewalls: fw({ enable: 1 }, [ssh]) }],
  },
};
