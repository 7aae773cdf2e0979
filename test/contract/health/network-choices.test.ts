/** A grade is lowered only on evidence of a choice: each accident in a firewall or a network stands beside its innocent twin. */
import { expect, test } from 'vitest';
import { checkContext } from '../../../src/findings/check.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import type { FirewallOptions, FirewallRule } from '../../../src/pve/firewall/read-rules.ts';
import type { NodeInterface } from '../../../src/pve/nodes/read-node-network.ts';
import { access, detail, details, factsOf, type GivenFacts, guest, iface, NOW, rule } from '../../support/health-facts.ts';

const network = (...interfaces: NodeInterface[]) => ({ networks: new Map([['n1', { interfaces, pending: undefined }]]) });
const uplink = (...addresses: string[]) => iface('vmbr0', 'bridge', { addresses, gateways: ['10.9.9.1'], ports: ['eno1'] });
const RENTED = network(uplink('203.0.113.2/24'), iface('vmbr1', 'bridge', { addresses: ['10.0.0.1/24'] }));
const AT_HOME = network(uplink('192.168.1.2/24'));
const HIDES_BRIDGES = {
  networks: new Map([['n1', { interfaces: [uplink('192.168.1.2/24')], pending: undefined, hidesBridges: true }]]),
};
const WITH_IPV6 = network(uplink('192.168.1.2/24', '2001:db8::2/64'));

function root(...enabled: string[]): GivenFacts {
  const users = [
    { user: 'root@pam', realm: 'pam', enabled: true, expires: 'never', groups: [], legacyKeys: false, tokens: [] },
  ] as const;
  return { users, access: access({ users, tfa: [{ user: 'root@pam', enabled, disabled: [] }] }) };
}

const AS_INSTALLED = { ...root(), clusterFirewall: { options: {}, rules: [] } };
const ACCEPTS = { enable: 1, policy_in: 'ACCEPT' };
const datacenter = (options: FirewallOptions, ...rules: FirewallRule[]) => ({ clusterFirewall: { options, rules } });
const ownFirewall = (options: FirewallOptions, ...rules: FirewallRule[]) => ({
  nodeFirewalls: new Map([['n1', { options, rules }]]),
});
const group = (...rules: FirewallRule[]) => ({ securityGroups: [{ name: 'g', comment: undefined, rules }] });
const port = (dport: string, part: Partial<FirewallRule> = {}) => rule({ proto: 'tcp', dport, ...part });
const drop = (part: Partial<FirewallRule> = {}) => rule({ action: 'DROP', ...part });
const GROUP = rule({ type: 'group', action: 'g' });
const OFFICE = { source: '198.51.100.0/24' };
const CAMERAS = { source: '10.0.50.0/24' };
const BLOCK_LIST = drop(OFFICE);

function container(wiring: string, options: FirewallOptions, ...rules: FirewallRule[]): GivenFacts {
  const own = details(detail(guest(100, { type: 'lxc' }), { net0: `name=eth0,${wiring}` }, { firewall: { options, rules } }));
  return { details: own, guestFirewalls: own };
}
const BRIDGED = 'bridge=vmbr0,firewall=1,ip=dhcp';

const halfSwitched = (bridge: string): GivenFacts => ({
  everyNode: true,
  vnetFirewalls: new Map([['lab', { options: {}, rules: [drop({ type: 'forward' })] }]]),
  nodeFirewalls: new Map([0, 1].map((nftables) => [`n${nftables + 1}`, { options: { nftables }, rules: [] }])),
  details: details(detail(guest(100), { net0: `virtio=BC:24:11:00:00:01,bridge=${bridge}` })),
});
/** The only guest is on another node. */
function lostPort(bridge: string, part: Partial<NodeInterface> = {}, ...others: NodeInterface[]): GivenFacts {
  const away = guest(100, { node: 'n2' });
  return {
    ...network(iface('vmbr0', 'bridge'), iface('vmbr1', 'bridge', { ports: ['enp9s0'], ...part }), ...others),
    allGuests: [away],
    details: details(detail(away, { net0: `virtio=BC:24:11:00:00:01,bridge=${bridge}` })),
  };
}
const nic = (name: string, cidr: string) => iface(name, 'eth', { addresses: [cidr] });
const byCommand = (...addresses: string[]) =>
  iface('eno2', 'eth', { addresses, options: ['post-up ip route add default via 10.9.9.1'] });
const idle = (type: string, part: Partial<NodeInterface>) => iface('wlp2s0', type, { method: 'dhcp', active: false, ...part });
const resolvingTo = (ip: string) => ({
  membership: {
    clustered: false,
    name: undefined,
    quorate: undefined,
    members: [{ node: 'n1', online: true, local: true, ip, nodeId: 0 }],
  },
});
const sources = (...list: string[]) => ({
  repositories: new Map([
    ['n1', { remarks: [], repositories: list.map((source) => ({ source, enabled: true, file: undefined, comment: undefined })) }],
  ]),
});

function severities(id: string, given: GivenFacts): readonly string[] {
  const check = healthChecks.find((each) => each.id === `PVE-${id}`) ?? expect.unreachable();
  const findings = check.judge(factsOf(given), checkContext(NOW * 1000, {})) ?? expect.unreachable();
  return findings.map(({ severity = check.severity }) => severity);
}

test.each<[string, GivenFacts, string]>([
  ['a public address', RENTED, 'warning'],
  ['only IPv6', network(iface('eno1', 'eth', { addresses: ['2001:db8::2/64'], gateways: ['fe80::1'] })), 'warning'],
  ['a private address', AT_HOME, 'info'],
  ['global IPv6 behind a router', WITH_IPV6, 'info'],
  ["a provider's NAT", network(uplink('100.70.0.2/10')), 'info'],
  ['DHCP', network(iface('vmbr0', 'bridge', { method: 'dhcp' })), 'info'],
  ['a network that was not read', {}, 'info'],
  ['a default route that a command sets', network(byCommand('203.0.113.2/32')), 'warning'],
  ['such a route at home, beside global IPv6', network(byCommand('192.168.1.2/24', '2001:db8::2/64')), 'info'],
  ['such a route on a second uplink', network(uplink('192.168.1.2/24'), byCommand('203.0.113.2/29')), 'warning'],
  ['a storage network with made-up numbers', network(uplink('192.168.1.2/24'), nic('eno2', '15.15.15.2/24')), 'info'],
])('no firewall, a password alone, and %s', (_what, given, severity) => {
  expect(['A01', 'F11'].flatMap((id) => severities(id, { ...AS_INSTALLED, ...given }))).toEqual([severity, severity]);
});

test.each<[string, GivenFacts, string]>([
  ['the policy drops strangers', datacenter({ enable: 1 }), 'info'],
  ['only the office may log in', datacenter({ enable: 1 }, port('8006', OFFICE)), 'info'],
  ['only a VPN may', datacenter({ enable: 1 }, port('8006', { iface: 'wg0' })), 'info'],
  ['a rule drops strangers', datacenter(ACCEPTS, drop({ proto: 'tcp', dport: '8006' })), 'info'],
  ['a rule lets everyone in', datacenter({ enable: 1 }, port('8006')), 'warning'],
  ['a group does', { ...datacenter({ enable: 1 }, GROUP), ...group(port('8006')) }, 'warning'],
  ['the policy does', datacenter(ACCEPTS, BLOCK_LIST), 'warning'],
  ["the node's firewall is off", { ...datacenter({ enable: 1 }), ...ownFirewall({ enable: 0 }) }, 'warning'],
  ['the firewall was not read', {}, 'warning'],
])('A01 on a public address: %s', (_what, given, severity) => {
  expect(severities('A01', { ...root(), ...RENTED, ...given })).toEqual([severity]);
});

test('a rule keeps its fault when another is added above it', () => {
  const check = healthChecks.find(({ id }) => id === 'PVE-F09') ?? expect.unreachable();
  const faultAt = (pos: number) => {
    const facts = factsOf(datacenter({ enable: 1 }, port('22', { pos, errors: 'source: no such alias' })));
    return check.judge(facts, checkContext(NOW * 1000, {}))?.map(({ fault }) => fault);
  };
  expect([faultAt(0), faultAt(1)]).toEqual([['in ACCEPT tcp port 22'], ['in ACCEPT tcp port 22']]);
});

test.each<[string, string, GivenFacts, string | undefined]>([
  ['F11', 'a public address, and second factors', { ...AS_INSTALLED, ...RENTED, ...root('totp') }, 'info'],
  ['F02', 'off at home, without rules', { ...datacenter({ enable: 1 }), ...ownFirewall({ enable: 0 }), ...AT_HOME }, 'info'],
  ['F02', 'off on a public address', { ...datacenter({ enable: 1 }), ...ownFirewall({ enable: 0 }), ...RENTED }, 'warning'],
  ['F03', 'switched off at home', { ...container(BRIDGED, { enable: 0 }, port('22')), ...AT_HOME }, 'info'],
  ['F03', 'on a public uplink', { ...container(BRIDGED, { enable: 0 }, port('22')), ...RENTED }, 'warning'],
  [
    'F03',
    'with a private address there',
    { ...container('bridge=vmbr0,ip=10.1.0.5/24', { enable: 0 }, port('22')), ...RENTED },
    'info',
  ],
  ['F03', "behind the node's NAT", { ...container('bridge=vmbr1', { enable: 0 }, port('22')), ...RENTED }, 'info'],
  ['F03', 'with a public address of its own', container('bridge=vmbr5,ip=203.0.113.5/24', { enable: 0 }, port('22')), 'warning'],
  ['F04', 'no rules, at home', { ...container('bridge=vmbr0', { enable: 1 }), ...AT_HOME }, 'info'],
  ['F04', 'no rules, on a public uplink', { ...container('bridge=vmbr0', { enable: 1 }), ...RENTED }, 'warning'],
  ['F05', 'a node that has not switched has a guest on the VNet', halfSwitched('lab'), 'warning'],
  ['F05', 'it has none', halfSwitched('vmbr0'), 'info'],
  ['F06', 'ports are allowed behind a block list', container(BRIDGED, ACCEPTS, BLOCK_LIST, port('443')), 'warning'],
  [
    'F06',
    'the rest is dropped on its only interface',
    container(BRIDGED, ACCEPTS, port('443'), drop({ iface: 'net0' })),
    undefined,
  ],
  ['F06', 'only a block list, at home', { ...container(BRIDGED, ACCEPTS, BLOCK_LIST), ...AT_HOME }, 'info'],
  ['F06', 'only a block list, in public', { ...container(BRIDGED, ACCEPTS, BLOCK_LIST), ...RENTED }, 'warning'],
  ['F06', 'on for the IP filter', { ...container(BRIDGED, { ...ACCEPTS, ipfilter: 1 }), ...RENTED }, 'info'],
  ['F07', 'ports are allowed behind a block list', datacenter(ACCEPTS, BLOCK_LIST, port('22')), 'warning'],
  ['F07', 'or before it', datacenter(ACCEPTS, port('22', { source: '10.0.0.9' }), BLOCK_LIST), 'warning'],
  ['F07', 'another port is dropped', datacenter(ACCEPTS, port('22'), drop({ proto: 'tcp', dport: '111' })), 'warning'],
  ['F07', 'the last rule is disabled', datacenter(ACCEPTS, port('22'), drop({ enabled: false })), 'warning'],
  ['F07', 'or broken', datacenter(ACCEPTS, port('22'), drop({ errors: 'log: bad value' })), 'warning'],
  ['F07', 'or only for IPv6', datacenter(ACCEPTS, port('22'), drop({ source: '::/0' })), 'warning'],
  ['F07', 'or only for an inner bridge', { ...datacenter(ACCEPTS, port('22'), drop({ iface: 'vmbr1' })), ...RENTED }, 'warning'],
  ['F07', 'a group allows ports', { ...datacenter(ACCEPTS, GROUP), ...group(port('22')) }, 'warning'],
  ['F07', 'a group drops the rest', { ...datacenter(ACCEPTS, port('22'), GROUP), ...group(drop()) }, undefined],
  ['F07', 'the node drops the rest', { ...datacenter(ACCEPTS), ...ownFirewall({}, port('22'), drop()) }, undefined],
  [
    'F07',
    'the rest is dropped on the uplink',
    { ...datacenter(ACCEPTS, port('22'), drop({ iface: 'vmbr0' })), ...RENTED },
    undefined,
  ],
  ['F07', 'one port is limited to the office', datacenter(ACCEPTS, port('22', OFFICE), drop({ macro: 'SSH' })), 'info'],
  ['F07', 'a friend is exempt from a block list', datacenter(ACCEPTS, rule({ source: '198.51.100.7' }), BLOCK_LIST), 'info'],
  ['F07', 'or for one port', datacenter(ACCEPTS, port('22', { source: '198.51.100.7' }), BLOCK_LIST), 'info'],
  ['F07', 'an inner network may use one port only', datacenter(ACCEPTS, port('53'), drop(CAMERAS)), 'info'],
  ['F07', 'a port is allowed after it', datacenter(ACCEPTS, drop(CAMERAS), port('53')), 'warning'],
  ['F07', 'or for another network', datacenter(ACCEPTS, port('53', OFFICE), drop(CAMERAS)), 'warning'],
  ['F07', 'a port is allowed before a block list', datacenter(ACCEPTS, port('22'), BLOCK_LIST), 'warning'],
  [
    'F07',
    'the rest of TCP and UDP is dropped',
    { ...datacenter(ACCEPTS, port('22'), drop({ proto: 'tcp' }), drop({ proto: 'udp' })), ...RENTED },
    undefined,
  ],
  ['F07', 'only the rest of UDP is', datacenter(ACCEPTS, port('22'), drop({ proto: 'udp' })), 'warning'],
  ['F07', 'no rules, at home', { ...datacenter(ACCEPTS), ...AT_HOME }, 'info'],
  ['F07', 'no rules, on a public address', { ...datacenter(ACCEPTS), ...RENTED }, 'warning'],
  [
    'F08',
    "an interface that wasn't read",
    { ...datacenter({ enable: 1 }, port('8006', { iface: 'vmbr0' })), networks: undefined },
    'warning',
  ],
  [
    'F08',
    'a bridge that is hidden',
    { ...datacenter({ enable: 1 }, port('8006', { iface: 'vmbr9' })), ...HIDES_BRIDGES },
    'warning',
  ],
  [
    'F08',
    'a private one beside hidden ones',
    { ...datacenter({ enable: 1 }, port('8006', { iface: 'vmbr0' })), ...HIDES_BRIDGES },
    'info',
  ],
  ['F08', 'SMB with iptables', { ...datacenter({ enable: 1 }, port('445')), ...RENTED, ...ownFirewall({}) }, 'warning'],
  [
    'F08',
    'SMB, which nftables rejects',
    { ...datacenter({ enable: 1 }, port('445')), ...RENTED, ...ownFirewall({ nftables: 1 }) },
    undefined,
  ],
  [
    'F08',
    'SMB, which only one of two nodes rejects',
    {
      ...datacenter({ enable: 1 }, port('445')),
      networks: new Map(['n1', 'n2'].map((node) => [node, RENTED.networks.get('n1')])),
      nodeFirewalls: new Map([0, 1].map((nftables) => [`n${nftables + 1}`, { options: { nftables }, rules: [] }])),
    },
    'warning',
  ],
  ['F08', 'global IPv6 behind a router', { ...datacenter({ enable: 1 }, port('22')), ...WITH_IPV6 }, 'info'],
  [
    'Q12',
    "an old address in a provider's shared range",
    { ...resolvingTo('100.70.0.9'), ...network(uplink('100.70.0.2/24')) },
    'warning',
  ],
  [
    'U10',
    'a third party has the word in its address',
    sources('http://deb.debian.org/debian trixie main', 'https://example.com/security trixie main'),
    'warning',
  ],
  [
    'W04',
    'a missing NIC with DHCP',
    network(iface('eno1', 'eth', { method: 'dhcp', active: false, exists: undefined })),
    'warning',
  ],
  ['W04', 'unused Wi-Fi beside the uplink', network(uplink('192.168.1.2/24'), idle('eth', { exists: true })), undefined],
  [
    'W04',
    'which the API does not know as a NIC',
    network(uplink('192.168.1.2/24'), idle('unknown', { exists: undefined })),
    undefined,
  ],
  ['W04', 'a renamed NIC with DHCP beside it', network(uplink('192.168.1.2/24'), idle('eth', { exists: undefined })), 'warning'],
  ['W04', 'Wi-Fi as the only way out', network(idle('eth', { exists: true })), 'warning'],
  ['W06', 'no guest anywhere has the bridge', lostPort('vmbr0'), 'info'],
  ['W06', 'a guest that was moved away has it', lostPort('vmbr1'), 'warning'],
  ['W06', 'the node has an address on it by DHCP', lostPort('vmbr0', { method: 'dhcp' }), 'critical'],
  [
    'W06',
    'a VLAN on it has an address',
    lostPort('vmbr0', {}, iface('vmbr1.5', 'vlan', { vlanDevice: 'vmbr1', addresses: ['10.0.5.1/24'] })),
    'critical',
  ],
  ['W11', 'two paths to a storage', network(nic('eno2', '10.0.5.1/24'), nic('eno3', '10.0.5.2/24')), 'info'],
  [
    'W11',
    'a second NIC beside the uplink',
    network(iface('eno1', 'eth'), uplink('10.9.9.2/24'), nic('eno2', '10.9.9.3/24')),
    'warning',
  ],
])('%s: %s', (id, _what, given, severity) => {
  expect(severities(id, given)).toEqual(severity === undefined ? [] : [severity]);
});
