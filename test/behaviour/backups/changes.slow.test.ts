/** The verdicts on backups after everyday changes. */

import { beforeEach, describe, expect, test } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { DAY, HOUR } from '../../../src/util/time/durations.ts';
import { BackupWorld } from '../../support/backup-world.ts';
import { ReportWorld } from '../../support/report-world.ts';

type Job = ReturnType<BackupWorld['addJob']>;

let world: BackupWorld;
let nightly: Job;

beforeEach(() => {
  world = new BackupWorld();
  nightly = world.addJob('nightly', world.nas);
});

const coverageOf = (vmid) => world.ask('check_backup_coverage', { vmid });
const stateOf = async (vmid) => (await coverageOf(vmid)).guests[0].state;
const findings = async (...check) => (await world.ask('check_health', { check })).findings ?? [];
const countLogs = () => world.requests.filter(({ path }) => path.endsWith('/log')).length;
const seconds = (time) => Date.parse(time) / 1000;

/** Lets the token list the backups on nas. */
function listBackups(archives = () => world.archives) {
  const rowOf = ({ vmid, type, time, name }) => ({ vmid, type, ctime: time, volid: `nas:backup/${name}`, mark: 'keep' });
  world.override = (path, { storage }) => {
    if (!path.endsWith('/prunebackups')) return undefined;
    return storage === 'nas' ? archives().map(rowOf) : [];
  };
}

describe('a removed guest', () => {
  let guest: BackupWorld['guests'][number];
  beforeEach(() => {
    world.nights(3);
    guest = world.guest(100);
    world.remove(guest);
  });

  test.each([false, true])('has its last backup, weeks later too (listed: %s)', async (isListed) => {
    if (isListed) listBackups();
    world.nights(30);
    const { orphans } = await coverageOf(100);
    expect(orphans.map(({ newest }) => seconds(newest))).toEqual([guest.lastArchive.time]);
    expect(countLogs()).toBeLessThan(5);
  });

  test('has none that were deleted', async () => {
    for (const archive of world.archivesOf(100)) world.delete(archive);
    expect((await coverageOf(100)).orphans).toEqual([]);
  });

  test("isn't offered the backup of an earlier guest with its VMID", async () => {
    listBackups();
    expect((await coverageOf(100)).summary).toContain('backup to restore');
    world.remove(guest);
    expect((await coverageOf(100)).summary).not.toContain('backup to restore');
  });

  test("isn't offered an unusable backup", async () => {
    world.tasks = [];
    listBackups(() => [{ ...guest.lastArchive, time: world.now + 9 * DAY }]);
    expect((await coverageOf(100)).summary).not.toContain('backup to restore');
  });

  test('has its logged backup named while that storage is away', async () => {
    world.nas.state = 'dead';
    expect((await coverageOf(100)).summary).toMatch(/old, on nas/);
  });

  test('has the volumes named that its backup lacks', async () => {
    const other = Object.assign(world.guest(102), { savesData: false });
    world.nights();
    world.remove(other);
    expect((await coverageOf(102)).summary).toContain('scsi1');
  });

  test('is never one that is only hidden, or that has left no trace', async () => {
    await expect(coverageOf(999)).rejects.toThrow('not-found');
    const taken = new ApiError('upstream', 'taken', { status: 400, reason: 'VM 100 already exists' });
    world.override = (path) => (path === '/cluster/nextid' ? taken : undefined);
    await expect(coverageOf(100)).rejects.toThrow('forbidden');
  });

  test('is pointed to by the error of get_guest', async () => {
    await expect(world.ask('get_guest', { vmid: 100 })).rejects.toThrow('check_backup_coverage vmid=100');
  });

  describe.each([{ status: 'no space left' }, { status: 'RUNNING', endtime: undefined }])(
    'with a restore that is $status',
    (row) => {
      test.each([
        [100, 'covered'],
        [102, 'hidden'],
      ])('from a backup of %i is %s', async (source, state) => {
        world.guests.push(guest);
        Object.assign(world.restore(guest, world.archivesOf(source)[0]).row, row);
        expect(await stateOf(100)).toBe(state);
      });
    },
  );
});

test("a failed restore of an earlier guest's backup doesn't give that backup to today's guest", async () => {
  world.nights();
  world.recreate(world.guest(101));
  world.restore(world.guest(101), world.archivesOf(101)[0]).row.status = 'CT is running';
  expect(await stateOf(101)).toBe('hidden');
});

describe.each([
  ['list', { vmids: [100, 101] }, { vmids: [100, 101, 102] }],
  ['list, without a guest on its node', { vmids: [103, 104] }, { vmids: [102, 103, 104] }],
  ['exclusions', { exclude: [102] }, { exclude: [] }],
  ['pool', { pool: 'lab', vmids: [100, 101] }, { vmids: [100, 101, 102] }],
])("a guest that joins a weekly job by the job's %s", (_, before, after) => {
  function join() {
    const weekly = world.addJob('weekly', world.pbs, { isWeekly: true, ...before });
    world.nights(16);
    for (const guest of world.guestsOf(Object.assign(weekly, after))) guest.pool = weekly.pool;
    return weekly;
  }

  test('raises no alarm if another job saves it', async () => {
    join();
    expect(await findings('B09', 'B10', 'B15')).toEqual([]);
  });

  test.each([false, true])('warns as waiting if it has no backup (listed: %s)', async (isListed) => {
    nightly.exclude = [102];
    if (isListed) listBackups();
    join();
    const waiting = { id: 'PVE-B10', severity: 'warning', evidence: expect.stringContaining('next run') };
    expect(await findings('B09', 'B10', 'B14')).toMatchObject([waiting]);
  });

  test('is missed once the job has stopped running', async () => {
    const weekly = Object.assign(join(), { enabled: false });
    world.nights(7);
    weekly.enabled = true;
    expect(await findings('B15')).toMatchObject([{ severity: 'warning', evidence: expect.stringContaining('102') }]);
  });
});

test("a guest that joins a nightly job keeps its weekly job's limit until the night", async () => {
  nightly.exclude = [102];
  world.addJob('weekly', world.pbs, { isWeekly: true });
  world.nights(10);
  nightly.exclude = [];
  expect(await stateOf(102)).toBe('covered');
});

test('a nightly job fails while its share is away, and the weekly one that was not due does not', async () => {
  world.addJob('weekly', world.nas, { isWeekly: true, keep: 9 });
  world.nights(7);
  world.nas.state = 'dead';
  world.nights(4);
  expect(await findings('B14')).toMatchObject([{ severity: 'critical', on: ['nightly'] }]);
  const { jobs, summary } = await world.ask('list_backup_jobs');
  expect(jobs.map(({ last_result }) => last_result)).toEqual(['failed', 'ok']);
  expect(summary).toMatch(/^Job nightly is failing/);
});

test("a job's result isn't ok without a recent run that was read", async () => {
  const result = async () => (await world.ask('list_backup_jobs')).jobs[0].last_result;
  world.nights();
  expect(await result()).toBe('ok');
  world.override = (path, { node }) =>
    path.endsWith('/tasks') && node === 'n2' ? new ApiError('upstream', 'failed') : undefined;
  expect(await result()).toBe('unknown');
  world.override = () => undefined;
  world.offline.add('n2');
  world.nights(2);
  expect(await result()).toBe('unknown');
  world.now += 2 * DAY;
  expect(await result()).toBe('no recent run');
});

test('a disk on another bus is still in its backup, and a new one in its place is not', async () => {
  world.nights();
  world.guest(100).dataKey = 'virtio1';
  expect(await stateOf(100)).toBe('covered');
  const disks = { scsi0: 'tank:root-100', virtio1: 'tank:data-100', scsi1: 'tank:new' };
  const children = Object.entries(disks).map(([key, name]) => ({ id: `100:${key}`, name, included: 1 }));
  const responses = {
    included_volumes: { children: [{ id: 100, children }] },
    pending: Object.entries(disks).map(([key, value]) => ({ key, value })),
  };
  world.override = (path) => responses[path.split('/').at(-1)];
  expect((await coverageOf(100)).guests).toMatchObject([{ state: 'incomplete', excluded: ['scsi1'] }]);
});

test.each([/Finished Backup/, /\w+ Backup of/])('a successful run whose log rewords %s is unknown', async (words) => {
  world.nights(4);
  for (const task of world.tasks) task.log = task.log.map((line) => line.replace(words, 'Saving'));
  expect(await stateOf(100)).toBe('hidden');
  expect(await findings('B09', 'B10', 'B14')).toEqual([]);
});

describe('"has been deleted"', () => {
  const isCalledDeleted = async () => String((await coverageOf(100)).guests[0].issues).includes('deleted');

  test('needs a list that is newer than the run', async () => {
    world.nights();
    const { row } = world.backUpNow(world.guest(100), world.nas);
    listBackups(() => world.archives.slice(1));
    expect(await isCalledDeleted()).toBe(true);
    row.endtime = world.now + 70;
    expect(await isCalledDeleted()).toBe(false);
  });

  test("doesn't rest on a log's time zone", async () => {
    world.nights();
    listBackups();
    for (const { log, row } of world.tasks) {
      log.unshift('INFO: got global lock');
      row.endtime += HOUR;
    }
    expect(await isCalledDeleted()).toBe(false);
  });
});

describe('an excluded guest', () => {
  test.each([2, 6, 7, 8, 10, 17, 35, 70])('still warns %i days after its last backup', async (days) => {
    const guest = world.guests.splice(1, 1);
    world.nights(60);
    world.guests.push(...guest);
    world.nights(9);
    nightly.exclude = [101];
    world.nights(days);
    expect(await findings('B01')).toMatchObject([{ severity: 'warning' }]);
    expect(seconds((await coverageOf(101)).guests[0].last_backup)).toBe(world.archivesOf(101)[0].time);
  });

  test('that never had a backup stays quiet and cheap', async () => {
    nightly.exclude = [101];
    world.nights(90);
    expect(await findings('B01')).toMatchObject([{ severity: 'info' }]);
    expect(countLogs()).toBeLessThanOrEqual(11);
  });
});

describe('beside an hourly job', () => {
  let hourly: Job;

  function passDays(count) {
    const last = (Math.floor(world.now / DAY) + count) * DAY + 9 * HOUR;
    for (let start = Math.ceil(world.now / HOUR) * HOUR; start <= last; start += HOUR) {
      world.now = start;
      for (const job of start % DAY === 2 * HOUR ? [nightly, hourly] : [hourly]) world.runJob(job, () => '--quiet 1', { start });
    }
  }

  beforeEach(() => {
    hourly = world.addJob('hourly', world.nas, { vmids: [100, 101], row: { schedule: 'hourly' } });
    passDays(9);
  });

  test.each([
    ['a new guest', () => world.recreate(world.guest(102)), 'hidden', 5],
    ['a new weekly job', () => world.addJob('weekly', world.pbs, { isWeekly: true }), 'covered', 25],
    ['a failing guest', () => [Object.assign(world.guest(102), { fails: true }), passDays(3)], 'stale', 25],
  ])('%s costs few logs', async (_, change, state, most) => {
    change();
    expect(await stateOf(102)).toBe(state);
    expect(countLogs()).toBeLessThanOrEqual(most);
  });

  test('a job that is run by hand on the hour is still seen', async () => {
    world.guest(102).fails = true;
    passDays(3);
    world.guest(102).fails = false;
    world.runNow(nightly);
    world.guest(102).fails = true;
    passDays(1);
    expect(await stateOf(102)).toBe('covered');
  });
});

test.each([
  ['list_recent_tasks', { type: 'backup', state: 'ok' }],
  ['list_storage_content', { content: 'backup' }],
  ['list_storage_content', { storage: 'pbs' }],
])("%s %j offers the call that has a guest's backups", async (tool, args) => {
  world.nights();
  expect(String((await world.ask(tool, { vmid: 100, ...args })).next)).toContain('check_backup_coverage vmid=100');
});

test("an interrupted run is a gap in a guest's tasks only until it is saved again", async () => {
  world.nights();
  const run = world.tasks.find(({ node }) => node === 'n1');
  run.log = run.log.slice(0, 4);
  run.row.status = 'unexpected status';
  expect((await world.ask('list_recent_tasks', { vmid: 101 })).coverage).toBe('partial');
  world.nights();
  expect((await world.ask('list_recent_tasks', { vmid: 101 })).coverage).toBe('complete');
});

test('a failure that fits two jobs leaves neither ok', async () => {
  world.addJob('twin', world.nas, { keep: 9 });
  world.nights();
  world.nas.state = 'dead';
  world.nights();
  expect((await world.ask('list_backup_jobs')).jobs.map(({ last_result }) => last_result)).toEqual(['unknown', 'unknown']);
});

test.each([
  ['migrates', (guest) => world.migrate(guest)],
  ['HA moves', (guest) => Object.assign(guest, { node: 'n2', started: world.now })],
])("a pool's guest that %s hasn't just joined the job", async (_, move) => {
  for (const one of [nightly, ...world.guests]) one.pool = 'lab';
  world.nights(3);
  move(world.guest(100));
  const [{ state, issues }] = (await coverageOf(100)).guests;
  expect([state, issues ?? []]).toEqual(['covered', []]);
});

test("a guest doesn't wait for a job that fails before its first guest", async () => {
  nightly.vmids = [100, 101];
  world.nights(3);
  world.tasks[0].log.length = 1;
  world.tasks[0].row.status = 'hook failed';
  nightly.vmids = [100, 101, 102];
  expect(await findings('B10')).toMatchObject([{ evidence: expect.not.stringContaining('next run') }]);
});

test("a new hourly job doesn't account for the runs from before it", async () => {
  nightly.isWeekly = true;
  world.nights(17);
  nightly.row = { schedule: 'sat 22:00', 'next-run': world.now + 2 * DAY + 13 * HOUR };
  const hourly = world.addJob('hourly', world.nas, { vmids: [100, 101], row: { schedule: 'hourly' } });
  for (let hour = 0; hour < 5; hour += 1) {
    world.now = Math.ceil(world.now / HOUR) * HOUR;
    world.runJob(hourly, () => '--quiet 1', { start: world.now });
  }
  expect((await world.ask('check_backup_coverage')).guests.map(({ state }) => state)).toEqual(Array(5).fill('covered'));
});

test('disks that a restore has numbered anew are matched by their keys', async () => {
  world.nights();
  for (const task of world.tasks)
    task.log = task.log.map((line) => line.replace('data-100', 'third-100').replace('root-100', 'data-100'));
  expect(await stateOf(100)).toBe('incomplete');
  world.restore(world.guest(100), world.archivesOf(100)[0]);
  expect(await stateOf(100)).toBe('covered');
});

test('adding a guest to a job, as its warning advised, sends nothing until it has been saved', async () => {
  const lab = new ReportWorld();
  Object.assign(lab, { jobs: [], tasks: [] });
  const weekly = lab.addJob('weekly', lab.pbs, { isWeekly: true, vmids: [100, 101, 103, 104] });
  lab.nights(13);
  await lab.morning();
  weekly.vmids = [...weekly.vmids, 102];
  const reports = [await lab.morning(), await lab.morning(), await lab.morning()];
  expect(reports.map(({ isNews }) => isNews)).toEqual([false, false, true]);
  expect(reports[2].changes).toEqual(['resolved PVE-B10 102']);
});
