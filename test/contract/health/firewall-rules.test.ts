import { expect, test } from 'vitest';
import { walkChain } from '../../../src/models/firewall/chain.ts';
import { type LevelRules, parseFirewallRules } from '../../../src/pve/firewall/read-rules.ts';
import { NAMES, ranges } from '../../support/firewall-match.ts';
import { detail, details, type GivenFacts, guest } from '../../support/health-facts.ts';
import { expectUndecided, findingsOf, undecidedIn } from '../../support/undecided.ts';

const SSH = { type: 'in', action: 'ACCEPT', proto: 'tcp', dport: '22' };
const NEW = { negate: 1 };

test.each<[object, string]>([
  [{ ...SSH, digest: 'a', ipversion: 4, log: 'info', enable: 1, pos: 0 }, 'accept'],
  [{ ...SSH, ...NEW }, 'unknown'],
  [{ ...SSH, ...NEW, source: '10.0.0.0/8' }, 'unknown'],
  [{ ...SSH, type: 'both' }, 'unknown'],
  [{ ...SSH, action: 'LIMIT' }, 'unknown'],
  [{ type: 'group', action: 'ssh' }, 'accept'],
  [{ type: 'group', action: 'ssh', ...NEW }, 'unknown'],
  [{ ...SSH, ...NEW, enable: 0 }, 'drop'],
  [{ ...SSH, ...NEW, type: 'out' }, 'drop'],
  [{ ...SSH, ...NEW, dport: '80' }, 'drop'],
  [{ ...SSH, ...NEW, action: 'DROP' }, 'drop'],
])('SSH under the rule %j: %s', (row, expected) => {
  const policy = { key: 'policy_in', action: 'DROP' };
  const { outcome } = walkChain(
    { level: 'guest', rules: parseFirewallRules([row]), policy, direction: 'in', nic: undefined, names: NAMES },
    {
      packet: { family: 4, source: ranges('198.51.100.7'), dest: ranges('192.0.2.10'), proto: 'tcp', port: 22 },
      groups: new Map([['ssh', parseFirewallRules([SSH])]]),
    },
  );
  expect(outcome).toBe(expected);
});

function given(policy: string, ...rows: readonly object[]): GivenFacts {
  const firewall: LevelRules = { options: { enable: 1, policy_in: policy }, rules: parseFirewallRules(rows) };
  return { clusterFirewall: firewall, guestFirewalls: details(detail(guest(100), {}, { firewall })) };
}

test.each(['PVE-F08', 'PVE-F12'])('%s is undecided if an unknown rule opens the port, or may close it', (id) => {
  expectUndecided(id, given('DROP', SSH), given('DROP', { ...SSH, ...NEW }), 'negate');
  expectUndecided(id, given('DROP', SSH), given('DROP', { action: 'DROP', source: '10.0.0.0/8', ...NEW }, SSH), 'negate');
});

test.each(['PVE-F06', 'PVE-F07'])('%s is undecided if an unknown rule may drop all the rest', (id) => {
  expectUndecided(id, given('ACCEPT'), given('ACCEPT', { action: 'DROP', ...NEW }), 'negate');
});

test.each(['PVE-F06', 'PVE-F07', 'PVE-F08', 'PVE-F12'])('%s ignores unknown rules that are off or for another port', (id) => {
  const facts = given('ACCEPT', { action: 'DROP', enable: 0, ...NEW }, { ...SSH, dport: '80', ...NEW }, SSH);
  expect(findingsOf(id, facts)).toHaveLength(1);
  expect(undecidedIn(id, facts)).toEqual([]);
});
