import { expect, test } from 'vitest';
import { BackupWorld } from '../../../test/support/backup-world.ts';
import { clockShowing } from '../../../test/support/clocks.ts';
import { ApiError } from '../../api/errors.ts';

/** Checks twice in one session, and returns how old a response the second check accepts for an endpoint, in seconds. */
async function acceptedAge(endpoint, change) {
  const world = new BackupWorld();
  world.addJob('nightly', world.nas);
  world.nights();
  change(world);
  const stub = { ...world.connect(), clock: clockShowing(() => (world.now + 60) * 1000) };
  const ages = [];
  function get(path, params, query, requester) {
    if (path.endsWith(endpoint)) ages.push((requester.cachePolicy?.ms ?? 0) / 1000);
    return stub.get(path, params, query, requester);
  }
  const session = { ...stub, get };
  for (const _ of [1, 2]) await world.ask('check_health', { area: ['backups'] }, session);
  return ages.at(-1);
}

test('a list of backups is remembered while nothing happens, but a list of tasks never is', async () => {
  expect(await acceptedAge('/prunebackups', () => undefined)).toBe(120);
  expect(await acceptedAge('{node}/tasks', () => undefined)).toBe(0);
});

test.each([
  ['made', (world) => world.backUpNow(world.guest(100), world.nas)],
  ['deleted', (world) => world.delete(world.archives[0])],
])('no list is accepted from before a backup was %s a minute ago', async (_, change) => {
  expect(await acceptedAge('/prunebackups', change)).toBeLessThan(61);
});

test("no list is remembered if the cluster's tasks can't be read", async () => {
  const override = (path) => (path === '/cluster/tasks' ? new ApiError('upstream', 'failed') : undefined);
  expect(await acceptedAge('/prunebackups', (world) => Object.assign(world, { override }))).toBe(0);
});
