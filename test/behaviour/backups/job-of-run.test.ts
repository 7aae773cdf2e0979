/** Which job is blamed for a failed run. Proxmox VE logs the command, but never the job's id. */

import { beforeEach, describe, expect, test } from 'vitest';
import { BackupWorld } from '../../support/backup-world.ts';

let world: BackupWorld;

beforeEach(() => {
  world = new BackupWorld();
});

async function failingJobs() {
  const { findings = [] } = await world.ask('check_health', { check: ['B14'] });
  return findings.flatMap(({ on }) => on);
}

test.each([
  ['100 101', ['some']],
  ['100 101 102', ['more']],
  ['--pool office', ['office']],
  ['--pool lab', []],
  ['--all 1', ['all']],
  ['--all 1 --exclude 102', ['most']],
  ['103 104', []],
])('a scheduled run for %s belongs to %j', async (selection, ids) => {
  world.addJob('some', world.nas, { vmids: [100, 101] });
  world.addJob('more', world.nas, { vmids: [100, 101, 102] });
  world.addJob('office', world.nas, { row: { all: undefined, pool: 'office' } });
  world.addJob('all', world.nas);
  world.addJob('most', world.nas, { row: { exclude: '102' } });
  const command = `INFO: starting new backup job: vzdump ${selection} --quiet 1 --storage nas`;
  world.addTask('n1', 'vzdump', '', [command], { status: 'job errors' });
  expect(await failingJobs()).toEqual(ids);
});

test.each([{ enabled: false }, { row: { node: 'n2' } }])('a copy of the job with %j does not hide its failure', async (more) => {
  world.addJob('nightly', world.nas);
  world.guest(101).fails = true;
  world.nights();
  world.addJob('copy', world.nas, more);
  expect(await failingJobs()).toEqual(['nightly']);
});

test("a removed job's failure doesn't pass to a job for other guests", async () => {
  world.addJob('kept', world.nas, { vmids: [100] });
  world.addJob('removed', world.nas, { vmids: [101, 102] });
  world.guest(101).fails = true;
  world.nights();
  world.jobs.pop();
  expect(await failingJobs()).toEqual([]);
});

describe('a run that logged no command', () => {
  const status = "can't acquire lock '/var/run/vzdump.lock' - got timeout";

  test.each([
    ['root@pam', ['nightly']],
    ['root@pam!script', []],
  ])('and was started by %s belongs to %j', async (user, ids) => {
    world.addJob('nightly', world.nas);
    world.addTask('n1', 'vzdump', '', [], { status, user });
    expect(await failingJobs()).toEqual(ids);
  });

  test('is not that of a job which logged another run at the same time', async () => {
    world.addJob('first', world.nas);
    world.nights();
    world.addJob('second', world.pbs);
    world.addTask('n1', 'vzdump', '', [], { status, start: world.tasks[0].starttime });
    expect(await failingJobs()).toEqual(['second']);
  });

  test("has failed only for its job's guests on its node", async () => {
    world.addJob('some', world.nas, { vmids: [100, 101, 103] });
    world.addTask('n1', 'vzdump', '', [], { status });
    const { guests } = await world.ask('check_backup_coverage');
    const failed = guests.filter(({ issues }) => issues?.some((issue) => issue.includes(status)));
    expect(failed.map(({ vmid }) => vmid)).toEqual([100, 101]);
  });
});
