/** Rare cases in which a single condition keeps the answer to "Can I restore it?" true. */

import { describe, expect, test } from 'vitest';
import { DAY } from '../../../src/util/time/durations.ts';
import { volumeOf } from '../../support/backup-world.ts';
import { NOW } from '../../support/home-lab.ts';
import { VolumeLab } from '../../support/volume-lab.ts';
import { fingerprintOf, RestoreWorld } from './restore-world.ts';

const [VM, CT] = [100, 101];

/** All guests have been backed up for three nights. */
function worldFor(view, { storage = 'nas', keep = 20, key } = {}) {
  const world = new RestoreWorld(view);
  world.pbs['encryption-key'] = key;
  world.addJob('nightly', world[storage], { keep });
  world.nights(3);
  return world;
}

async function rowOf(world, vmid) {
  const fields = ['vmid', 'can_restore', 'volid', 'today', 'state'];
  return (await world.tryToAsk('check_backup_coverage', { vmid, fields })).guests[0];
}

const lastBackupOf = (world, vmid) => volumeOf(world.guest(vmid).lastArchive);
const lastRunOn = (world, node) => world.tasks.find((task) => task.type === 'vzdump' && task.node === node);

/** The containers that an answer warns of restoring over. */
const warnedOf = ({ summary, notes = [] }) =>
  [...[summary, ...notes].join(' ').matchAll(/over container (\d+)/g)].map(([, vmid]) => Number(vmid));

describe('what a backup holds', () => {
  test('one that logged an error about its content gets no yes', async () => {
    const world = worldFor('lists');
    const { log } = lastRunOn(world, 'n1');
    log.splice(
      log.findIndex((line) => line.includes('Finished Backup of VM 100')),
      0,
      'ERROR: unable to freeze guest fs - busy',
    );
    expect([await rowOf(world, VM), await rowOf(world, 102)]).toMatchObject([{ can_restore: 'unknown' }, { can_restore: 'yes' }]);
  });

  test("many empty backups don't rule out an older one with a disk", async () => {
    const world = worldFor('lists');
    world.guest(VM).savesNoDisk = true;
    world.nights(12);
    expect((await rowOf(world, VM)).can_restore).not.toBe('no');
  });

  test('an empty backup gives way only to one that is known to hold a disk', async () => {
    const world = worldFor('lists');
    const withDisk = lastBackupOf(world, VM);
    world.guest(VM).hasNoDisk = true;
    world.nights();
    const forgotten = lastRunOn(world, 'n1');
    world.nights();
    world.tasks = world.tasks.filter((task) => task !== forgotten);
    expect(await rowOf(world, VM)).toMatchObject({ can_restore: 'yes', volid: withDisk });
  });

  test('the last logged backup with a disk gets no yes if a run that may have pruned it is unread', async () => {
    const world = worldFor('logs');
    const withDisk = world.guest(VM).lastArchive;
    world.guest(VM).savesNoDisk = true;
    world.nights();
    world.run('n1', [world.guest(VM), world.guest(CT)], { storage: world.nas, keep: 1 }, '100 101 --mode snapshot', {});
    world.nights();
    expect(world.archives).not.toContain(withDisk);
    expect(await rowOf(world, VM)).toMatchObject({ can_restore: 'unknown' });
  });

  test("a backup may have been made on the node that the guest has left, whose tasks can't be read", async () => {
    const world = new RestoreWorld('lists');
    world.addJob('others', world.nas, { exclude: [VM] });
    world.nights();
    world.guest(VM).savesData = false;
    world.backUpNow(world.guest(VM), world.nas);
    world.guest(VM).savesData = true;
    world.migrate(world.guest(VM));
    world.nights(30);
    world.fails = ({ path, node }) => path === '/nodes/{node}/tasks' && node === 'n1';
    expect(await rowOf(world, VM)).toMatchObject({ can_restore: 'unknown' });
  });

  test("a logged backup may have been deleted from a node whose tasks can't be read", async () => {
    const world = worldFor('logs');
    world.delete(world.guest(VM).lastArchive, 'n2');
    world.fails = ({ path, node }) => path === '/cluster/tasks' || (path === '/nodes/{node}/tasks' && node === 'n2');
    expect(await rowOf(world, VM)).toMatchObject({ can_restore: 'unknown' });
  });
});

describe("a backup's key", () => {
  function worldThatLostItsKey(view) {
    const world = worldFor(view, { storage: 'pbs', key: fingerprintOf(1) });
    world.pbs['encryption-key'] = undefined;
    return world;
  }

  test("can't be confirmed without the storages' settings", async () => {
    const world = worldThatLostItsKey('lists');
    world.fails = ({ path }) => path === '/storage';
    expect(await rowOf(world, VM)).toMatchObject({ can_restore: 'unknown' });
  });

  test("doesn't count if only another storage has it", async () => {
    const world = worldThatLostItsKey('lists');
    world.storages.push({ ...world.pbs, name: 'offsite', server: 'offsite.example', 'encryption-key': fingerprintOf(1) });
    expect(await rowOf(world, VM)).toMatchObject({ can_restore: 'unknown' });
  });

  test('is taken to be missing for the older backups too, of which nothing is known', async () => {
    const world = worldThatLostItsKey('preview');
    world.tasks = [lastRunOn(world, 'n1')];
    expect(await rowOf(world, VM)).toMatchObject({ can_restore: 'unknown', volid: lastBackupOf(world, VM) });
  });
});

describe('a failed restore', () => {
  const DAMAGED = 'restore failed - short vma extent';

  test('still counts after another that only lacked room', async () => {
    const world = worldFor('lists');
    for (const error of [DAMAGED, 'no space left on device']) world.failToRestore(world.guest(VM).lastArchive, 'n1', error);
    expect(await rowOf(world, VM)).toMatchObject({ can_restore: 'unknown' });
  });

  test("isn't cleared by a restore of another backup", async () => {
    const world = worldFor('lists');
    world.failToRestore(world.guest(VM).lastArchive, 'n1', DAMAGED);
    world.restore({ vmid: 901, type: 'qemu', node: 'n1' }, world.guest(102).lastArchive);
    expect(await rowOf(world, VM)).toMatchObject({ can_restore: 'unknown' });
  });

  test("from before the backup casts no doubt on it, even if its log can't be read", async () => {
    const world = worldFor('lists');
    world.failToRestore(world.guest(VM).lastArchive, 'n1', DAMAGED);
    world.nights();
    world.fails = ({ upid }) => upid?.includes('qmrestore');
    expect(await rowOf(world, VM)).toMatchObject({ can_restore: 'yes' });
  });
});

describe("a container whose configuration can't be read", () => {
  const isConfig = ({ path }) => path.includes('/lxc/');

  test('gets a warning and no yes if its job leaves out a volume', async () => {
    const world = new RestoreWorld('lists');
    world.guest(CT).savesData = false;
    world.addJob('nightly', world.nas);
    world.nights(2);
    world.fails = isConfig;
    const answer = await world.tryToAsk('check_backup_coverage', { vmid: CT });
    expect([answer.guests[0].can_restore, warnedOf(answer)]).toEqual(['unknown', [CT]]);
  });

  test.each([
    ['volume', [CT]],
    ['bind', []],
  ])('in no job, with a %s mount point that its log excludes, is warned of in %j', async (kind, vmids) => {
    const world = new RestoreWorld('lists');
    world.guest(CT).savesData = false;
    world.nights();
    const task = world.backUpNow(world.guest(CT), world.nas);
    task.log = task.log.map((line) => line.replace('excluding volume', `excluding ${kind}`));
    world.fails = isConfig;
    expect(warnedOf(await world.tryToAsk('check_backup_coverage', { vmid: CT }))).toEqual(vmids);
  });
});

test("a list of one guest's backups doesn't warn of another container", async () => {
  const world = worldFor('lists');
  world.guest(CT).savesData = false;
  const ask = (vmid) => world.tryToAsk('list_storage_content', { vmid, content: 'backup' });
  expect([warnedOf(await ask(CT)), warnedOf(await ask(103))]).toEqual([[CT], []]);
});

describe('a storage that gave no list', () => {
  test("may hold the only backup, if it is another node's own", async () => {
    const world = new RestoreWorld('lists');
    world.nights();
    world.backUpNow(world.guest(VM), world.local);
    world.migrate(world.guest(VM));
    world.nights(10);
    world.offline.add('n1');
    expect(await rowOf(world, VM)).toMatchObject({ can_restore: 'unknown' });
  });

  test("may be one that get_guest didn't ask", async () => {
    const world = new RestoreWorld('lists');
    world.nights();
    world.backUpNow(world.guest(VM), world.local);
    world.migrate(world.guest(VM));
    world.nights(10);
    const { restore } = await world.tryToAsk('get_guest', { vmid: VM });
    expect(restore.can_restore).toBe('unknown');
  });

  test("may be a disabled one, which only the storages' settings show", async () => {
    const world = worldFor('lists', { storage: 'pbs' });
    world.jobs = [];
    world.pbs.state = 'disabled';
    world.fails = ({ path }) => path === '/storage';
    expect(await rowOf(world, VM)).toMatchObject({ can_restore: 'unknown' });
  });
});

test("a removed guest isn't given the backup of an earlier guest with its VMID", async () => {
  const world = worldFor('lists');
  world.recreate(world.guest(VM));
  world.remove(world.guest(VM));
  const { orphans } = await world.tryToAsk('check_backup_coverage', { vmid: VM });
  expect(orphans.map(({ volid }) => volid)).toEqual([undefined]);
});

test("a destroyed guest's backups aren't unused if its VMID has been backed up since", async () => {
  const lab = new VolumeLab();
  lab.addGuest(100);
  for (const days of [8, 10])
    lab.addVolume(`local:backup/vzdump-qemu-110-2026_11_${29 - days}-02_00_00.vma.zst`, { ctime: NOW - days * DAY });
  lab.addTask('qmdestroy', 110, 9 * DAY);
  const { volumes, users_unknown: heldBack } = await lab.list({ unused: true });
  expect({ volumes, heldBack }).toMatchObject({ volumes: [], heldBack: [{ volumes: 2 }] });
});

describe("the alarm about a disabled job, while a share can't be listed,", () => {
  async function isInDoubt(world) {
    world.fails = ({ storage }) => storage === 'nas';
    const { findings } = await world.tryToAsk('check_health', { check: ['B02'] });
    expect(findings).toMatchObject([{ severity: 'critical' }]);
    return findings[0].evidence.includes("couldn't read");
  }

  function worldWithDisabledJob() {
    const world = worldFor('lists', { storage: 'pbs' });
    world.guests = world.guestsOf({ vmids: [VM, CT] });
    world.jobs[0].enabled = false;
    world.nights(3);
    return world;
  }

  test('is certain if no task has written to that share', async () => {
    expect(await isInDoubt(worldWithDisabledJob())).toBe(false);
  });

  test('is in doubt if a script saves the guests there', async () => {
    const world = worldWithDisabledJob();
    for (const guest of world.guests) world.backUpNow(guest, world.nas);
    expect(await isInDoubt(world)).toBe(true);
  });
});

test("a weekly script isn't taken to be nightly if it starts with a nightly job, and both save several guests", async () => {
  const world = new RestoreWorld('logs');
  world.guest(103).node = 'n1';
  world.addJob('others', world.pbs, { vmids: [102, 103] });
  world.addJob('stands for the script', world.nas, { vmids: [VM, CT], isWeekly: true });
  world.nights(24);
  world.jobs.pop();
  expect(await rowOf(world, VM)).toMatchObject({ state: 'no-job', today: 'fresh' });
});
