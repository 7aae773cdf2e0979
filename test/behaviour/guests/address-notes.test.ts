import { expect, test } from 'vitest';
import { parseGuestConfig } from '../../../src/pve/guests/read-guest-config.ts';
import { assembleNetwork, dhcp6Notes, missingAddressNotes } from '../../../src/pve/guests/read-guest-network.ts';

test.each([
  ['ip=dhcp,ip6=dhcp', ['192.0.2.7'], 1],
  ['ip=dhcp', ['2001:db8::7'], 1],
  ['ip=dhcp,ip6=dhcp', ['192.0.2.7', '2001:db8::7'], 0],
  ['ip=dhcp,ip6=auto', ['192.0.2.7'], 0],
])('%s with the addresses %j', (setting, ips, notes) => {
  const { nics } = parseGuestConfig({ net0: `name=eth0,${setting}` }, 'lxc');
  const interfaces = [{ name: 'eth0', mac: undefined, addresses: ips.map((ip) => ({ ip, prefix: undefined })) }];
  const network = assembleNetwork(nics, { source: 'container', interfaces });
  expect([...missingAddressNotes(network), ...dhcp6Notes(network)]).toHaveLength(notes);
});
