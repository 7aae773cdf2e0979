import { expect, test } from 'vitest';
import { backup, D, guest, H, NOW } from '../../../test/support/backup-facts.ts';
import { config, task } from '../../../test/support/health-facts.ts';
import { historyOf } from '../../../test/support/last-runs.ts';
import { isCopyOf, NO_CREATION_TIMES, otherGuestNameOn } from './copy.ts';
import { ownBackupsBeginAt } from './history/lineage.ts';
import { findOrphanBackups } from './orphans.ts';
import { creationTimeOf } from './read-creation-times.ts';

test("a copy is a guest's if it has its VMID and type, and isn't older than it", () => {
  const creationTimes = new Map([[100, NOW - D]]);
  const copies = [backup(H), backup(H, { type: undefined }), backup(H, { type: 'lxc' }), backup(H, { vmid: 101 }), backup(2 * D)];
  expect(copies.map((copy) => isCopyOf(copy, guest(), creationTimes))).toEqual([true, true, false, false, false]);
});

test("a VM's configuration says when it was created", () => {
  expect(creationTimeOf(config('qemu', { meta: 'creation-qemu=9.2.0,ctime=1000' }))).toBe(1_000);
});

test.each([
  ['a container', ['vzcreate', 'vzdestroy'], 5_000],
  ['a clone under a reused VMID', ['qmstart', 'qmdestroy'], 4_000],
  ['a restored VM, which keeps its older backups', ['qmrestore', 'qmdestroy'], 0],
  ['a restored container, which keeps its older backups', ['vzrestore', 'vzdestroy', 'vzcreate'], 3_000],
])('when %s was created, going by the tasks', (_, types, birth) => {
  const tasks = types.map((type, index) => task(type, { id: '100', start: 5_000 - index * 1_000, state: 'ok' }));
  expect(ownBackupsBeginAt(historyOf(tasks), guest(), [3_500])).toBe(birth);
});

test('a deletion that failed is no sign of a new guest', () => {
  expect(ownBackupsBeginAt(historyOf([task('qmdestroy', { id: '100', state: 'failed' })]), guest(), [])).toBe(0);
});

test.each([
  ['other-site-wiki', true],
  ['dns10', true],
  ['dns-2', true],
  ['pve1-dns-100', false],
  ['DNS', false],
  ['dns.example.org', false],
  ['pre-upgrade', false],
  ['before the move', false],
  ['pve1', false],
  ['100', false],
])('the note %j names another guest than dns: %s', (notes, isOther) => {
  expect(otherGuestNameOn(backup(H, { notes }), guest({ name: 'dns' }))).toBe(isOther ? notes : undefined);
});

test('orphans are grouped by guest and storage, and include backups of an earlier guest with a reused id', () => {
  const rows = [
    backup(H),
    backup(2 * H, { vmid: 777 }),
    backup(H, { vmid: 777 }),
    backup(H, { vmid: 777, storage: 'pbs' }),
    backup(H, { vmid: 100, type: 'lxc' }),
    backup(H, { vmid: undefined, type: undefined }),
  ];
  expect(
    findOrphanBackups(rows, [guest()], NO_CREATION_TIMES).map((o) => [o.vmid, o.type, o.storage, o.count, o.numberReused]),
  ).toEqual([
    [undefined, undefined, 'nas', 1, false],
    [100, 'lxc', 'nas', 1, true],
    [777, 'qemu', 'nas', 2, false],
    [777, 'qemu', 'pbs', 1, false],
  ]);
});
