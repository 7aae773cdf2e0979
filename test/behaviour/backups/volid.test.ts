/** The backup to restore, where the lists are refused and only the logs name it. */

import { beforeEach, describe, expect, test } from 'vitest';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { BackupWorld, volumeOf } from '../../support/backup-world.ts';
import { tableOf } from '../../support/read-answer.ts';
import { toolNamed } from '../../support/tool-named.ts';

let world: BackupWorld;
let job = {};

beforeEach(() => {
  world = new BackupWorld();
  job = world.addJob('nightly', world.nas);
});

const row = async (vmid = 101) => (await world.ask('check_backup_coverage', { vmid })).guests[0];
const newest = (vmid = 101) => volumeOf(world.archivesOf(vmid)[0]);

test.each(['nas', 'pbs', 'local'])('coverage and get_guest name the last backup on %s', async (storage) => {
  job.storage = world[storage];
  world.nights(2);
  for (const vmid of [100, 101]) {
    const { backups } = await world.ask('get_guest', { vmid, sections: ['backups'] });
    expect([(await row(vmid)).volid, backups[0].volid]).toEqual([newest(vmid), newest(vmid)]);
  }
});

test('a run that failed for one guest counts for the others, and its unfinished archive is not named', async () => {
  world.nights();
  const [failedGuestsLast, otherGuestsFirst] = [newest(101), newest(100)];
  world.guest(101).fails = true;
  world.nights();
  expect(newest(100)).not.toBe(otherGuestsFirst);
  expect([(await row(101)).volid, (await row(100)).volid]).toEqual([failedGuestsLast, newest(100)]);
});

test.each([
  [3, 1],
  [1, 0],
])('after the last backup is deleted, with %i kept, only one that is left is named', async (keep, leftCount) => {
  job.keep = keep;
  world.nights(2);
  world.delete(world.archivesOf(101)[0]);
  const left = world.archivesOf(101).map(volumeOf);
  expect(left).toHaveLength(leftCount);
  expect((await row()).volid).toBe(left[0]);
});

test("an earlier guest's backup is not named", async () => {
  world.nights();
  world.recreate(world.guest(101));
  expect((await row()).volid).toBeUndefined();
});

test('a renamed storage is named as it is today', async () => {
  world.nights();
  world.nas.name = 'renamed';
  expect((await row()).volid).toMatch(/^renamed:backup\/vzdump-lxc-101-/);
});

test('a backup in a plain directory has no volume id', async () => {
  world.jobs = [];
  world.addJob('dump', world.local);
  world.override = (path) =>
    path === '/cluster/backup' ? [{ id: 'dump', enabled: 1, all: 1, schedule: '02:00', dumpdir: '/mnt/usb/dump' }] : undefined;
  const { log } = world.backUpNow(world.guest(101), { ...world.local, name: 'usb', path: '/mnt/usb' });
  log[0] = log[0].replace('--storage usb', '--dumpdir /mnt/usb/dump');
  const { last_backup: time, volid } = await row();
  expect([time, volid]).toEqual([expect.any(String), undefined]);
});

test("the archive of a backup provider's plugin has no known volume id", async () => {
  const task = world.backUpNow(world.guest(101), world.pbs);
  task.log = task.log.map((line) => line.replace(/Proxmox Backup Server archive .*/, "borg archive 'pve-lxc-101-2026'"));
  const { last_backup: time, volid } = await row();
  expect([time, volid]).toEqual([expect.any(String), undefined]);
});

test('a backup on the local storage of a former node comes with that node', async () => {
  job.storage = world.local;
  world.nights();
  expect((await row()).backup_node).toBeUndefined();
  world.migrate(world.guest(101));
  expect(await row()).toMatchObject({ node: 'n2', volid: newest(), backup_node: 'n1' });
});

test("a removed guest's last backup is named", async () => {
  world.nights(2);
  world.remove(world.guest(101));
  const { orphans } = await world.ask('check_backup_coverage', { vmid: 101 });
  expect(orphans.map(({ volid }) => volid)).toEqual([newest()]);
});

describe.each([
  [{}, false],
  [{ state: 'covered' }, false],
  [{ vmid: 101 }, true],
  [{ node: 'n1' }, true],
  [{ fields: ['volid'] }, true],
])('asked with %j', (args, isInText) => {
  const tool = toolNamed('check_backup_coverage');

  test(`the text ${isInText ? 'has' : 'leaves out'} the volume id, and structured output has it`, async () => {
    world.nights();
    const { text } = await runTool(tool, args, world.connect(), { form: 'text', maxChars: 10_000 });
    const { guests } = await world.ask(tool.name, args);
    expect(tableOf(text).some(({ volid }) => volid === newest())).toBe(isInText);
    expect(guests.map(({ volid }) => volid)).toContain(newest());
  });
});

test("an earlier guest's backup is not named if its storage has been out of reach ever since", async () => {
  world.nights(2);
  const lastLogged = newest(100);
  world.nas.state = 'dead';
  world.recreate(world.guest(101));
  world.nights(10);
  expect([(await row(100)).volid, (await row(101)).volid]).toEqual([lastLogged, undefined]);
});

test('an old backup is not named if a run whose log is unknown may have pruned it', async () => {
  job.keep = 1;
  world.nights();
  const listed = [...world.tasks];
  world.nights();
  world.tasks = listed;
  world.nights();
  world.delete(world.archivesOf(101)[0]);
  expect([world.archivesOf(101), (await row()).volid]).toEqual([[], undefined]);
});
