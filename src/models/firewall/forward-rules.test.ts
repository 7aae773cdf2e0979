/** Paths that a node may route, from the API's responses to the verdict. */
import { expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { ApiError } from '../../api/errors.ts';
import { runTool } from '../../toolkit/run-tool.ts';
import { explainFirewallPath } from '../../tools/firewall/explain-firewall-path.ts';

type Row = Record<string, unknown>;

const RIGHTS = { 'Sys.Audit': 1, 'SDN.Audit': 1, 'VM.Audit': 1 };
const RULES = '/nodes/{node}/firewall/rules';
const OPTIONS = '/nodes/{node}/firewall/options';
const NETWORK = '/nodes/{node}/network';
const bridge = (iface: string, cidr: string, rest: Row = {}) => ({ iface, type: 'bridge', active: 1, cidr, ...rest });
const NIC = { iface: 'eno1', type: 'eth', active: 1, exists: 1 };
const UPLINK = bridge('vmbr0', '192.168.7.2/24', { gateway: '192.168.7.1', bridge_ports: 'eno1' });
const guest = (vmid: number, node: string) => ({ type: 'lxc', vmid, node, status: 'stopped' });
const wired = (vmid: number, net0: string) => ({ [`${vmid} /nodes/{node}/lxc/{vmid}/config`]: { net0: `name=eth0,${net0}` } });
const forward = (action: string, rest: Row = {}) => ({ type: 'forward', action, ...rest });

/** n1 routes between vmbr1, which has container 100, and vmbr2, which has 101. A key may begin with the node or guest that it is for. */
const CLUSTER: Row = {
  '/access/permissions': { '/': RIGHTS, '/vms': RIGHTS, '/sdn/zones': RIGHTS, '/sdn/zones/localnetwork': RIGHTS },
  '/cluster/resources': [
    ...['n1', 'n2'].map((node) => ({ type: 'node', node, status: 'online' })),
    guest(100, 'n1'),
    guest(101, 'n1'),
  ],
  '/cluster/firewall/options': { enable: 1 },
  '/nodes/{node}/lxc/{vmid}/firewall/options': {},
  '/cluster/sdn/vnets/{vnet}/firewall/options': {},
  [OPTIONS]: { nftables: 1 },
  [`n1 ${NETWORK}`]: [NIC, UPLINK, bridge('vmbr1', '10.8.1.1/24'), bridge('vmbr2', '10.8.2.1/24')],
  [`n1 ${RULES}`]: [forward('DROP')],
  ...wired(100, 'bridge=vmbr1,ip=10.8.1.5/24,gw=10.8.1.1'),
  ...wired(101, 'bridge=vmbr2,ip=10.8.2.5/24,gw=10.8.2.1'),
};
const own = (...rules: Row[]) => ({ [`n1 ${RULES}`]: rules });
const datacenter = (...rules: Row[]) => ({ ...own(), '/cluster/firewall/rules': rules });
const group = (rest: Row = {}) => ({
  ...own({ type: 'group', action: 'g', ...rest }),
  '/cluster/firewall/groups/{group}': [forward('DROP')],
});
const zone = (type: string) => ({
  '/cluster/sdn/zones': [{ zone: 'z', type }],
  '/cluster/sdn/vnets': [{ vnet: 'lab', zone: 'z' }],
  '/cluster/sdn/vnets/{vnet}/subnets': [{ subnet: 'z-10.8.3.0-24', gateway: '10.8.3.1' }],
  ...wired(101, 'bridge=lab,ip=dhcp'),
});
const DROP_POLICY = { '/cluster/firewall/options': { enable: 1, policy_forward: 'DROP' } };
const BY_DHCP = wired(101, 'bridge=vmbr2,ip=dhcp');
const ON_UPLINK = wired(101, 'bridge=vmbr0,ip=dhcp');
const UNREADABLE = { [`n1 ${RULES}`]: new ApiError('timeout', 'timed out') };
const BLACKLISTED = {
  ...wired(101, 'bridge=vmbr2,firewall=1,ip=10.8.2.5/24,gw=10.8.2.1'),
  '/cluster/firewall/ipset': [{ name: 'blacklist' }],
  '/cluster/firewall/ipset/{name}': [{ cidr: '203.0.113.9' }],
};
const OUTSIDE = { source: '203.0.113.9' };

test.each<[string, Row, Row, string, string]>([
  ["the node's rule drops it", {}, {}, 'blocked', 'n1 forward: rule node:0'],
  ["the datacenter's rule drops it", datacenter(forward('DROP')), {}, 'blocked', 'rule dc:0'],
  ['the policy drops it', { ...own(), ...DROP_POLICY }, {}, 'blocked', 'policy_forward DROP'],
  ['a group drops it', group(), {}, 'blocked', 'rule node:0.0'],
  ['a group for one interface is skipped', group({ iface: 'vmbr1' }), {}, 'not filtered', 'firewall=0'],
  ['so is such a rule', own(forward('DROP', { iface: 'vmbr1' })), {}, 'allowed', 'policy_forward ACCEPT'],
  ["the node's rules come first", { ...datacenter(forward('DROP')), ...own(forward('ACCEPT')) }, {}, 'allowed', 'rule node:0'],
  ['a rule with an SDN set is named', own(forward('DROP', { source: '+sdn/lab-all' })), {}, 'unknown', 'rule node:0'],
  ['there are no forward rules', own({ type: 'in', action: 'DROP' }), {}, 'not filtered', 'firewall=0'],
  ['nftables has no blacklist for guests', { ...own(), ...BLACKLISTED }, OUTSIDE, 'not filtered', 'blocks nothing'],
  ['iptables has', { ...own(), ...BLACKLISTED, [OPTIONS]: {} }, OUTSIDE, 'blocked', 'blacklist'],
  ['forward rules need nftables', { [OPTIONS]: {} }, {}, 'not filtered', 'does not use nftables'],
  ["and the node's firewall", { [OPTIONS]: { nftables: 1, enable: 0 } }, {}, 'not filtered', "node's firewall is off"],
  ["they can't be read", UNREADABLE, {}, 'unknown', 'n1 forward'],
  ['which does not matter to a bridged guest', { ...UNREADABLE, ...ON_UPLINK }, OUTSIDE, 'not filtered', 'firewall=0'],
  [
    'or to neighbours, if the token sees only guests',
    { ...UNREADABLE, '/access/permissions': { '/vms': { 'VM.Audit': 1 } }, ...wired(100, 'bridge=vmbr2,ip=dhcp'), ...BY_DHCP },
    {},
    'not filtered',
    'firewall=0',
  ],
  ['neighbours are bridged', wired(100, 'bridge=vmbr2,ip=10.8.2.6/24,gw=10.8.2.1'), {}, 'not filtered', 'does not route'],
  ['also with unknown addresses', { ...wired(100, 'bridge=vmbr2,ip=dhcp'), ...BY_DHCP }, {}, 'not filtered', 'does not route'],
  ['so is a guest on the uplink', ON_UPLINK, OUTSIDE, 'not filtered', 'does not route'],
  ['another router serves it', wired(101, 'bridge=vmbr2,ip=10.8.2.5/24,gw=10.8.2.9'), OUTSIDE, 'not filtered', 'does not route'],
  ['its gateway is not known', BY_DHCP, OUTSIDE, 'unknown', 'if the node routes this packet: rule node:0'],
  [
    'but the node masquerades that bridge',
    { ...BY_DHCP, [`n1 ${NETWORK}`]: [bridge('vmbr2', '10.8.2.1/24', { options: ['post-up iptables -j MASQUERADE'] })] },
    OUTSIDE,
    'blocked',
    'rule node:0',
  ],
  ['the node is the gateway of a simple zone', zone('simple'), OUTSIDE, 'blocked', 'rule node:0'],
  ['not for a source in its subnet', zone('simple'), { source: '10.8.3.7' }, 'not filtered', 'does not route'],
  ['and not of a VLAN zone', zone('vlan'), OUTSIDE, 'not filtered', 'does not route'],
  [
    'another node is the gateway',
    {
      ...own(),
      ...wired(101, 'bridge=vmbr0,ip=192.168.7.50/24,gw=192.168.7.3'),
      [`n2 ${NETWORK}`]: [NIC, { ...UPLINK, cidr: '192.168.7.3/24' }],
      [`n2 ${RULES}`]: [forward('DROP')],
    },
    OUTSIDE,
    'blocked',
    'n2 forward',
  ],
  [
    "another node is on the guest's network, and isn't just a client there",
    {
      ...own(),
      ...wired(101, 'bridge=vmbr0,ip=192.168.7.50/24'),
      [`n2 ${NETWORK}`]: [NIC, bridge('vmbr0', '192.168.7.3/24', { bridge_ports: 'eno1' })],
      [`n2 ${RULES}`]: [forward('DROP')],
    },
    OUTSIDE,
    'unknown',
    'n2 forward',
  ],
  [
    "another node is an exit node of the guest's zone",
    {
      ...own(),
      ...zone('evpn'),
      '/cluster/sdn/zones': [{ zone: 'z', type: 'evpn', exitnodes: 'n2' }],
      [`n2 ${RULES}`]: [forward('DROP')],
    },
    OUTSIDE,
    'unknown',
    'n2 forward',
  ],
  ['a guest reaches another node through its own', {}, { vmid: undefined, node: 'n2' }, 'blocked', 'n1 forward'],
  ['but its own node directly', {}, { vmid: undefined, node: 'n1' }, 'blocked', 'policy_in DROP'],
])('%s', async (_what, changes, args, verdict, by) => {
  const responses = { ...CLUSTER, ...changes };
  const { session } = stubCall((path, { node, vmid }) => {
    const response = responses[`${vmid ?? node} ${path}`] ?? responses[path] ?? [];
    if (response instanceof ApiError) throw response;
    return response;
  });
  const options = { form: 'structured', maxChars: 10_000 } as const;
  const { structured } = await runTool(explainFirewallPath, { source: '100', vmid: 101, port: 443, ...args }, session, options);
  expect(structured?.['verdict']).toMatchObject({ verdict, decided_by: expect.stringContaining(by) });
});
