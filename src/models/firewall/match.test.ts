import { describe, expect, test } from 'vitest';
import { NAMES, ranges } from '../../../test/support/firewall-match.ts';
import { rule } from '../../../test/support/health-facts.ts';
import type { FirewallRule } from '../../pve/firewall/read-rules.ts';
import { macroPatterns } from './macros.ts';
import { matchRule, type Packet, sourceInSet } from './match.ts';
import { scopesOf } from './names.ts';
import { protoName } from './ports.ts';

const PACKET: Packet = { family: 4, source: ranges('198.51.100.7'), dest: ranges('192.0.2.10'), proto: 'tcp', port: 22 };
const match = (r: Partial<FirewallRule>, packet: Partial<Packet> = {}, nic = 'net0', direction: 'in' | 'out' = 'in') =>
  matchRule(rule(r), { ...PACKET, ...packet }, NAMES, direction, nic).result;

describe('matching a rule', () => {
  test.each<[string, Partial<FirewallRule>, Partial<Packet>, string]>([
    ['without conditions', {}, {}, 'match'],
    ['disabled', { enabled: false }, {}, 'off'],
    ['with errors, so the firewall skips it', { errors: 'source: no such alias' }, {}, 'ignored'],
    ['for the other direction', { type: 'out' }, {}, 'no-match'],
    ['on this interface', { iface: 'net0' }, {}, 'match'],
    ['on another interface', { iface: 'net1' }, {}, 'no-match'],
    ['protocol', { proto: 'tcp' }, {}, 'match'],
    ['protocol by number', { proto: '6' }, {}, 'match'],
    ['another protocol', { proto: 'udp' }, {}, 'no-match'],
    ['port', { proto: 'tcp', dport: '22' }, {}, 'match'],
    ['port in a list with a range', { proto: 'tcp', dport: '80,20:25' }, {}, 'match'],
    ['another port', { proto: 'tcp', dport: '80' }, {}, 'no-match'],
    ['port by name', { proto: 'tcp', dport: 'ssh' }, {}, 'match'],
    ['a less common service', { proto: 'tcp', dport: 'nfs' }, { port: 2049 }, 'match'],
    ['protocol ip, which is every protocol', { proto: 'ip' }, {}, 'match'],
    ['port 0, which is every port', { proto: 'tcp', dport: '0' }, {}, 'match'],
    ['an ICMP type as the port', { proto: 'icmp', dport: 'echo-request' }, { proto: 'icmp', port: undefined }, 'match'],
    ['ICMP type 0 as the port', { proto: 'icmp', dport: '0' }, { proto: 'icmp', port: undefined }, 'no-match'],
    ['port by unknown name', { proto: 'tcp', dport: 'gopher' }, {}, 'unknown'],
    ['a port without a protocol, which iptables rejects', { dport: '22' }, {}, 'ignored'],
    ['any client port', { proto: 'tcp', sport: '1024:65535' }, {}, 'match'],
    ['a server port as source port', { proto: 'tcp', sport: '53' }, {}, 'no-match'],
    ['some client ports', { proto: 'tcp', sport: '40000:50000' }, {}, 'unknown'],
    ['macro', { macro: 'SSH' }, {}, 'match'],
    ['macro name in lower case', { macro: 'ssh' }, {}, 'match'],
    ['another macro', { macro: 'HTTP' }, {}, 'no-match'],
    ['an unknown macro', { macro: 'Frobnicate' }, {}, 'unknown'],
    ['macro with several patterns', { macro: 'DNS' }, { proto: 'udp', port: 53 }, 'match'],
    ['ping', { macro: 'Ping' }, { proto: 'icmp', port: undefined }, 'match'],
    [
      'ping over IPv6',
      { macro: 'Ping' },
      { family: 6, proto: 'icmpv6', port: undefined, source: ranges('2001:db8::1'), dest: [] },
      'match',
    ],
    ['another ICMP type', { proto: 'icmp', icmpType: 'timestamp-request' }, { proto: 'icmp', port: undefined }, 'no-match'],
    ['source address', { source: '198.51.100.7' }, {}, 'match'],
    ['source network', { source: '198.51.100.0/24' }, {}, 'match'],
    ['one of several sources', { source: '10.0.0.1,198.51.100.7' }, {}, 'match'],
    ['source range', { source: '198.51.100.1-198.51.100.9' }, {}, 'match'],
    ['another source', { source: '203.0.113.0/24' }, {}, 'no-match'],
    ['a source of the other address family', { source: '2001:db8::/32' }, {}, 'no-match'],
    ['only part of the source', { source: '198.51.100.0/25' }, { source: ranges('198.51.100.0/24') }, 'partly'],
    ['one of the possible sources', { source: '198.51.100.7' }, { source: ranges('198.51.100.7', '10.0.0.1') }, 'unknown'],
    ['an unknown source', { source: '198.51.100.7' }, { source: [] }, 'unknown'],
    ['an unknown destination', { dest: '192.0.2.10' }, { dest: [] }, 'unknown'],
    [
      'an unknown destination does not matter if the port differs',
      { dest: '192.0.2.10', proto: 'tcp', dport: '80' },
      { dest: [] },
      'no-match',
    ],
    ['destination', { dest: '192.0.2.0/24' }, {}, 'match'],
    ['datacenter alias', { source: 'dc/office' }, {}, 'match'],
    ['alias without prefix', { source: 'office' }, {}, 'match'],
    ['guest alias', { source: 'guest/own' }, { source: ranges('192.0.2.99') }, 'match'],
    ['alias of the other address family', { source: 'dc/six' }, {}, 'no-match'],
    ['alias that does not exist', { source: 'dc/nowhere' }, {}, 'ignored'],
    ["alias that can't be read", { source: 'dc/secret' }, {}, 'unknown'],
    ['IP set', { source: '+dc/management' }, { source: ranges('10.20.0.5') }, 'match'],
    ['address excluded from an IP set', { source: '+dc/management' }, { source: ranges('10.20.0.99') }, 'no-match'],
    ['alias in an IP set', { source: '+management' }, {}, 'match'],
    ['guest IP set', { dest: '+guest/local' }, {}, 'match'],
    ['IP set that does not exist', { source: '+nope' }, {}, 'ignored'],
    ["IP set that can't be read", { source: '+dc/dark' }, {}, 'unknown'],
    ['IP set generated by SDN', { source: '+sdn/lab-all' }, {}, 'unknown'],
  ])('%s', (_what, r, packet, result) => {
    expect(match(r, packet)).toBe(result);
  });

  test('outgoing traffic is matched only by outgoing rules', () => {
    expect(match({ type: 'out' }, {}, 'net0', 'out')).toBe('match');
    expect(match({ type: 'in' }, {}, 'net0', 'out')).toBe('no-match');
  });
});

test("a name without a prefix can be the guest's or the datacenter's", () => {
  expect(scopesOf('dc/Office')).toEqual({ scopes: ['dc'], name: 'office' });
  expect(scopesOf('guest/x')).toEqual({ scopes: ['guest'], name: 'x' });
  expect(scopesOf('x')).toEqual({ scopes: ['guest', 'dc'], name: 'x' });
});

test('reports whether the source is in an IP set', () => {
  expect(sourceInSet(PACKET, 'dc', 'management', NAMES)).toBe('yes');
  expect(sourceInSet({ ...PACKET, source: ranges('203.0.113.1') }, 'dc', 'management', NAMES)).toBe('no');
  expect(sourceInSet(PACKET, 'dc', 'dark', NAMES)).toBe('unknown');
  expect(sourceInSet(PACKET, 'dc', 'blacklist', NAMES)).toBe('missing');
});

test.each([
  ['17', 'udp'],
  ['IPv6-ICMP', 'icmpv6'],
  ['58', 'icmpv6'],
  ['gre', 'gre'],
  ['47', 'gre'],
  ['50', 'esp'],
])('protocol %s is %s', (given, name) => {
  expect(protoName(given)).toBe(name);
});

test('macros match their ports', () => {
  for (const [macro, port] of [
    ['Web', 443],
    ['PBS', 8007],
    ['RDP', 3389],
    ['Ceph', 6900],
    ['SMB', 445],
  ] as const)
    expect(match({ macro }, { port }), macro).toBe('match');
  expect(macroPatterns('SMB', 4)?.length).toBe(4);
});
