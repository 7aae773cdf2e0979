import { expect, test } from 'vitest';
import { adviseOnOneAddress } from './one-address.ts';

const adviceFor = (addresses: number, nodes: number, origin) =>
  adviseOnOneAddress({ name: 'prod', origin, targets: Array(addresses).fill({}), nodes: Array(nodes).fill({}) });

test.each([
  ['two addresses', 2, 3, 'settings file'],
  ['a standalone node', 1, 1, 'settings file'],
  ['the demo', 1, 3, undefined],
])('there is no advice for %s', (_, addresses, nodes, origin) => {
  expect(adviceFor(addresses, nodes, origin)).toBeUndefined();
});

test.each([
  ['settings file', [], true],
  ['environment', ['PROXMOX_URL', 'PROXMOX_TLS_FINGERPRINT'], true],
  ['configuration file', ['clusters.prod.urls', 'clusters.prod.fingerprints'], false],
])('for one address in the %s, it names %j', (origin, settings, advisesSetup) => {
  const { text, commands } = adviceFor(1, 2, origin);
  expect(text.match(/PROXMOX_\w+|clusters\.prod\.\w+/g) ?? []).toEqual(settings);
  expect(commands.some((command) => command.endsWith(' setup'))).toBe(advisesSetup);
});
