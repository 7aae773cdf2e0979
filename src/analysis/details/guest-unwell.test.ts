/** What is said of a guest that runs, and of its innocent twin. */

import { expect, test } from 'vitest';
import { HOUR, NOW, task } from '../../../test/support/health-facts.ts';
import { historyOf, type Minutes } from '../../../test/support/histories.ts';
import { parseGuestConfig } from '../../pve/guests/read-guest-config.ts';
import { assembleNetwork, dhcp6Notes, missingAddressNotes } from '../../pve/guests/read-guest-network.ts';
import { withTasks } from '../../pve/metrics/explain.ts';
import { notableIn } from '../../pve/metrics/notable.ts';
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
