import { expect, test } from 'vitest';
import { guestOs } from './guest-os.ts';
import { parseOsInfo } from './read-agent.ts';
import { parseGuestConfig } from './read-guest-config.ts';

test.each([
  ['qemu', 'win11', 'Windows 11/2022/2025'],
  ['qemu', 'l26', 'Linux'],
  ['qemu', 'other', 'other'],
  ['qemu', 'win12', 'win12'],
  ['lxc', 'debian', 'Debian Linux'],
] as const)('the OS type of a %s guest, %s, is named %s', (type, ostype, name) => {
  expect(guestOs(parseGuestConfig({ ostype }, type))).toEqual({ name, source: 'configured' });
});

test("the agent's report wins, unless it names nothing", () => {
  const config = parseGuestConfig({ ostype: 'l26' }, 'qemu');
  expect(guestOs(config, parseOsInfo({ result: { name: 'FreeBSD' } }))).toEqual({ name: 'FreeBSD', source: 'reported' });
  expect(guestOs(config, parseOsInfo({}))?.source).toBe('configured');
});

test('a guest without an OS type or a report has no OS', () => {
  expect(guestOs(parseGuestConfig({}, 'qemu'))).toBeUndefined();
  expect(guestOs(undefined)).toBeUndefined();
});
