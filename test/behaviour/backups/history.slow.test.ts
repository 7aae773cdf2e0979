/** What follows from the history of backups, with the lists refused. */

import { beforeEach, describe, expect, test } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { WouldHang } from '../../../src/pve/api/hang-gate.ts';
import { DAY } from '../../../src/util/time/durations.ts';
import { BackupWorld } from '../../support/backup-world.ts';

const NONE = 'no-usable-backup-found';
let world: BackupWorld;
let job = {};
let guest = {};

beforeEach(() => {
  world = new BackupWorld();
  job = world.addJob('nightly', world.nas);
  guest = world.guest(101);
});

const row = async () => (await world.ask('check_backup_coverage', { vmid: 101 })).guests[0];
const state = async () => (await row()).state;
const findings = async (...check) => (await world.ask('check_health', { check })).findings ?? [];
const alarms = async (...check) => (await findings(...check)).filter(({ severity }) => severity !== 'info').map(({ id }) => id);
const newest = () => world.archivesOf(101)[0];
const logsRead = () => world.requests.filter(({ path }) => path.endsWith('/log'));

function failing(act) {
  guest.fails = true;
  const result = act();
  guest.fails = false;
  return result;
}

describe('a deletion', () => {
  test.each([
    ['nas', 3, 'covered', []],
    ['nas', 1, NONE, ['PVE-B10']],
    ['pbs', 9, 'covered', []],
    ['pbs', 3, 'hidden', []],
    ['pbs', 1, NONE, ['PVE-B10']],
  ])('of the newest backup on %s, which keeps %i', async (storage, keep, expected, ids) => {
    Object.assign(job, { storage: world[storage], keep });
    world.nights(5);
    world.delete(newest(), 'n2');
    expect([await state(), await alarms('B09', 'B10')]).toEqual([expected, ids]);
  });

  test('after a prune by hand leaves the older backups unknown', async () => {
    world.nights(2);
    world.addTask('n2', 'prunebackups', 'nas', []);
    expect(await state()).toBe('covered');
    world.delete(newest());
    expect(await state()).toBe('hidden');
  });

  test("whose log can't be read may have been of the newest backup", async () => {
    world.nights(2);
    const { upid } = world.delete(world.archivesOf(101)[1]);
    expect(await state()).toBe('covered');
    world.override = (_, params) => (params.upid === upid ? new ApiError('upstream', 'unreadable') : undefined);
    expect(await state()).toBe('hidden');
  });

  test("on a node whose tasks the token can't see is named as unread", async () => {
    world.nights();
    const ask = () => world.ask('check_backup_coverage', { vmid: 101 });
    expect(await ask()).not.toHaveProperty('coverage_why');
    world.override = (_, __, { path }) => (path === '/nodes/n2' ? { [path]: {} } : undefined);
    expect(await ask()).toMatchObject({ coverage_why: expect.stringContaining('n2') });
  });

  test('of a copy with the same name elsewhere changes nothing', async () => {
    job.storage = world.local;
    world.nights();
    world.delete({ ...newest(), storage: world.nas });
    world.delete({ ...newest() }, 'n2');
    expect(await state()).toBe('covered');
  });
});

test("a guest's tasks and timeline have its deletions, and only the runs that failed for it", async () => {
  failing(() => world.nights());
  const failed = world.tasks.find(({ status }) => status !== 'OK');
  world.guest(100).fails = true;
  world.nights();
  const { name } = newest();
  const deletion = world.delete(newest(), 'n2');
  const expected = [{ type: 'imgdel', why: expect.stringContaining(name) }, { upid: failed.upid }];
  expect((await world.ask('list_recent_tasks', { vmid: 101 })).tasks).toMatchObject(expected);
  expect((await world.ask('get_guest', { vmid: 101, sections: ['tasks'] })).tasks).toMatchObject(expected);
  const { events } = await world.ask('get_incident_timeline', { vmid: 101, since: '3d', fields: ['upid'] });
  expect(events.map(({ upid }) => upid)).toEqual(expect.arrayContaining([failed.upid, deletion.upid]));
});

test.each([100, 101])('guest %i has the backups of its VMID only while it is the guest in them', async (vmid) => {
  const stateOf = async () => (await world.ask('check_backup_coverage', { vmid })).guests[0].state;
  world.nights();
  world.restore(world.guest(vmid), world.archivesOf(vmid + 2)[0]);
  expect(await stateOf()).toBe('hidden');
  const [own] = world.archivesOf(vmid);
  world.restore(world.guest(vmid), own);
  expect(await stateOf()).toBe('covered');
  world.recreate(world.guest(vmid));
  world.nights(2);
  world.restore(world.guest(vmid), own);
  expect(await stateOf()).not.toBe('covered');
});

test('a volume is in the backups from the next run, and out of them from the next run', async () => {
  guest.savesData = false;
  world.nights();
  guest.savesData = true;
  expect(await row()).toMatchObject({ state: 'incomplete', excluded: ['mp0'] });
  expect(await alarms('B09', 'B10', 'B13')).toEqual([]);
  world.nights();
  guest.savesData = false;
  expect(await row()).toMatchObject({ state: 'covered', issues: [expect.stringContaining('mp0')] });
});

describe('a storage', () => {
  test.each([
    [{ name: 'renamed' }, 'covered'],
    [{ path: '/mnt/nas/' }, 'covered'],
    [{ path: '/mnt' }, 'hidden'],
    [{ type: 'pbs', path: undefined }, NONE],
    [{ path: '/mnt', 'content-dirs': 'iso=x,backup=nas/dump' }, 'covered'],
    [{ path: '/mnt', 'content-dirs': { iso: 'x', backup: 'nas/dump' } }, 'covered'],
    [{ path: '/mnt', 'content-dirs': { iso: 'nas/dump' } }, 'hidden'],
    [{ state: 'asleep' }, 'covered'],
    [{ state: 'disabled' }, 'covered'],
    [{ state: 'dead' }, 'unreachable'],
  ])('that now has %j', async (change, expected) => {
    world.nights(2);
    Object.assign(world.nas, change);
    expect(await state()).toBe(expected);
  });

  test.each(['asleep', 'disabled', 'dead'])('that is %s raises an alarm once its backups have stopped', async (how) => {
    world.nights(2);
    world.nas.state = how;
    expect(await row()).toHaveProperty('last_backup');
    expect(await alarms('B09')).toEqual([]);
    world.now += 40 * DAY;
    expect(await alarms('B09')).toEqual(['PVE-B09']);
  });

  test("that sleeps is no alarm until it doesn't wake up", async () => {
    world.nas.state = 'asleep';
    world.nights();
    world.backUpNow(guest, world.nas);
    expect([await state(), await alarms('B04')]).toEqual(['covered', []]);
    world.nas.state = 'dead';
    world.nights();
    world.nas.state = 'asleep';
    expect([await state(), await alarms('B04')]).toEqual(['unreachable', ['PVE-B04']]);
  });

  describe.each(['nas', 'pbs'])('such as %s', (storage) => {
    test.each([
      ['its node is blocked', new WouldHang('lost request', 'lvs hangs'), 'covered'],
      ['it would hang itself', new WouldHang('storage', 'Ceph is down'), 'unreachable'],
      ['it fails', new ApiError('upstream', 'not online'), 'unreachable'],
    ])("that isn't listed because %s", async (_, error, expected) => {
      job.storage = world[storage];
      world.nights();
      world.override = (path) => (path.endsWith('/prunebackups') ? error : undefined);
      expect(await state()).toBe(expected);
    });
  });

  test("that is gone is in the first line of its job's list", async () => {
    world.storages = [world.pbs];
    expect((await world.ask('list_backup_jobs')).summary).toMatch(/^Job nightly .*\bnas\b/);
  });
});

test('a job that writes to a directory raises an alarm only once it has stopped', async () => {
  job.storage = { name: 'none', path: '/srv', state: 'on' };
  job.row = { storage: undefined, dumpdir: '/srv/dump' };
  world.nights(3);
  for (const task of world.tasks) task.log = task.log.map((line) => line.replace('--storage none', '--dumpdir /srv/dump'));
  expect(await row()).toMatchObject({ state: 'hidden', backup_storage: '/srv/dump' });
  expect(await alarms('B09', 'B10')).toEqual([]);
  world.now += 3 * DAY;
  expect(await alarms('B09', 'B10')).toEqual(['PVE-B09']);
});

describe('a job', () => {
  test.each([[[101]], [[100, 101]]])('for %j fails and recovers by "Run now", but not by "Backup now"', async (vmids) => {
    job.vmids = vmids;
    world.nights();
    failing(() => world.backUpNow(guest, world.nas));
    expect(await alarms('B14')).toEqual([]);
    failing(() => world.nights());
    world.backUpNow(guest, world.nas);
    job.vmids = [...vmids, 102];
    expect(await alarms('B14')).toEqual(['PVE-B14']);
    world.runNow(job, 'anna@pve');
    expect(await alarms('B14', 'T01')).toEqual([]);
    expect((await world.ask('list_recent_tasks', { state: 'failed' })).tasks[0]).toHaveProperty('succeeded_later');
  });

  test('keeps its own streak beside jobs that start with it', async () => {
    const others = [world.addJob('a', world.pbs, { vmids: [100, 102] }), world.addJob('b', world.nas, { vmids: [100, 102] })];
    world.jobs.reverse();
    world.nights();
    failing(() => world.nights(11));
    others[0].enabled = false;
    failing(() => world.nights());
    expect(await findings('B14')).toMatchObject([{ on: ['nightly'], evidence: expect.stringMatching(/^12 /) }]);
  });

  test.each([
    ['nothing has run for nine days', () => Object.assign(world, { now: world.now + 9 * DAY }), 1],
    ['its storage has been renamed', () => Object.assign(world.nas, { name: 'renamed' }), 1],
    ['a token has run its command', () => world.runNow(job, 'root@pam!script'), 1],
    [
      'a script has saved one of its guests',
      () => world.run('n1', [world.guest(100)], job, '--all 1 --exclude 101,102 --quiet 1', {}),
      1,
    ],
    ['its next run has died', () => world.addTask('n1', 'vzdump', '', [], { status: 'unexpected status' }), 1],
    ['another job differs in its retention', () => world.addJob('other', world.nas, { keep: 9 }), 1],
    ['another job is just like it', () => world.addJob('other', world.nas), 0],
    ['it writes elsewhere now', () => Object.assign(job, { storage: world.pbs }), 0],
    ['it is disabled', () => Object.assign(job, { enabled: false }), 0],
  ])('that has failed, if %s', async (_, change, count) => {
    failing(() => world.nights());
    change();
    expect(await findings('B14')).toMatchObject(Array(count).fill({ on: ['nightly'] }));
  });

  test('owns a run without a command only if no other can be meant', async () => {
    world.nas.state = 'dead';
    world.nights();
    world.addJob('elsewhere', world.pbs);
    expect(await findings('B14')).toMatchObject([{ on: ['nightly'] }]);
    world.addJob('alike', world.nas, { keep: 9 });
    expect(await findings('B14')).toEqual([]);
  });

  test('that is new takes nothing from an old run without a command', async () => {
    world.addTask('n1', 'vzdump', '', [], { status: "can't acquire lock '/var/run/vzdump.lock' - got timeout" });
    world.now += 9 * DAY;
    expect(await alarms('B10', 'B14')).toEqual([]);
  });
});

test.each([
  ['nas', []],
  ['pbs', ['PVE-T01']],
])('a failed backup by hand to nas, and a later one to %s', async (storage, ids) => {
  failing(() => world.backUpNow(guest, world.nas));
  world.backUpNow(guest, world[storage]);
  expect(await alarms('T01')).toEqual(ids);
});

test.each([
  [101, true],
  [100, false],
])('a stale lock on 101, and a backup that died while saving %i', async (vmid, isBlamed) => {
  world.addTask('n1', 'vzdump', '', [`INFO: Starting Backup of VM ${vmid} (lxc)`], { status: 'unexpected status' });
  world.now += 2 * DAY;
  guest.lock = 'backup';
  expect((await findings('G01'))[0].evidence.includes('a backup was interrupted')).toBe(isBlamed);
});

test.each([
  ['Example', 'stale'],
  ['vzdump', 'covered'],
])('a %s archive whose run failed after its notes', async (kind, expected) => {
  world.nights();
  failing(() => world.nights(2));
  const { log } = world.tasks.find(({ node }) => node === 'n1');
  const at = log.findIndex((line) => line.startsWith('ERROR'));
  log.splice(at - 1, 1, log[at - 1].replace('vzdump', kind), 'INFO: adding notes to backup');
  expect(await state()).toBe(expected);
});

test.each([
  ["qmp command 'backup' failed - got timeout", []],
  ["qga command 'guest-fsfreeze-thaw' failed - got timeout", ['PVE-T05']],
])('a backup that failed after its thaw with: %s', async (error, ids) => {
  const log = ['INFO: Starting Backup of VM 100 (qemu)', "INFO: issuing guest-agent 'fs-thaw' command", `ERROR: VM 100 ${error}`];
  world.addTask('n1', 'vzdump', 100, [...log, `ERROR: Backup of VM 100 failed - VM 100 ${error}`], { status: 'job errors' });
  expect(await alarms('T05')).toEqual(ids);
});

test('a session reads one log for each job and node, and counts it only while its task is listed', async () => {
  world.nights(14);
  const session = world.connect();
  const states = async () => new Set((await world.ask('check_backup_coverage', {}, session)).guests.map((one) => one.state));
  await Promise.all([states(), world.ask('check_health', { area: ['backups'] }, session)]);
  expect(await states()).toEqual(new Set(['covered']));
  expect(logsRead()).toHaveLength(2);
  world.tasks = [];
  expect(await states()).toEqual(new Set(['hidden']));
});

test.each([
  ['a renamed file', 'copy.tar'],
  ["another cluster's backup of its VMID", 'vzdump-lxc-101-2026_05_01-12_00_00.tar'],
])('after a restore from %s, the name tells whether it is the same guest', async (_, name) => {
  world.nights();
  world.restore(guest, { ...newest(), name });
  world.migrate(guest);
  expect(await state()).toBe('covered');
  guest.name = 'other';
  expect(await state()).toBe('hidden');
});

test("a directory that takes a backup server's name doesn't get its snapshots", async () => {
  job.storage = world.pbs;
  world.nights();
  Object.assign(world.pbs, { type: 'nfs', path: '/mnt/new' });
  expect(await state()).toBe(NONE);
});

test('"Backup now" to a sleeping storage is no run of a job for that one guest', async () => {
  job.vmids = [101];
  world.nas.state = 'asleep';
  world.nights(2);
  world.backUpNow(guest, world.nas);
  expect(await alarms('B04', 'B14')).toEqual([]);
});

test('a second job that has stopped raises an alarm although its storage is disabled by day', async () => {
  const second = world.addJob('second', world.pbs);
  world.pbs.state = 'disabled';
  world.nights();
  second.enabled = false;
  world.nights(5);
  second.enabled = true;
  expect(await alarms('B15')).toEqual(['PVE-B15']);
});

describe("a guest's failed tasks", () => {
  const failed = () => world.ask('list_recent_tasks', { vmid: 101, state: 'failed' });

  test('are incomplete if a refused run may be that of its job', async () => {
    world.addJob('other', world.nas, { vmids: [100, 102] });
    expect(await failed()).toMatchObject({ coverage: 'complete' });
    world.nas.state = 'dead';
    world.nights();
    expect(await failed()).toMatchObject({ coverage: 'partial' });
  });

  test('leave out the runs that were refused before it was created', async () => {
    world.nas.state = 'dead';
    world.nights();
    expect((await failed()).tasks).toHaveLength(1);
    world.recreate(guest);
    expect((await failed()).tasks).toEqual([]);
  });

  test('are over once it is saved, although the job still fails on another', async () => {
    world.guest(100).fails = true;
    failing(() => world.nights());
    world.nights();
    expect((await failed()).tasks).toMatchObject([{ succeeded_later: expect.any(String) }]);
  });
});
