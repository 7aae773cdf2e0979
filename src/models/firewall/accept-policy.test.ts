import { expect, test } from 'vitest';
import { NAMES } from '../../../test/support/firewall-match.ts';
import { rule } from '../../../test/support/health-facts.ts';
import { useOfAcceptPolicy } from './accept-policy.ts';

const ACCEPT_SSH = rule({ macro: 'SSH' });
const DROP_SSH = rule({ action: 'DROP', macro: 'SSH' });

test.each([
  ['ACCEPT SSH; DROP', 'closed', [ACCEPT_SSH, rule({ action: 'DROP' })]],
  ['ACCEPT SSH', 'mistaken', [ACCEPT_SSH]],
  ['ACCEPT SSH from one address; DROP SSH', 'selective', [{ ...ACCEPT_SSH, source: '198.51.100.7' }, DROP_SSH]],
  ['ACCEPT SSH on one interface; DROP SSH', 'selective', [{ ...ACCEPT_SSH, iface: 'net1' }, DROP_SSH]],
  ['DROP from one network', 'open', [rule({ action: 'DROP', source: '203.0.113.0/24' })]],
])('with the rules %s, the policy ACCEPT is %s', (_, use, rules) => {
  expect(useOfAcceptPolicy(rules, NAMES, [])).toBe(use);
});
