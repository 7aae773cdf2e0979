/** "Can I restore it?" where a node is offline, a loss is old, or a list names a container's backups. */

import { describe, expect, test } from 'vitest';
import { volumeOf } from '../../support/backup-world.ts';
import { RestoreWorld } from './restore-world.ts';

const [VM, CT] = [100, 101];

/** All guests have been backed up for three nights. */
function worldFor(view, storage, job = {}, container = {}) {
  const world = new RestoreWorld(view);
  Object.assign(world.guest(CT), container);
  world.addJob('nightly', world[storage], job);
  world.nights(3);
  return world;
}

const rowOf = async (world, vmid) => (await world.tryToAsk('check_backup_coverage', { vmid })).guests[0];
const warnsOfOverwriting = ({ summary, notes = [] }) => /restor\w+ over (?:a )?container/i.test([summary, ...notes].join(' '));

test("get_guest leaves the verdict open while an offline node's own storage may hold a backup", async () => {
  const world = worldFor('lists', 'local');
  world.migrate(world.guest(VM));
  world.offline.add('n1');
  const { restore } = await world.tryToAsk('get_guest', { vmid: VM });
  expect([restore.can_restore, (await rowOf(world, VM)).can_restore]).toEqual(['unknown', 'unknown']);
});

test.each([
  ['backup', true],
  ['iso', false],
])("a lost node's answer names a disabled storage only if it is for backups: %s", async (content, isNamed) => {
  const world = worldFor('lists', 'pbs');
  Object.assign(world.pbs, { state: 'disabled', content });
  world.offline.add('n1');
  const { summary } = await world.tryToAsk('get_node_status', { node: 'n1' });
  expect(summary.includes('pbs (disabled)')).toBe(isNamed);
});

describe.each(['preview', 'lists'])('with %s', (view) => {
  test.each([10, 20])('a disk that was lost %i nights ago is found in the last backup that holds it', async (nights) => {
    const world = worldFor(view, 'nas', { keep: 30 });
    const withDisk = volumeOf(world.guest(VM).lastArchive);
    world.guest(VM).hasNoDisk = true;
    world.nights(nights);
    const { guests } = await world.tryToAsk('check_backup_coverage', {});
    const { restore } = await world.tryToAsk('get_guest', { vmid: VM });
    for (const row of [await rowOf(world, VM), guests.find(({ vmid }) => vmid === VM), restore])
      expect(row).toMatchObject({ can_restore: 'yes', volid: withDisk });
  });

  test("a VM that never had a disk keeps its yes, and doesn't cost a log for each backup", async () => {
    const world = new RestoreWorld(view);
    world.guest(VM).hasNoDisk = true;
    world.addJob('nightly', world.nas, { keep: 30 });
    world.nights(25);
    expect(await rowOf(world, VM)).toMatchObject({ can_restore: 'yes', volid: volumeOf(world.guest(VM).lastArchive) });
    expect(world.requests.filter(({ path }) => path.endsWith('/log')).length).toBeLessThanOrEqual(9);
  });
});

test("a backup's log shows what a restore over the container deletes, if nothing else can", async () => {
  const world = worldFor('lists', 'nas', {}, { savesData: false });
  world.fails = ({ path }) => /included_volumes|\/lxc\//.test(path);
  const answer = await world.tryToAsk('check_backup_coverage', { vmid: CT });
  expect([answer.guests[0].can_restore, warnsOfOverwriting(answer)]).toEqual(['unknown', true]);
});

describe("a list of one container's backups warns of restoring over it", () => {
  const listOf = (world, vmid) => world.tryToAsk('list_storage_content', { vmid, content: 'backup' });

  test('if its volume was included only after the last backup', async () => {
    const world = worldFor('lists', 'nas', {}, { savesData: false });
    world.guest(CT).savesData = true;
    expect([await listOf(world, CT), await listOf(world, VM)].map(warnsOfOverwriting)).toEqual([true, false]);
  });

  test('if its node is offline', async () => {
    const world = worldFor('lists', 'nas', {}, { savesData: false });
    world.offline.add('n1');
    expect([await listOf(world, CT), await listOf(world, VM)].map(warnsOfOverwriting)).toEqual([true, false]);
  });

  test('but not if it has only a root disk', async () => {
    const world = worldFor('lists', 'nas');
    const { override } = world;
    const rootOnly = [{ key: 'rootfs', value: 'tank:subvol-101-disk-0,size=8G' }];
    world.override = (path, ...rest) => (path.endsWith('/pending') ? rootOnly : override(path, ...rest));
    expect(warnsOfOverwriting(await listOf(world, CT))).toBe(false);
  });

  test('on a backup server', async () => {
    const world = worldFor('server', 'pbs', {}, { savesData: false });
    const snapshotsOf = (vmid) => world.tryToAsk('list_backup_snapshots', { vmid });
    expect([await snapshotsOf(CT), await snapshotsOf(VM)].map(warnsOfOverwriting)).toEqual([true, false]);
  });
});

test("get_guest doesn't put a storage's backups in doubt for the note on one of them", async () => {
  const world = worldFor('lists', 'nas');
  const nightly = volumeOf(world.guest(VM).lastArchive);
  world.backUpNow(world.guest(VM), world.nas);
  const manual = volumeOf(world.guest(VM).lastArchive);
  const { override } = world;
  const withNote = (row) => ({ ...row, notes: row.volid === manual ? 'test' : `g${row.vmid}` });
  world.override = (path, ...rest) =>
    path.endsWith('/content') ? override(path, ...rest).map(withNote) : override(path, ...rest);
  const { restore, summary } = await world.tryToAsk('get_guest', { vmid: VM, sections: ['backups'] });
  expect([restore.volid, /backups on nas are in doubt/.test(summary)]).toEqual([nightly, false]);
});
