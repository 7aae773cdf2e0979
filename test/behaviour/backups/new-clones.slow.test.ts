/** A guest that has just been cloned is new, whether its backups would be listed or only logged. */

import { describe, expect, test } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { readCreationTimes } from '../../../src/models/backups/read-creation-times.ts';
import { createCall } from '../../../src/pve/api/call.ts';
import { readInventory } from '../../../src/pve/inventory/read-inventory.ts';
import { DAY, HOUR } from '../../../src/util/time/durations.ts';
import { backup } from '../../support/backup-facts.ts';
import { BackupWorld, responseOf } from '../../support/backup-world.ts';

const VMID = 205;
const UNNAMED = ['create full clone of drive scsi0 (tank:root-100)'];
const naming = (vmid: number) => [`creating a clone of VM 100 with ID ${vmid}`, ...UNNAMED];

class CloneWorld extends BackupWorld {
  job = this.addJob('all', this.nas);

  /** @param isListed whether the token can list the storages' backups */
  constructor(isListed: boolean) {
    super();
    this.nights(3);
    this.override = (path, params, query) => {
      if (path === '/cluster/resources') return responseOf(this, path, params, query).map((row) => this.withStatus(row));
      if (!isListed || !path.endsWith('/prunebackups')) return undefined;
      const archives = this.archives.filter(({ storage }) => storage.name === params.storage);
      return archives.map(({ vmid, type, time, name }) => ({
        vmid,
        type,
        ctime: time,
        volid: `nas:backup/${name}`,
        mark: 'keep',
      }));
    };
  }

  withStatus(row) {
    return this.guest(row.vmid)?.isStopped ? { ...row, status: 'stopped', uptime: 0 } : row;
  }

  /** Adds the guest in question, which is stopped and has no task. */
  addGuest(more = {}) {
    const guest = { ...this.guests[0], vmid: VMID, identity: VMID, name: 'web2', isStopped: true, ...more };
    this.guests.push(guest);
    return guest;
  }

  clone(log = UNNAMED, { type = 'qmclone', source = 100, status = 'OK' } = {}) {
    const task = this.addTask('n1', type, source, log, { status });
    if (status === 'RUNNING') task.row.endtime = undefined;
    return task;
  }

  wait(seconds: number) {
    this.now += seconds;
  }

  start() {
    this.guestTask(Object.assign(this.guest(VMID), { isStopped: false }), 'start');
  }

  /** Returns whether the guest counts as new an hour later, and then expects no alarm about its backups. */
  async isNew(): Promise<boolean> {
    this.wait(HOUR);
    const { guests } = await this.ask('check_backup_coverage', { vmid: VMID });
    const isNew = /first backup isn't overdue/.test(JSON.stringify(guests));
    const { findings = [] } = await this.ask('check_health', { check: 'PVE-B10' });
    if (isNew) expect(findings.filter(({ severity }) => severity !== 'info')).toEqual([]);
    return isNew;
  }
}

type Story = (world: CloneWorld) => unknown;
const failLastRun: Story = (world) => {
  world.guest(100).fails = true;
  world.nights();
};

describe.each([
  ['listed', true],
  ['logged', false],
])('with %s backups', (_, isListed) => {
  const isNewAfter = (story: Story): Promise<boolean> => {
    const world = new CloneWorld(isListed);
    story(world);
    return world.isNew();
  };

  test.each<[string, Story]>([
    ['that a log names', (w) => [w.clone(naming(VMID)), w.addGuest(), w.start()]],
    ['that a log names, after a failed run', (w) => [failLastRun(w), w.clone(naming(VMID)), w.clone(naming(206)), w.addGuest()]],
    ['that no log names', (w) => [w.clone(), w.addGuest(), w.start()]],
    ['that was never started', (w) => [w.clone(), w.addGuest()]],
    ['of a container', (w) => [w.clone(UNNAMED, { type: 'vzclone', source: 101 }), w.addGuest({ type: 'lxc' })]],
    ['on another node', (w) => [w.clone(), w.addGuest({ node: 'n2' }), w.start()]],
    ['that is being made', (w) => [failLastRun(w), w.clone(UNNAMED, { status: 'RUNNING' }), w.addGuest({ lock: 'clone' })]],
    ["after its VMID's old backup was deleted", (w) => [w.addTask('n1', 'imgdel', `${VMID}@nas`, []), w.clone(), w.addGuest()]],
    [
      'after a restore to its VMID failed',
      (w) => [w.addTask('n1', 'qmrestore', VMID, [], { status: 'no archive' }), w.clone(), w.addGuest()],
    ],
    ["before another guest's backup by hand", (w) => [w.clone(), w.addGuest(), w.backUpNow(w.guest(100), w.nas)]],
    [
      'whose first backup is under way',
      (w) => [
        w.clone(),
        w.addGuest(),
        Object.assign(w.addTask('n1', 'vzdump', '', []).row, { status: 'RUNNING', endtime: undefined }),
      ],
    ],
    [
      'with the VMID of a guest that was removed',
      (w) => [w.addGuest(), w.start(), w.nights(3), w.remove(w.guest(VMID)), w.nights(3), w.clone(), w.addGuest(), w.start()],
    ],
  ])('a clone %s is new', async (_name, story) => {
    expect(await isNewAfter(story)).toBe(true);
  });

  test.each<[string, Story]>([
    ['the clone names another VMID', (w) => [w.addGuest(), w.clone(naming(206))]],
    ['the clone is of the other type', (w) => [w.addGuest({ type: 'lxc' }), w.clone()]],
    ['the clone failed', (w) => [w.addGuest(), w.clone(UNNAMED, { status: 'clone failed: no space' })]],
    ["a running clone doesn't lock it", (w) => [w.addGuest(), w.clone(UNNAMED, { status: 'RUNNING' })]],
    ["it is the clone's source", (w) => [w.addGuest(), w.clone(UNNAMED, { source: VMID })]],
    ['it had a task before the clone', (w) => [w.guestTask(w.addGuest(), 'stop'), w.clone(), w.start()]],
    ['it has run since before the clone', (w) => [w.addGuest({ isStopped: false, started: w.now }), w.wait(HOUR), w.clone()]],
    ["its node's last run failed", (w) => [failLastRun(w), w.addGuest(), w.clone()]],
    ['a run has passed it over since the clone', (w) => [w.clone(), w.nights(), w.addGuest()]],
    [
      'its clone is older than its job allows',
      (w) => [w.clone(naming(VMID)), w.addGuest(), w.wait(2 * DAY), w.clone(naming(206))],
    ],
    ['clones go on while its job has stopped', (w) => [w.clone(), w.addGuest(), w.wait(2 * DAY), w.clone()]],
    ['its backups have vanished', (w) => [w.addGuest(), w.nights(), w.delete(w.archivesOf(VMID)[0]), w.clone()]],
  ])('a guest is not new if %s', async (_name, story) => {
    expect(await isNewAfter(story)).toBe(false);
  });
});

test('a guest that has missed its job still alarms', async () => {
  const world = new CloneWorld(true);
  world.clone(naming(VMID));
  world.addGuest({ fails: true });
  world.nights(3);
  world.clone();
  world.start();
  const { findings } = await world.ask('check_health', { check: 'PVE-B10' });
  expect(findings).toMatchObject([{ severity: 'critical' }]);
});

test("an unread log of the node's last run shows no clone", async () => {
  const world = new CloneWorld(true);
  const { upid } = world.tasks.find(({ node }) => node === 'n1');
  const { override } = world;
  world.override = (path, params, query) =>
    params.upid === upid ? new ApiError('upstream', 'failed', { status: 500 }) : override(path, params, query);
  world.clone();
  world.addGuest();
  expect(await world.isNew()).toBe(false);
});

test("no clone's log is read while every guest has a backup", async () => {
  const world = new CloneWorld(true);
  world.addGuest();
  world.nights();
  const { upid } = world.clone();
  await world.ask('check_backup_coverage');
  expect(world.requests.filter((request) => request.upid === upid)).toEqual([]);
});

test.each([
  ['an unfinished backup', { unfinished: true }, true],
  ['a backup', {}, false],
  ['a backup without a time', { time: undefined }, false],
])('whether a clone dates a guest with %s', async (_, more, isDated) => {
  const world = new CloneWorld(true);
  const { starttime } = world.clone();
  world.addGuest();
  const call = createCall(world.connect());
  const inventory = await readInventory(call);
  const guests = inventory.guests.filter(({ vmid }) => vmid === VMID);
  const { data } = await readCreationTimes(call, inventory, guests, [backup(0, { vmid: VMID, time: world.now, ...more })]);
  expect(data.get(VMID)).toBe(isDated ? starttime : undefined);
});
