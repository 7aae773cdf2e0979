/** What is said of a guest that runs, and of its innocent twin. */

import { expect, test } from 'vitest';
import { digestOfRows, ordinaryDays, type Row } from '../../../test/support/digest.ts';
import { HOUR, NOW, task } from '../../../test/support/health-facts.ts';
import { historyOf, type Minutes } from '../../../test/support/histories.ts';
import { parseGuestConfig } from '../../pve/guests/read-guest-config.ts';
import { assembleNetwork, dhcp6Notes, missingAddressNotes } from '../../pve/guests/read-guest-network.ts';
import { withTasks } from '../../pve/metrics/explain.ts';
import { notableIn } from '../../pve/metrics/notable.ts';
import { warningsAtStart } from '../../pve/related-lines/guest-node-lines.ts';
import { lostDevicesOf } from '../../pve/related-lines/lost-devices.ts';
import { isRiskyMove } from '../placement/obstacles/cpu.ts';
import { decidingSettings } from './guest-settings.ts';
import { changedBeforeTrouble, ongoingTrouble, taskBeforeTrouble } from './guest-unwell.ts';

const vm = (values: Record<string, string>) => parseGuestConfig(values, 'qemu');
const SECURE = { bios: 'ovmf', efidisk0: 'a:b,pre-enrolled-keys=1', ostype: 'l26' };

test.each([
  ['Secure Boot on a VM that seems not to have booted', SECURE, true, false, 2],
  ['Secure Boot on a VM that booted', SECURE, false, true, 0],
  ['keys that SeaBIOS ignores', { ...SECURE, bios: 'seabios' }, true, false, 0],
  ['an emulated CPU of a VM that is unwell', { kvm: '0' }, false, true, 1],
  ['an emulated CPU of a VM that is well', { kvm: '0' }, false, false, 0],
  ['a frozen start', { freeze: '1' }, true, true, 2],
  ['a frozen start that was resumed', { freeze: '1' }, false, false, 0],
])('%s', (_, values, isUnbooted, isUnwell, count) => {
  expect(decidingSettings(vm(values), { isUnbooted, isUnwell })).toHaveLength(count);
});

test('long work at full CPU is trouble only if it does not come every day', () => {
  const target = { kind: 'guest', node: 'pve1', vmid: 140, type: 'qemu' } as const;
  const trouble = (isBusy: (ago: number) => boolean) => {
    const minutes: Minutes = (ago) => ({ cpu: isBusy(ago) ? 1 : 0.02 });
    const found = notableIn(target, historyOf('oldDay', minutes), historyOf('week', minutes));
    return ongoingTrouble(found.map((one) => withTasks(one, undefined)))?.kind;
  };
  expect([trouble((ago) => ago <= 2), trouble((ago) => ago % 24 <= 2)]).toEqual(['peak', undefined]);
});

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

test.each([
  ['host', 'Intel A', 'Intel B', true],
  ['host', 'Intel A', 'Intel A', false],
  ['host', 'Intel A', undefined, false],
  ['kvm64', 'Intel A', 'Intel B', false],
  ['kvm64', 'Intel A', 'AMD B', true],
])('a live migration with CPU type %s from %s to %s', (type, from, to, isRisky) => {
  const [own, other] = [from, to].map((model) => ({ model, flags: new Set<string>() }));
  expect(isRiskyMove(type, { own, other })).toBe(isRisky);
});

test('a snapshot is named only if it is recent and the guest is unwell', () => {
  const named = (ago: number, strains: string[]) => {
    const tasks = [task('qmsnapshot', { start: NOW - ago, end: NOW - ago + 5 })];
    return taskBeforeTrouble({ guest: { status: 'running' }, dossier: { tasks }, strains, history: [] }, NOW);
  };
  expect(named(HOUR, ['waits'])).toMatchObject({ type: 'qmsnapshot' });
  expect(named(HOUR, [])).toBeUndefined();
  expect(named(9 * HOUR, ['waits'])).toBeUndefined();
});

test('a USB device is lost if it left, or is given by an id that it no longer has', () => {
  const found = (ago: number, product: string): Row => [
    ago,
    `kernel: usb 3-1: New USB device found, idVendor=aaaa, idProduct=${product}`,
  ];
  const lost = (host: string, ...later: Row[]) => {
    const digest = digestOfRows([found(900, '0001'), [600, 'kernel: usb 3-1: USB disconnect, device number 4'], ...later]);
    return lostDevicesOf(vm({ usb0: `host=${host}` }), digest.usbLosses);
  };
  expect(lost('aaaa:0001', found(590, '0002'))).toEqual([{ key: 'usb0', id: 'aaaa:0001', port: '3-1', successor: 'aaaa:0002' }]);
  expect(lost('3-1')).toMatchObject([{ id: 'aaaa:0001', successor: undefined }]);
  expect(lost('3-1', found(590, '0002'))).toEqual([]);
  expect(lost('aaaa:0001', found(590, '0001'))).toEqual([]);
  expect(lost('bbbb:0001')).toEqual([]);
});

test("a kernel's warning belongs to a start if it came in its seconds, or is KVM's about all VMs", () => {
  const warned = (line: string, after: number, type: 'qemu' | 'lxc' = 'qemu') => {
    const digest = digestOfRows([...ordinaryDays(), [HOUR, `kernel: ${line}`, 4]]);
    const startedAt = (digest.news[0]?.first ?? 0) - after;
    return warningsAtStart(digest, digest.news, { guest: { type }, startedAt }).length;
  };
  const ofKvm = 'kvm: this host has a bad clock; guest time will not be reliable';
  expect(warned('widget: failed to map memory', 3)).toBe(1);
  expect(warned('widget: failed to map memory', 300)).toBe(0);
  expect(warned('L1TF CPU bug present and SMT on, data leak possible.', 3)).toBe(0);
  expect(warned(ofKvm, -900)).toBe(1);
  expect(warned(ofKvm, -900, 'lxc')).toBe(0);
});

test('a move is suspected only for a day, so a strain that lasts asks nothing for ever', () => {
  const isSuspected = (ago: number): boolean => {
    const lastChange = { time: NOW - ago };
    return changedBeforeTrouble(
      { guest: { status: 'running' }, dossier: { agent: undefined }, strains: ['waits'], history: [], lastChange },
      NOW,
    );
  };
  expect([isSuspected(HOUR), isSuspected(30 * HOUR)]).toEqual([true, false]);
});
