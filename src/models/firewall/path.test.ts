import { describe, expect, test } from 'vitest';
import { NAMES, ranges } from '../../../test/support/firewall-match.ts';
import { rule } from '../../../test/support/health-facts.ts';
import type { FirewallRule } from '../../pve/firewall/read-rules.ts';
import type { FirewallNames } from './names.ts';
import { type GuestSide, type PathFacts, tracePath, type VnetSide } from './path.ts';

function side(extra: Partial<GuestSide> = {}): GuestSide {
  return {
    label: 'guest 100',
    nic: 'net0',
    nicFirewall: true,
    linkDown: false,
    options: { enable: 1 },
    rules: [],
    names: NAMES,
    ipfilter: undefined,
    ...extra,
  };
}

function vnet(extra: Partial<VnetSide> = {}): VnetSide {
  return { label: 'VNet lab', options: { enable: 1 }, rules: [], nftables: true, names: NAMES, ...extra };
}

function trace(extra: Partial<PathFacts> = {}) {
  return tracePath({
    packet: { family: 4, source: ranges('198.51.100.7'), dest: ranges('192.0.2.10'), proto: 'tcp', port: 22 },
    datacenterOn: true,
    groups: new Map<string, readonly FirewallRule[] | 'hidden'>([
      ['ssh', [rule({ macro: 'SSH' })]],
      ['empty', []],
      ['dark', 'hidden'],
    ]),
    names: NAMES,
    from: undefined,
    vnets: [],
    routers: [],
    to: side(),
    ...extra,
  });
}

const group = (name: string, extra: Partial<FirewallRule> = {}): FirewallRule => rule({ type: 'group', action: name, ...extra });
const to = (rules: FirewallRule[], extra: Partial<GuestSide> = {}) => ({ to: side({ rules, ...extra }) });

describe('verdict', () => {
  test.each<[string, Partial<PathFacts>, string, string]>([
    [
      'the datacenter firewall is off',
      { datacenterOn: false, ...to([rule({ action: 'DROP' })]) },
      'not filtered',
      'datacenter firewall is off',
    ],
    [
      "the guest's firewall is off",
      to([rule({ action: 'DROP' })], { options: { enable: 0 } }),
      'not filtered',
      "the guest's firewall is off",
    ],
    ['the firewall is off if no options are set', to([], { options: {} }), 'not filtered', "the guest's firewall is off"],
    ['the interface is not filtered', to([], { nicFirewall: false }), 'not filtered', 'net0 has firewall=0'],
    ['the default policy drops', to([]), 'blocked', 'policy_in DROP'],
    ['a policy that accepts', to([], { options: { enable: 1, policy_in: 'ACCEPT' } }), 'allowed', 'policy_in ACCEPT'],
    ['a policy that rejects', to([], { options: { enable: 1, policy_in: 'REJECT' } }), 'blocked', 'policy_in REJECT'],
    ['a rule accepts', to([rule({ macro: 'SSH', pos: 3 })]), 'allowed', 'rule 3 (ACCEPT SSH)'],
    ['the first matching rule wins', to([rule({ action: 'DROP' }), rule({ pos: 1 })]), 'blocked', 'rule 0 (DROP)'],
    ['a disabled rule is skipped', to([rule({ action: 'DROP', enabled: false }), rule({ pos: 1 })]), 'allowed', 'rule 1'],
    ['a rule with errors is skipped', to([rule({ errors: 'source: no such alias' })]), 'blocked', 'policy_in'],
    ['a rule in a group matches', to([group('ssh', { pos: 2 })]), 'allowed', 'rule 2.0 (group ssh: ACCEPT SSH)'],
    ['a disabled group is skipped', to([group('ssh', { enabled: false })]), 'blocked', 'policy_in'],
    ['a group for another interface is skipped', to([group('ssh', { iface: 'net1' })]), 'blocked', 'policy_in'],
    ['an empty group is skipped', to([group('empty')]), 'blocked', 'policy_in'],
    ['a missing group is skipped', to([group('gone')]), 'blocked', 'policy_in'],
    ["a group that can't be read", to([group('dark')]), 'unknown', "the group's rules can't be read"],
    ['a rule with an unknown macro', to([rule({ macro: 'Frobnicate' })]), 'unknown', 'macro Frobnicate'],
    ['unknown macro, but the policy agrees', to([rule({ macro: 'Frobnicate', action: 'DROP' })]), 'blocked', 'policy_in DROP'],
    [
      'an unknown macro does not matter after the deciding rule',
      to([rule({}), rule({ pos: 1, macro: 'Frobnicate', action: 'DROP' })]),
      'allowed',
      'rule 0',
    ],
    ['an unknown action', to([rule({ action: 'TARPIT' })]), 'unknown', 'TARPIT'],
    ["options that can't be read", to([], { options: undefined }), 'unknown', "options can't be read"],
    ["rules that can't be read", to([], { rules: undefined }), 'unknown', "rules can't be read"],
    ["an interface that can't be read", to([], { nicFirewall: undefined }), 'unknown', "configuration can't be read"],
    [
      "an interface that can't be read, but the guest's firewall is off",
      to([], { nicFirewall: undefined, options: {} }),
      'not filtered',
      'is off',
    ],
    ['the interface is unplugged', { datacenterOn: false, ...to([], { linkDown: true }) }, 'blocked', 'unplugged'],
    [
      "if the datacenter switch can't be read, a block is uncertain",
      { datacenterOn: undefined, ...to([]) },
      'unknown',
      'if it is: guest 100 net0 inbound: policy_in DROP',
    ],
    [
      "if the datacenter switch can't be read, allowed traffic is still allowed",
      { datacenterOn: undefined, ...to([rule()]) },
      'allowed',
      'rule 0',
    ],
  ])('%s', (_what, facts, verdict, by) => {
    const result = trace(facts);
    expect(result.verdict).toBe(verdict);
    expect(result.by).toContain(by);
  });
});

test('does not claim that the policy applies if an earlier rule might match', () => {
  const last = (rules: FirewallRule[]) => trace(to(rules)).levels.at(-1)?.steps.at(-1)?.why;
  expect(last([rule({ macro: 'Frobnicate' })])).toMatchInlineSnapshot(`"applies if no rule matches"`);
  expect(last([rule({ macro: 'HTTPS' })])).toBe('no rule matched');
});

describe('leaving the source guest', () => {
  const open = side({ rules: [rule()] });
  test.each<[string, Partial<GuestSide>, string, string]>([
    ['the default policy allows it', {}, 'allowed', 'policy_out ACCEPT'],
    [
      'a policy that drops',
      { options: { enable: 1, policy_out: 'DROP' } },
      'blocked',
      'guest 200 net0 outbound: policy_out DROP',
    ],
    [
      'an outgoing rule rejects it',
      { rules: [rule({ type: 'out', action: 'REJECT', dest: '192.0.2.0/24' })] },
      'blocked',
      'REJECT to 192.0.2.0/24',
    ],
    ['incoming rules do not count', { rules: [rule({ action: 'DROP' })] }, 'allowed', 'policy_out'],
    ['the interface is not filtered', { nicFirewall: false }, 'allowed', 'guest 100 net0 inbound: rule 0'],
    ['the IP filter forbids its address', { ipfilter: 'no' }, 'blocked', 'IP filter'],
    [
      "the IP filter forbids its address, and the rules can't be read",
      { ipfilter: 'no', rules: undefined },
      'blocked',
      'IP filter',
    ],
    ['the IP filter allows its address', { ipfilter: 'yes' }, 'allowed', 'policy_out'],
    ['the IP filter is unknown', { ipfilter: 'unknown' }, 'unknown', 'IP filter'],
    [
      'the IP filter is unknown, but a rule blocks anyway',
      { ipfilter: 'unknown', rules: [rule({ type: 'out', action: 'DROP' })] },
      'blocked',
      'rule 0',
    ],
    ['the interface is unplugged', { linkDown: true }, 'blocked', 'unplugged'],
    ["options that can't be read", { options: undefined }, 'unknown', "options can't be read"],
  ])('%s', (_what, from, verdict, by) => {
    const result = trace({ from: side({ label: 'guest 200', ...from }), to: open });
    expect(result.verdict).toBe(verdict);
    expect(result.by).toContain(by);
  });

  test("traffic blocked at the target is blocked, even if the source's firewall can't be read", () => {
    expect(trace({ from: side({ options: undefined }), to: side() }).verdict).toBe('blocked');
  });

  test('traffic is not filtered if neither end filters', () => {
    expect(trace({ from: side({ nicFirewall: false }), to: side({ options: {} }) }).verdict).toBe('not filtered');
  });
});

describe('through a VNet', () => {
  const open = side({ nicFirewall: false });
  test.each<[string, Partial<VnetSide>, string, string]>([
    ['its firewall is off', { options: {} }, 'not filtered', "VNet's firewall is off"],
    [
      'without nftables its rules do nothing',
      { nftables: false, rules: [rule({ type: 'forward', action: 'DROP' })] },
      'not filtered',
      'does not use nftables',
    ],
    ['unknown whether the node uses nftables', { nftables: undefined }, 'unknown', 'nftables'],
    ['a forward rule drops it', { rules: [rule({ type: 'forward', action: 'DROP', macro: 'SSH' })] }, 'blocked', 'DROP SSH'],
    ['its forward policy drops it', { options: { enable: 1, policy_forward: 'DROP' } }, 'blocked', 'policy_forward DROP'],
    ['open by default', {}, 'allowed', 'policy_forward ACCEPT'],
    ["options that can't be read", { options: undefined }, 'unknown', "can't be read"],
  ])('%s', (_what, extra, verdict, by) => {
    const result = trace({ vnets: [vnet(extra)], to: open });
    expect(result.verdict).toBe(verdict);
    expect(result.by).toContain(by);
  });
});

describe('checks before the rules', () => {
  const blacklisting = (content: 'hidden' | string[]) => ({
    ...NAMES,
    set: (scope: 'dc' | 'guest', name: string) =>
      scope === 'dc' && name === 'blacklist'
        ? content === 'hidden'
          ? content
          : content.map((cidr) => ({ cidr, nomatch: false }))
        : NAMES.set(scope, name),
  });

  test("a blacklisted sender is dropped at any filtered interface, even if the guest's firewall is off", () => {
    const names = blacklisting(['198.51.100.0/24']);
    expect(trace({ names, ...to([rule()]) })).toMatchObject({ verdict: 'blocked', by: expect.stringContaining('blacklist') });
    expect(trace({ names, ...to([], { options: {} }) }).verdict).toBe('blocked');
    expect(trace({ names, ...to([], { nicFirewall: false }) }).verdict).toBe('not filtered');
    expect(trace({ names: blacklisting(['203.0.113.0/24']), ...to([rule()]) }).verdict).toBe('allowed');
    expect(trace({ names: blacklisting('hidden'), ...to([rule()]) }).verdict).toBe('unknown');
    expect(trace({ names: blacklisting('hidden'), ...to([]) }).verdict).toBe('blocked');
  });

  test('for traffic from anywhere, blacklisted senders are mentioned as the exception', () => {
    const names = blacklisting(['198.51.100.0/24']);
    const packet = { family: 4, source: ranges('0.0.0.0/0'), dest: ranges('192.0.2.10'), proto: 'tcp', port: 22 } as const;
    const exception = 'but packets from addresses in';
    const but = expect.stringContaining(exception);
    expect(trace({ packet, names, ...to([rule()]) })).toMatchObject({ verdict: 'allowed', by: but });
    expect(trace({ packet, names, ...to([], { options: {} }) })).toMatchObject({ verdict: 'not filtered', by: but });
    expect(trace({ packet, names, ...to([]) }).by).not.toContain(exception);
  });

  test("the verdict for a blacklisted sender is unknown if the interface can't be read", () => {
    const names = blacklisting(['198.51.100.0/24']);
    expect(trace({ names, ...to([], { options: {}, nicFirewall: undefined }) }).verdict).toBe('unknown');
  });

  test("the verdict for a guest with its firewall off is unknown if the blacklist can't be read", () => {
    const hidden = blacklisting('hidden');
    const result = trace({ names: hidden, ...to([], { options: {} }) });
    expect(result).toMatchObject({ verdict: 'unknown', by: expect.stringContaining('blacklist') });
    expect(result.by).toContain("the guest's firewall is off");
    expect(result.levels.flatMap((l) => l.steps).some((step) => step.decides)).toBe(false);
    expect(trace({ names: hidden, ...to([], { options: {}, nicFirewall: false }) }).verdict).toBe('not filtered');
  });

  test('DHCP is allowed unless the dhcp option is off', () => {
    const packet = { family: 4, source: ranges('192.0.2.1'), dest: ranges('192.0.2.10'), proto: 'udp', port: 68 } as const;
    expect(trace({ packet, ...to([]) })).toMatchObject({ verdict: 'allowed', by: expect.stringContaining('DHCP') });
    expect(trace({ packet, ...to([], { options: { enable: 1, dhcp: 0 } }) }).verdict).toBe('blocked');
  });
});

test('lists evaluated rules in order, including disabled rules but not rules for the other direction', () => {
  const { levels } = trace(
    to([rule({ enabled: false }), rule({ pos: 1, type: 'out' }), group('ssh', { pos: 2 }), rule({ pos: 3 })]),
  );
  expect(levels[0]?.steps.map((s) => [s.rule, s.result, s.decides])).toEqual([
    ['0', 'off', false],
    ['2.0', 'match', true],
  ]);
});

describe('a source that a rule covers only in part', () => {
  const packet = { family: 4, source: ranges('10.0.0.0/8'), dest: ranges('192.0.2.10'), proto: 'tcp', port: 22 } as const;
  const withSet = (name: string, entries: ReturnType<FirewallNames['set']>): FirewallNames => ({
    ...NAMES,
    set: (scope, wanted) => (wanted === name ? entries : NAMES.set(scope, wanted)),
  });
  const office = rule({ source: '10.1.2.0/24', pos: 1 });

  test('the hole in a dropped set is left for later rules', () => {
    const names = withSet('lab', [
      { cidr: '10.1.0.0/16', nomatch: false },
      { cidr: '10.1.2.0/24', nomatch: true },
    ]);
    const rules = [rule({ action: 'DROP', source: '+dc/lab' }), office];
    expect(trace({ packet, ...to(rules, { names }) }).verdict).toBe('blocked, except from some sources');
  });

  test("a block list gives no verdict if the datacenter's firewall may be off", () => {
    const rules = [rule({ action: 'DROP', source: '10.1.0.0/16' }), rule({ pos: 1 })];
    expect(trace({ packet, datacenterOn: undefined, ...to(rules) }).verdict).toBe('unknown');
  });

  test("an allow list gives none if the blacklist can't be read", () => {
    expect(trace({ packet, names: withSet('blacklist', 'hidden'), ...to([office]) }).verdict).toBe('unknown');
  });
});
