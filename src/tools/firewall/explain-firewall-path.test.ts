import type { DemoRole } from 'fake-proxmox/types.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { worldOf } from '../../../test/support/demo-world.ts';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { recordOf, tableOf } from '../../../test/support/read-answer.ts';

describe('explain_firewall_path', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  const ask = async (args: Record<string, unknown>, role: DemoRole = 'auditor') => {
    const outcome = await callAs(h.demo, role, 'explain_firewall_path', args);
    return { ...outcome, ...recordOf(outcome.text, 'verdict') };
  };

  test.each<[string, Record<string, unknown>, string, string]>([
    [
      'a datacenter security group allows it',
      { source: '203.0.113.9', vmid: 100, port: 443 },
      'allowed',
      'rule 0.1 (group webserver: ACCEPT HTTPS)',
    ],
    ['a disabled rule in the group is skipped', { source: '203.0.113.9', vmid: 100, port: 8085 }, 'blocked', 'policy_in DROP'],
    ['an alias defined on the guest', { source: '198.51.100.7', vmid: 100, port: 22 }, 'allowed', 'from office'],
    ['any other source', { source: '198.51.100.8', vmid: 100, port: 22 }, 'blocked', 'policy_in DROP'],
    ["a source within a rule's network", { source: '192.0.2.77', vmid: 101, port: 5432 }, 'allowed', 'from 192.0.2.0/24'],
    [
      'only part of the source matches',
      { source: '192.0.0.0/16', vmid: 101, port: 5432 },
      'blocked, except from some sources',
      'except from 192.0.2.0/24',
    ],
    ['a rule with a missing alias is skipped', { source: '10.1.1.1', vmid: 101, port: 5432 }, 'blocked', 'policy_in DROP'],
    [
      "rules, but the guest's firewall is off (F-guest-off)",
      { source: 'any', vmid: 104, port: 6379 },
      'not filtered',
      "the guest's firewall is off",
    ],
    [
      'rules, but the interface is not filtered (F-nic-off)',
      { source: 'any', vmid: 111, port: 3389 },
      'not filtered',
      'net0 has firewall=0',
    ],
    ['open policy (F-open-policy)', { source: 'any', vmid: 120, port: 1 }, 'allowed', 'policy_in ACCEPT'],
    ['RDP from anywhere (F-open-rdp)', { source: 'any', vmid: 122, port: 3389 }, 'allowed', 'ACCEPT RDP'],
    ['a macro that covers two protocols', { source: '192.0.2.3', vmid: 122, port: 53, protocol: 'udp' }, 'allowed', 'ACCEPT DNS'],
    ['another protocol', { source: '192.0.2.3', vmid: 122, port: 3389, protocol: 'udp' }, 'blocked', 'policy_in DROP'],
    [
      'one of several interfaces',
      { source: '203.0.113.9', vmid: 112, port: 445, nic: 'net2' },
      'blocked',
      'rule 0 (DROP SMB on net2)',
    ],
    ['another interface', { source: '203.0.113.9', vmid: 112, port: 445, nic: 'net0' }, 'not filtered', 'net0 has firewall=0'],
    [
      'interfaces with different verdicts',
      { source: '203.0.113.9', vmid: 112, port: 445 },
      'depends on the interface',
      'blocked through ',
    ],
    ['every interface allows it', { source: '203.0.113.9', vmid: 112, port: 80 }, 'allowed', 'every interface lets it in'],
    ['from guest to guest', { source: '100', vmid: 101, port: 5432 }, 'allowed', 'guest 100 net0 outbound: rule 2 (ACCEPT)'],
    ['ping', { source: '203.0.113.9', vmid: 100, protocol: 'icmp' }, 'blocked', 'policy_in DROP'],
  ])('%s', async (_what, args, verdict, by) => {
    const { text, isError } = await ask(args);
    expect(isError, text).toBe(false);
    expect(recordOf(text, 'verdict')).toMatchObject({ verdict, decided_by: expect.stringContaining(by) });
    expect(text.split('\n')[0]).toContain(verdict === 'unknown' ? "Can't tell" : ` ${verdict}`);
    expect(text.length).toBeLessThan(3_000);
  });

  test('the path lists every rule up to the deciding one', async () => {
    const { text } = await ask({ source: '198.51.100.7', vmid: 100, port: 22 });
    expect(tableOf(text, 'path').map((r) => [r['rule'], r['result'], r['decides']])).toEqual([
      ['0.0', 'no-match', ''],
      ['0.1', 'no-match', ''],
      ['0.2', 'off', ''],
      ['1', 'match', 'yes'],
    ]);
    expect(text).toContain('Disconnected interfaces (link_down) were ignored: net1.');
    expect(text).toContain("whether they were loaded is not checked.\nNote: It could still be stopped by a sending node's rules");
  });

  test("the verdict is unknown, with a reason, if the auditor can't read a configuration", async () => {
    const { text } = await ask({ source: 'proxy.demo.example', name: 'nextcloud', port: 443 });
    expect(recordOf(text, 'verdict')['verdict']).toBe('unknown');
    expect(text).toMatch(/Hidden: configurations of containers .*VM\.Config\.Options on \/vms\/200/);
    expect(
      recordOf((await ask({ source: 'proxy.demo.example', name: 'nextcloud', port: 443 }, 'full')).text, 'verdict')['verdict'],
    ).toBe('allowed');
  });

  test('a scoped token gets no verdict past rules that it cannot read', async () => {
    const hidden = "Hidden: the datacenter firewall's status, security groups, aliases and IP sets: needs Sys.Audit on /";
    const group = await ask({ source: '203.0.113.9', vmid: 100, port: 443 }, 'scoped');
    expect(recordOf(group.text, 'verdict')).toMatchObject({
      verdict: 'unknown',
      decided_by: expect.stringContaining("the group's rules can't be read"),
    });
    expect(group.text).toContain(hidden);
    const off = await ask({ source: '203.0.113.9', vmid: 111, port: 3389 }, 'scoped');
    expect(recordOf(off.text, 'verdict')).toMatchObject({ verdict: 'unknown', decided_by: expect.stringContaining('forward') });
    expect(off.text).toContain(hidden);
  });

  test.each<[string, Record<string, unknown>, string, DemoRole]>([
    ['a guest that is not visible', { source: '10.0.0.1', vmid: 100, port: 1 }, "this token can't see it", 'noacl'],
    ['a missing port', { source: '10.0.0.1', vmid: 100 }, 'needs port', 'auditor'],
    ['a guest on a malformed node', { source: '10.0.0.1', vmid: 100, node: '../x', port: 1 }, 'bad-argument', 'auditor'],
    ['a missing guest', { source: '10.0.0.1', port: 1 }, 'Which guest?', 'auditor'],
    ['an invalid address', { source: '10.0.0.300', vmid: 100, port: 1 }, 'is not an address', 'auditor'],
    ['a misspelt source', { source: 'web-02', vmid: 101, port: 1 }, 'Did you mean web-01', 'auditor'],
    ['an unknown interface', { source: '10.0.0.1', vmid: 112, port: 1, nic: 'net9' }, 'It has net0, net1, net2, net3', 'auditor'],
    ['a source without an interface', { source: '103', vmid: 100, port: 1 }, 'Guest 103 has no network interface', 'auditor'],
    ['the guest itself as source', { source: '100', vmid: 100, port: 1 }, 'the same guest', 'auditor'],
    ['a guest on the offline node', { source: '10.0.0.1', vmid: 130, port: 1 }, 'pve3 is offline', 'auditor'],
  ])('%s is rejected', async (_what, args, message, role) => {
    const { text, isError } = await ask(args, role);
    expect(isError).toBe(true);
    expect(text).toContain(message);
  });

  test('requests are bounded, none go to the offline node, and no secrets are shown', async () => {
    const before = h.demo.requests.length;
    const { stats, text } = await ask({ source: '100', vmid: 101, port: 5432 });
    expect(stats.requests).toBeLessThanOrEqual(24);
    expect(h.demo.requests.slice(before).every((r) => !r.path.startsWith('/nodes/pve3'))).toBe(true);
    for (const canary of h.demo.canaries) expect(text).not.toContain(canary);
  });

  test('returns structured output', async () => {
    const { structured } = await h.call(
      'explain_firewall_path',
      { source: '203.0.113.9', vmid: 100, port: 443 },
      { form: 'structured' },
    );
    expect(structured).toMatchObject({
      verdict: { verdict: 'allowed', traffic: 'tcp/443' },
      path: [expect.anything(), { rule: '0.1', decides: 'yes' }],
    });
  });
});

describe('explain_firewall_path for a guest on a VNet', () => {
  const onVnet = async (nftables: 0 | 1, role: DemoRole = 'auditor') => {
    const h = await openHarness({ role });
    const world = worldOf(h.demo);
    const { firewall } = world.areas;
    const nodeScope = firewall.node.bind(firewall);
    Object.assign(firewall, { node: (node: string) => ({ ...nodeScope(node), options: { nftables } }) });
    return h;
  };

  test.each([
    [1, 443, 'allowed', 'VNet labnet: rule 0 (ACCEPT tcp port 443)'],
    [1, 80, 'blocked', 'VNet labnet: policy_forward DROP'],
    [0, 80, 'not filtered', 'the node does not use nftables, so VNet rules have no effect'],
  ] as const)('nftables %d, port %d: %s', async (nftables, port, verdict, by) => {
    const h = await onVnet(nftables);
    try {
      const { text } = await h.call('explain_firewall_path', { source: '203.0.113.9', vmid: 204, nic: 'net1', port });
      expect(recordOf(text, 'verdict')).toMatchObject({ verdict, decided_by: expect.stringContaining(by) });
    } finally {
      await h.close();
    }
  });
});
