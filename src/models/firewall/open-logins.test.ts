import { expect, test } from 'vitest';
import { iface, rule } from '../../../test/support/health-facts.ts';
import { UNREAD_NAMES } from './names.ts';
import { openLogins } from './open-logins.ts';

test.each([
  [0, []],
  [1, ['203.0.113.2']],
])('if everyone is in the set management, and a rule drops all, nftables=%i leaves open: %j', (nftables, open) => {
  const uplink = iface('vmbr0', 'bridge', { addresses: ['203.0.113.2/24'], gateways: ['203.0.113.1'], ports: ['eno1'] });
  const contents = new Map([['management', [{ cidr: '0.0.0.0/0', nomatch: false }]]]);
  const addresses = openLogins({
    networks: new Map([['n1', { interfaces: [uplink], pending: undefined }]]),
    clusterFirewall: { options: { enable: 1 }, rules: [rule({ action: 'DROP' })] },
    nodeFirewalls: new Map([['n1', { options: { nftables }, rules: [] }]]),
    firewallNames: { ...UNREAD_NAMES, sets: new Set(contents.keys()), contents },
  });
  expect(addresses).toEqual(open);
});
