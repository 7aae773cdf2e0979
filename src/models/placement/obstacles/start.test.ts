import { expect, test } from 'vitest';
import { askSmall } from '../../../../test/support/ask-small-cluster.ts';
import { modelFrom, type SmallCluster, type SmallGuest } from '../../../../test/support/small-cluster.ts';
import { parseGuestConfig } from '../../../pve/guests/read-guest-config.ts';
import { judgeMigration } from '../migration.ts';
import type { PlacementFacts } from '../model.ts';
import { predictNodeLoss } from '../node-loss.ts';
import { planReboot } from '../reboot.ts';

const NODE = { unreachable: ['dead'], flags: 'avx2' };
const CLUSTER: SmallCluster = {
  nodes: { n1: NODE, n2: NODE, n3: NODE },
  storages: [
    { storage: 'off', type: 'nfs', shared: 1, disable: 1 },
    { storage: 'old', type: 'dir', disable: 1 },
    { storage: 'dead', type: 'nfs', shared: 1 },
    { storage: 'far', type: 'nfs', shared: 1, nodes: 'n4' },
    { storage: 'isos', type: 'nfs', shared: 1, content: 'iso' },
  ],
  zones: [{ zone: 'away', type: 'simple', nodes: 'n4' }],
  vnets: [{ vnet: 'remote', zone: 'away' }],
  mappings: { pci: [{ id: 'gpu', map: ['node=n4'] }] },
};
const DELETED_IMAGE = { ide2: 'nas:iso/gone.iso,media=cdrom' };
const ALL_YES = { reboot: 'yes', live: 'yes', offline: 'yes', recovery: 'yes' };
const ALL_NO = { reboot: 'no', live: 'no', offline: 'no', recovery: 'no' };

function predict(guest: SmallGuest, facts: Partial<PlacementFacts> = {}) {
  const lostImages = new Map([[100, parseGuestConfig(DELETED_IMAGE, 'qemu').disks]]);
  const model = modelFrom({ ...CLUSTER, guests: { 100: guest } }, { lostImages, allStorages: true, ...facts });
  const [recovery] = predictNodeLoss(model, 'n1').recoveries;
  if (recovery === undefined) throw new Error('no guest');
  const { live, offline } = judgeMigration(model, recovery.guest);
  const reboot = planReboot({ model, node: 'n1', policy: 'conditional', findings: [] }).verdict;
  return { reboot, live, offline, recovery: recovery.verdict };
}

test.each<[string, Record<string, unknown>, string]>([
  ['a deleted image', DELETED_IMAGE, 'yes'],
  ['a missing bridge', { net0: 'virtio=A,bridge=vmbr7' }, 'yes'],
  ['a zone of other nodes', { net0: 'virtio=A,bridge=remote' }, 'yes'],
  ['too many CPUs', { cores: 64 }, 'yes'],
  ['a disabled share', { scsi1: 'off:b' }, 'no'],
  ['a disabled local storage', { scsi1: 'old:b' }, 'no'],
  ['an unreachable storage', { scsi1: 'dead:b' }, 'no'],
  ['a storage of other nodes', { scsi1: 'far:b' }, 'no'],
  ['a removed storage', { scsi1: 'removed:b' }, 'no'],
  ["a storage that doesn't allow disks", { scsi1: 'isos:b' }, 'no'],
  ['a mapping of other nodes', { hostpci0: 'mapping=gpu' }, 'no'],
])('%s hinders every start that meets it', (_name, config, movesIfStopped) => {
  expect(predict({ ha: 'started', config })).toEqual(ALL_NO);
  expect(predict({ ha: 'started', pending: config })).toEqual({ ...ALL_NO, live: 'yes' });
  expect(predict({ status: 'stopped', config })).toMatchObject({ offline: movesIfStopped, recovery: 'no' });
});

test.each<[string, SmallGuest, typeof ALL_YES]>([
  ['a harmless pending change', { pending: { cores: 2 } }, ALL_YES],
  ['an image that is attached as a disk', { config: { scsi1: 'isos:iso/a.img' } }, ALL_YES],
  ['more memory than any node has', { memory: 300 }, ALL_NO],
  ['as much pending memory', { pending: { memory: 300 * 1024 } }, { ...ALL_NO, live: 'yes' }],
  ['a pending CPU type that no node runs', { pending: { cpu: 'x86-64-v4' } }, { ...ALL_NO, live: 'yes' }],
  ['a pending fix', { config: DELETED_IMAGE, pending: { ide2: 'none,media=cdrom' } }, { ...ALL_YES, live: 'no' }],
  ['a lock that HA and a boot clear', { lock: 'backup' }, { ...ALL_NO, reboot: 'yes', recovery: 'yes' }],
  ['a lock that only HA clears', { lock: 'snapshot' }, { ...ALL_NO, recovery: 'yes' }],
  ['a lock that stays', { lock: 'create' }, ALL_NO],
  ["HA's error state", { ha: 'error' }, ALL_NO],
])('%s', (_name, guest, expected) => {
  expect(predict({ ha: 'started', ...guest })).toEqual(expected);
});

test('unread changes and images cast doubt on a planned start', () => {
  const guest = { ha: 'started', config: { ide2: 'nas:iso/a.iso,media=cdrom' } };
  const coldStarts = { reboot: 'unknown', offline: 'unknown' };
  expect(predict(guest, { pending: new Map() })).toEqual({ ...coldStarts, live: 'yes', recovery: 'yes' });
  expect(predict(guest, { hasUnlistedImages: true })).toEqual({ ...coldStarts, live: 'unknown', recovery: 'unknown' });
});

test('get_guest says that a stopped guest moves to nodes where it would fail', async () => {
  const guests = { 100: { status: 'stopped', config: DELETED_IMAGE } };
  const { structured } = await askSmall({ guests }, 'get_guest', { vmid: 100, sections: ['migration'] });
  expect(structured).toMatchObject({ migration: { offline_migration: 'yes', ha_recovery: 'no' } });
  expect(structured?.['summary']).toContain("but wouldn't work on n2, n3");
});
