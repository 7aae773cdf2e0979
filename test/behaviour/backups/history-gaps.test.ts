/** An answer names the parts of the history of backups that it lacks, and only those that matter to it. */

import { beforeEach, describe, expect, test } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { DAY } from '../../../src/util/time/durations.ts';
import { BackupWorld } from '../../support/backup-world.ts';

let world: BackupWorld;

beforeEach(() => {
  world = new BackupWorld();
  world.addJob('nightly', world.nas);
});

test("another node whose tasks can't be listed may have deleted the backup", async () => {
  const ask = () => world.ask('check_backup_coverage', { vmid: 101 });
  world.nights();
  expect(await ask()).toMatchObject({ coverage: 'complete' });
  world.override = (path, { node }) =>
    path.endsWith('/tasks') && node === 'n2' ? new ApiError('upstream', 'unreadable') : undefined;
  expect(await ask()).toMatchObject({ coverage: 'partial', coverage_why: expect.stringContaining('n2') });
});

test.each([
  ['nas', true],
  ['pbs', false],
])("a dead storage is in a guest's first line only if its job uses it: %s", async (storage, isNamed) => {
  world.nights();
  world[storage].state = 'dead';
  expect((await world.ask('get_guest', { vmid: 101 })).summary.includes(storage)).toBe(isNamed);
});

describe("a guest's tasks, among runs that failed on another guest,", () => {
  const gapOf = async (period) => (await world.ask('list_recent_tasks', { vmid: 101, ...period })).coverage_why;

  beforeEach(() => {
    world.guest(100).fails = true;
  });

  test('have a gap where a log of their period is gone', async () => {
    world.nights(2);
    world.tasks.find(({ node }) => node === 'n1').log = ['unable to open file - No such file or directory'];
    world.nights();
    expect(await gapOf({ since: '7d' })).toContain('101');
    expect(await gapOf({ since: '1d' })).toBeUndefined();
    expect(await gapOf({ since: '7d', until: '2d' })).toBeUndefined();
  });

  test('have a gap if there are too many to read', async () => {
    world.nights(20);
    expect(await gapOf({ since: '30d' })).toBeUndefined();
    world.nights();
    expect(await gapOf({ since: '30d' })).toContain('21');
  });
});

test.each([
  [30, 'Sys.Audit', 'n'],
  [5, 'Sys.Audit', '?'],
  [30, 'Pool.Audit', '?'],
])('with %i days of tasks and %s on the node, an early day without backups is %s', async (age, privilege, letter) => {
  world.addTask('n1', 'qmstart', 100, []);
  world.now += age * DAY;
  const elsewhere = { 'Sys.Audit': 1, 'VM.Audit': 1, 'Datastore.Audit': 1 };
  world.override = (path, _, query) => {
    if (path === '/access/permissions') return { [query.path ?? '/']: elsewhere, '/nodes/n1': { [privilege]: 1 } };
    return path.endsWith('/prunebackups') ? [] : undefined;
  };
  const { guests } = await world.ask('check_backup_coverage', { vmid: 101, fields: ['days'] });
  expect(guests[0].days[0]).toBe(letter);
});
