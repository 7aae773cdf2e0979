import { expect, test } from 'vitest';
import { isBackupServer, withScheme } from '../../../src/cli/setup/ask-connection.ts';

const [PBS, PVE, ACME] = ['CN=a, O=Proxmox Backup Server', 'CN=a, O=Proxmox Virtual Environment', 'CN=a'];

test.each([
  ['a:9000', { 9000: PBS }, true],
  ['a:8007', { 8007: ACME }, true],
  ['a:8007', {}, true],
  ['a', { 8007: ACME }, true],
  ['a', { 8006: ACME, 8007: PBS }, false],
  ['a:8007', { 8007: PVE }, false],
  ['a:9000', { 9000: ACME, 8007: PBS }, false],
  ['a', {}, false],
])('%s with the certificates %j is a backup server: %s', async (typed, subjects, expected) => {
  const inspect = async (url: string) => {
    const subject = subjects[new URL(url).port];
    return subject === undefined ? { state: 'failed' } : { state: 'untrusted', leaf: { subject } };
  };
  expect(await isBackupServer(withScheme(typed), inspect)).toBe(expected);
});

test('an address without a scheme gets https, and http stays what it is', () => {
  expect(withScheme('pve1, 192.0.2.1:8006,http://a')).toBe('https://pve1,https://192.0.2.1:8006,http://a');
});
