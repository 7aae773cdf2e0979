/** When a job's failure stands, when it is over, and when a job counts as working. */

import { beforeEach, describe, expect, test } from 'vitest';
import { DAY } from '../../../src/util/time/durations.ts';
import { BackupWorld } from '../../support/backup-world.ts';

let world: BackupWorld;
let job = {};

beforeEach(() => {
  world = new BackupWorld();
  job = world.addJob('nightly', world.nas);
});

async function severities(check) {
  const { findings = [] } = await world.ask('check_health', { check: [check] });
  return findings.map(({ severity }) => severity);
}

function failedNights(count, vmid = 101) {
  world.guest(vmid).fails = true;
  world.nights(count);
  world.guest(vmid).fails = false;
}

describe("a job's failure", () => {
  test('is counted from its last success', async () => {
    failedNights(2);
    world.nights();
    failedNights(2);
    expect(await severities('B14')).toEqual(['warning']);
    failedNights(1);
    const { findings } = await world.ask('check_health', { check: ['B14'] });
    expect(findings).toMatchObject([{ severity: 'critical', evidence: expect.stringContaining('2026-06-05') }]);
  });

  test('stands until the next run has ended', async () => {
    failedNights(1);
    world.runNow(job);
    Object.assign(world.tasks.find(({ node }) => node === 'n1').row, { status: 'RUNNING', endtime: undefined });
    expect(await severities('B14')).toEqual(['warning']);
  });

  test("stands through nine days of another job's successes", async () => {
    failedNights(2);
    world.jobs = [];
    world.addJob('other', world.pbs);
    world.nights(9);
    world.jobs.push(job);
    expect(await severities('B14')).toEqual(['warning']);
  });

  test('is over on a node that its guests have left', async () => {
    job.vmids = [101];
    failedNights(1);
    world.migrate(world.guest(101));
    world.nights(3);
    expect(await severities('B14')).toEqual([]);
  });
});

describe('a storage that is off by day', () => {
  beforeEach(() => {
    world.nas.state = 'asleep';
    world.nights();
  });

  test("raises an alarm once its job's run is missed", async () => {
    expect(await severities('B04')).toEqual(['info']);
    world.now += 2 * DAY;
    expect(await severities('B04')).toEqual(['critical']);
  });

  test("isn't blamed for one guest's failure", async () => {
    failedNights(1, 103);
    expect([await severities('B04'), await severities('B14')]).toEqual([['info'], ['warning']]);
  });

  test("raises an alarm if one of two nodes couldn't reach it", async () => {
    world.nights();
    const last = world.tasks.find(({ node }) => node === 'n2');
    last.row.status = "could not activate storage 'nas': storage 'nas' is not online";
    last.log.splice(0, last.log.length, `TASK ERROR: ${last.row.status}`);
    expect(await severities('B04')).toEqual(['critical']);
  });

  test('raises an alarm if its last run saved nothing', async () => {
    for (const guest of world.guests) guest.fails = true;
    world.nights();
    expect(await severities('B04')).toEqual(['critical']);
  });

  test.each([
    ['sun 02:00', 'info'],
    ['02:00', 'warning'],
  ])("with a job at %s, and four nights of only another job's runs, gives %s", async (schedule, severity) => {
    world.jobs = [];
    world.addJob('other', world.pbs);
    world.nights(4);
    world.jobs.push({ ...job, row: { schedule } });
    expect(await severities('B04')).toEqual([severity]);
  });
});

test('a failed backup by hand is made up for only once each of its guests is saved', async () => {
  const guests = [world.guest(100), world.guest(101)];
  for (const guest of guests) guest.fails = true;
  world.run('n1', guests, { storage: world.pbs }, '100 101', {});
  for (const guest of guests) {
    expect(await severities('T01')).toEqual(['warning']);
    guest.fails = false;
    world.backUpNow(guest, world.pbs);
  }
  expect(await severities('T01')).toEqual(['info']);
});

test("only a node's latest backup tells whether notifications get out", async () => {
  world.backUpNow(world.guest(100), world.nas).log.splice(-1, 0, 'ERROR: could not notify via target `chat`: http status: 400');
  expect(await severities('M08')).toEqual(['warning']);
  world.backUpNow(world.guest(101), world.nas);
  expect(await severities('M08')).toEqual([]);
});

test('a storage that goes down after a run that failed in part is critical', async () => {
  failedNights(1, 103);
  world.nas.state = 'dead';
  expect(await severities('B04')).toEqual(['critical']);
});
