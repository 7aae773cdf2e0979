import { expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { runTool } from '../../toolkit/run-tool.ts';
import { explainFirewallPath } from '../../tools/firewall/explain-firewall-path.ts';

type Row = Record<string, unknown>;

const CLUSTER: Row = {
  '/access/permissions': { '/': { 'Sys.Audit': 1, 'SDN.Audit': 1, 'VM.Audit': 1 } },
  '/cluster/resources': [{ type: 'node', node: 'n1', status: 'online' }],
  '/cluster/status': [{ type: 'node', name: 'n1', ip: '10.0.0.1' }],
  '/cluster/config/nodes': [1, 2].map((n) => ({ name: `n${n}`, ring0_addr: `10.0.0.${n}` })),
  '/cluster/firewall/options': { enable: 1 },
  '/nodes/{node}/firewall/options': {},
  '/nodes/{node}/network': [{ iface: 'vmbr0', type: 'bridge', active: 1, cidr: '10.0.0.1/24' }],
};
const ssh = (action: string, rest: Row = {}) => ({ type: 'in', action, macro: 'SSH', ...rest });
const datacenter = (...rules: Row[]) => ({ '/cluster/firewall/rules': rules });
const set = (name: string, ...cidrs: string[]) => ({
  '/cluster/firewall/ipset': [{ name }],
  '/cluster/firewall/ipset/{name}': cidrs.map((cidr) => ({ cidr })),
});
const STRANGER = { source: '203.0.113.9' };
const ANYONE = { source: 'any' };
const NEIGHBOUR = { source: '10.0.0.2' };
const nftables = (options: Row = {}) => ({ '/nodes/{node}/firewall/options': { nftables: 1, ...options } });
const OPEN = datacenter({ type: 'in', action: 'ACCEPT' });
const CLOSED = datacenter({ type: 'in', action: 'DROP' });

test.each(
  [...[135, 139, 445].map((port) => ['tcp', port]), ...[135, 137, 138, 139, 445, 1900].map((port) => ['udp', port])].flatMap(
    ([protocol, port]): [string, Row, Row, string, string][] => [
      [
        `nftables blocks ${protocol} ${port} before any rule`,
        { ...OPEN, ...nftables() },
        { ...NEIGHBOUR, protocol, port },
        'blocked',
        'rule built-in',
      ],
      [`iptables lets a rule open ${protocol} ${port}`, OPEN, { ...NEIGHBOUR, protocol, port }, 'allowed', 'rule dc:0'],
    ],
  ),
)('to a node: %s', expectVerdict);

test.each<[string, Row, Row, string, string]>([
  ['the policy drops a stranger', {}, STRANGER, 'blocked', 'policy_in DROP'],
  ["the node's own network may manage it", {}, NEIGHBOUR, 'allowed', 'rule built-in'],
  ['but only on the ports for that', {}, { ...NEIGHBOUR, port: 9100 }, 'blocked', 'policy_in DROP'],
  ['so may the set management', set('management', '203.0.113.0/24'), STRANGER, 'allowed', 'rule built-in'],
  ['corosync passes between members', {}, { ...NEIGHBOUR, protocol: 'udp', port: 5405 }, 'allowed', 'rule built-in'],
  ['a rule comes before the built-in ones', datacenter(ssh('DROP')), NEIGHBOUR, 'blocked', 'rule dc:0'],
  [
    "the node's rules come before the datacenter's",
    { ...datacenter(ssh('ACCEPT')), '/nodes/{node}/firewall/rules': [ssh('REJECT')] },
    STRANGER,
    'blocked',
    'rule node:0',
  ],
  [
    'the blacklist comes first',
    { ...datacenter(ssh('ACCEPT')), ...set('blacklist', '203.0.113.9') },
    STRANGER,
    'blocked',
    'blacklist',
  ],
  [
    'a rule for a VPN opens no other interface',
    datacenter(ssh('ACCEPT', { iface: 'wg0' })),
    STRANGER,
    'blocked',
    'policy_in DROP',
  ],
  ['it opens the VPN', datacenter(ssh('ACCEPT', { iface: 'wg0' })), { ...STRANGER, nic: 'wg0' }, 'allowed', 'rule dc:0'],
  [
    'the members of a set add up to everyone',
    { ...datacenter(ssh('ACCEPT', { source: '+dc/all' })), ...set('all', '0.0.0.0/1', '128.0.0.0/1') },
    { source: 'any' },
    'allowed',
    'rule dc:0',
  ],
  [
    'an allow list, asked about anyone',
    datacenter(ssh('ACCEPT', { source: '198.51.100.0/24' })),
    ANYONE,
    'blocked, except from some sources',
    'policy_in DROP, except from 198.51.100.0/24 (rule dc:0), dc/local_network (rule built-in)',
  ],
  [
    'a block list, asked about anyone',
    datacenter(ssh('DROP', { source: '198.51.100.0/24' }), ssh('ACCEPT')),
    ANYONE,
    'allowed, except from some sources',
    'except from 198.51.100.0/24 (rule dc:0)',
  ],
  [
    'an allowed network that an earlier rule drops is no exception',
    datacenter(ssh('DROP', { source: '198.51.0.0/16' }), ssh('ACCEPT', { source: '198.51.100.0/24' }), ssh('DROP')),
    ANYONE,
    'blocked',
    'rule dc:2',
  ],
  [
    'two rules add up to everyone',
    datacenter(ssh('ACCEPT', { source: '0.0.0.0/1' }), ssh('ACCEPT', { source: '128.0.0.0/1' })),
    ANYONE,
    'allowed',
    'rule dc:1',
  ],
  [
    'an allow list beside a set that is not known',
    datacenter(ssh('ACCEPT', { source: '198.51.100.0/24' }), ssh('ACCEPT', { source: '+sdn/lab-all' })),
    ANYONE,
    'unknown',
    '+sdn/lab-all',
  ],
  [
    'nftables opens corosync to everyone',
    { ...CLOSED, ...nftables() },
    { ...STRANGER, protocol: 'udp', port: 5412 },
    'allowed',
    'rule built-in',
  ],
  ['but not its old port', nftables(), { ...NEIGHBOUR, protocol: 'udp', port: 5404 }, 'blocked', 'policy_in DROP'],
  ['nor the ports for migration', nftables(), { ...NEIGHBOUR, port: 60000 }, 'blocked', 'policy_in DROP'],
  ['with nftables, no rule closes SSH to management', { ...CLOSED, ...nftables() }, NEIGHBOUR, 'allowed', 'rule built-in'],
  [
    'a helper opens its port',
    nftables({ nf_conntrack_helpers: 'ftp,irc' }),
    { ...STRANGER, port: 21 },
    'allowed',
    'rule built-in',
  ],
  [
    'one for IPv4 only',
    nftables({ nf_conntrack_helpers: 'irc' }),
    { source: '2001:db8::9', port: 6667 },
    'blocked',
    'policy_in DROP',
  ],
  [
    'nftables has no blacklist',
    { ...OPEN, ...nftables(), ...set('blacklist', '203.0.113.9') },
    STRANGER,
    'allowed',
    'blocks nothing',
  ],
  ["the node's firewall is off", { '/nodes/{node}/firewall/options': { enable: 0 } }, STRANGER, 'not filtered', 'is off'],
])('to a node: %s', expectVerdict);

async function expectVerdict(_what: string, changes: Row, args: Row, verdict: string, by: string) {
  const responses = { ...CLUSTER, ...changes };
  const { session } = stubCall((path) => responses[path] ?? []);
  const options = { form: 'structured', maxChars: 10_000 } as const;
  const { structured } = await runTool(explainFirewallPath, { node: 'n1', port: 22, ...args }, session, options);
  expect(structured?.['verdict']).toMatchObject({ verdict, decided_by: expect.stringContaining(by) });
}
