/** When the log of a backup is fetched again, and what a request that fails costs. */

import { beforeEach, describe, expect, test } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { LIMIT_MS } from '../../../src/util/time/limits.ts';
import { BackupWorld } from '../../support/backup-world.ts';
import { toolNamed } from '../../support/tool-named.ts';

let world: BackupWorld;

beforeEach(() => {
  world = new BackupWorld();
  world.addJob('nightly', world.nas, { vmids: [100, 101] });
  world.nights();
});

const coverage = (session) => world.ask('check_backup_coverage', { vmid: 101 }, session);
const state = async (session?) => (await coverage(session)).guests[0].state;
const isLog = (path) => path.endsWith('/log');

/** A session whose requests for logs go through `serve`, which gets a function that sends them. */
function servingLogs(serve) {
  const session = world.connect();
  return {
    ...session,
    get(path, params, query, requester) {
      const send = () => session.get(path, params, query, requester);
      return isLog(path) ? serve(send, query, requester) : send();
    },
  };
}

test('a log that was read while its task ran is read again', async () => {
  const session = world.connect();
  const [ended] = world.tasks;
  world.tasks = [{ ...ended, log: ended.log.slice(0, 3), row: { ...ended.row, status: 'RUNNING', endtime: undefined } }];
  expect(await state(session)).not.toBe('covered');
  world.tasks = [ended];
  expect(await state(session)).toBe('covered');
});

test("a log that couldn't be read is read again", async () => {
  const session = world.connect();
  world.override = (path) => (isLog(path) ? new ApiError('upstream', 'unreadable') : undefined);
  expect(await state(session)).toBe('hidden');
  world.override = () => undefined;
  expect(await state(session)).toBe('covered');
});

test.each([
  ['timeout', 1],
  ['forbidden', 1],
  ['upstream', 3],
] as const)('a node whose logs fail with %s is asked for %i of three', async (kind, count) => {
  world.nights(2);
  world.override = (path) => (isLog(path) ? new ApiError(kind, 'unreadable') : undefined);
  expect(await state()).toBe('hidden');
  expect(new Set(world.requests.filter(({ path }) => isLog(path)).map(({ upid }) => upid)).size).toBe(count);
});

describe("a log's second page", () => {
  const withSecondPage = (before) =>
    servingLogs(async (send, { start }) => {
      if (start > 0) before();
      const { data, ...response } = await send();
      return { ...response, data: start > 0 ? data.slice(start) : data.slice(0, 3), total: data.length };
    });

  test('that comes too late is a gap and no fault of the node, and the next call reads it', async () => {
    let isSlow = true;
    const session = withSecondPage(() => {
      if (!isSlow) return;
      session.clock.skip(LIMIT_MS.backupLog);
      throw new ApiError('timeout', 'no response');
    });
    const gap = { coverage: 'partial', coverage_why: expect.stringContaining('n1'), problems: [] };
    expect(await coverage(session)).toMatchObject({ guests: [{ state: 'hidden' }], ...gap });
    isSlow = false;
    expect(await state(session)).toBe('covered');
  });

  test('that fails is a problem', async () => {
    const session = withSecondPage(() => {
      throw new ApiError('upstream', 'unreadable');
    });
    expect((await coverage(session)).problems).toMatchObject([{ kind: 'upstream' }]);
  });
});

test.each([
  [true, 'for good'],
  [false, 'never'],
])("only a failed run's text is kept, and never in the session's cache: %s", async (fails, kept) => {
  world.guest(101).fails = fails;
  world.tasks = [];
  world.nights();
  const lifetimes = new Set();
  const session = servingLogs((send, _query, { cachePolicy: memory, keep }) => {
    lifetimes.add(memory?.ms ?? keep);
    return send();
  });
  await runTool(toolNamed('check_health'), { check: ['B14', 'T01'] }, session, { form: 'structured', maxChars: 1e6 });
  expect([...lifetimes]).toEqual([kept]);
});

test("a question about one guest reads no log of another guest's own backups", async () => {
  const [nightly] = world.tasks;
  for (const storage of world.storages) world.backUpNow(world.guest(100), storage);
  expect(await state()).toBe('covered');
  expect(world.requests.filter(({ path }) => isLog(path))).toMatchObject([{ upid: nightly.upid }]);
});

test('of two overdue guests on a node, the search goes back to the older last backup', async () => {
  const [job] = world.jobs;
  world.nights(10);
  job.vmids = [100, 102];
  world.nights(12);
  job.enabled = false;
  world.nights(3);
  Object.assign(job, { enabled: true, vmids: [100, 101, 102] });
  const { guests } = await world.ask('check_backup_coverage');
  expect(Date.parse(guests.find(({ vmid }) => vmid === 101).last_backup) / 1000).toBe(world.archivesOf(101)[0].time);
});

test("a guest that has failed for months doesn't crowd out the search for its neighbour", async () => {
  world.guest(101).fails = true;
  world.nights(70);
  world.now += 1234;
  world.runNow(world.jobs[0]);
  world.guest(100).fails = true;
  world.nights(4);
  const { guests } = await world.ask('check_backup_coverage');
  expect(Date.parse(guests.find(({ vmid }) => vmid === 100).last_backup) / 1000).toBe(world.archivesOf(100)[0].time);
});
