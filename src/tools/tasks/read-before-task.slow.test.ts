import { TaskList, type TaskSpec } from 'fake-proxmox/world/tasks-data.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Harness, openHarness } from '../../../test/support/harness.ts';
import { headlineOf } from '../../../test/support/read-answer.ts';
import type { Task, TaskState } from '../../pve/tasks/read-tasks.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { mentionsServer } from './examine-task.ts';
import { lockHolderOf } from './read-lock-holder.ts';

const FAILED = { upid: 'failed', node: 'a', type: 'qmclone', id: '140', start: 10 * DAY };

function task(hoursBefore: number, state: TaskState, type = FAILED.type, id = FAILED.id): Task {
  const start = FAILED.start - hoursBefore * HOUR;
  return { upid: `${start}`, node: 'a', type, id, user: 'a@pve', start, end: start + 1, state, status: undefined };
}

test.each<[string, Partial<Task>, boolean]>([
  ['still runs', { state: 'running', end: undefined }, true],
  ['ended only after the failed one began', { end: FAILED.start + 5 }, true],
  ['began in the same second', { start: FAILED.start, end: FAILED.start + 5 }, true],
  ['had ended', { end: FAILED.start }, false],
  ['died without an end', { state: 'unknown', end: undefined }, false],
  ['began later', { start: FAILED.start + 1, state: 'running' }, false],
  ["is another guest's", { id: '141', state: 'running' }, false],
  ['is a console', { type: 'vncproxy', state: 'running' }, false],
  ['is the request to HA', { type: 'hastart', state: 'running' }, false],
  ['is the failed one', { upid: FAILED.upid, start: FAILED.start, end: FAILED.start + 5 }, false],
])('whether a task that %s was at work on the guest', (_, changes, isRival) => {
  const other = { ...task(1, 'ok', 'qmreboot'), ...changes };
  expect(lockHolderOf(FAILED, [other])).toBe(isRival ? other : undefined);
});

describe("get_task's notes", () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness({ role: 'logs', coarseHistory: true });
  });
  afterAll(() => h.close());

  type Begun = readonly [type: string, secondsAgo: number, result: 'fails' | 'works' | 'runs'];
  const ENDINGS = { fails: { seconds: 10, status: 'got timeout' }, works: { seconds: 300 }, runs: {} };

  // Tasks are in the order in which they began.
  test.each<[string, readonly Begun[], RegExp | undefined]>([
    [
      'a reboot that hangs',
      [
        ['qmreboot', 720, 'runs'],
        ['qmstop', 600, 'fails'],
      ],
      /^the reboot .* 2 min, and still is$/,
    ],
    [
      'the oldest of two',
      [
        ['qmreboot', 720, 'works'],
        ['qmshutdown', 660, 'works'],
        ['qmstop', 600, 'fails'],
      ],
      /^the reboot .* 2 min$/,
    ],
    [
      'the restore that started the guest',
      [
        ['qmrestore', 720, 'works'],
        ['qmstart', 600, 'fails'],
      ],
      /^the restore /,
    ],
    [
      'the backup that shut the guest down at once',
      [
        ['vzdump', 600, 'works'],
        ['qmshutdown', 600, 'fails'],
      ],
      /^the backup /,
    ],
    [
      "not a backup's own shutdown",
      [
        ['vzdump', 600, 'fails'],
        ['qmshutdown', 600, 'works'],
      ],
      undefined,
    ],
    [
      "not a migration's own shutdown",
      [
        ['vzmigrate', 600, 'fails'],
        ['vzshutdown', 600, 'works'],
      ],
      undefined,
    ],
    [
      'not the request to HA',
      [
        ['hastart', 605, 'works'],
        ['qmstart', 600, 'fails'],
      ],
      undefined,
    ],
    [
      'not the removal of the OSD of that number',
      [
        ['cephdestroyosd', 720, 'works'],
        ['qmstart', 600, 'fails'],
      ],
      undefined,
    ],
    [
      'no guest for the removal of an OSD',
      [
        ['vzdump', 720, 'works'],
        ['cephdestroyosd', 600, 'fails'],
      ],
      undefined,
    ],
  ])('names %s', async (_, begun, clause) => {
    const list = new TaskList('pve1');
    const now = Math.floor(h.demo.now() / 1000);
    for (const [type, ago, result] of begun) list.add({ type, id: '101', starttime: now - ago, ...ENDINGS[result] });
    h.demo.world.tasks.set('pve1', list.sorted());
    const upid = list.tasks.find(({ status }) => status === ENDINGS.fails.status)?.upid;
    const { text: answer } = await h.call('get_task', { upid });
    const clauses = answer.split('\n').flatMap((line) => /^Note: When it began, (.*)\.$/.exec(line)?.[1] ?? []);
    expect(headlineOf(answer)).toMatch(/got timeout\.$/);
    expect(clauses.filter((text) => text.includes('this guest'))).toEqual(clause ? [expect.stringMatching(clause)] : []);
  });

  const LOCKED = 'VM is locked (backup)';
  const FILE_LOCKED = "can't lock file '/run/lock/qemu-server/lock-101.conf'";
  const QUEUED = "can't acquire lock '/var/run/vzdump.lock' - got timeout";
  const AT_IT = 'INFO: Starting Backup of VM 101 (qemu)';
  const job = (line: string, seconds = 900) => ({ type: 'vzdump', seconds, log: () => [line] });
  const stop = (status: string) => ({ type: 'qmstop', id: '101', status });

  /** The backups begin a minute apart, and the last of them two minutes before the failure. */
  /** A session keeps what a finished task logged, so each case has tasks of its own. */
  let cases = 0;

  function failAfter(backups: readonly Partial<TaskSpec>[], failure: Partial<TaskSpec>): string | undefined {
    const list = new TaskList('pve1');
    cases += 1;
    const starttime = Math.floor(h.demo.now() / 1000) - 1_800 + cases;
    for (const [at, backup] of backups.entries())
      list.add({ type: 'vzdump', ...backup, starttime: starttime - 60 * (backups.length + 1 - at) });
    list.add({ type: 'vzdump', ...failure, starttime, seconds: 10 });
    h.demo.world.tasks.set('pve1', list.sorted());
    h.session.clearCache();
    return list.tasks.find((task) => task.starttime === starttime)?.upid;
  }

  test.each<[string, readonly Partial<TaskSpec>[], Partial<TaskSpec>, boolean]>([
    ['a job that came to the locked guest', [job(AT_IT)], stop(LOCKED), true],
    ["the same, for its file's lock", [job(AT_IT)], stop(FILE_LOCKED), false],
    ['the same, for another error', [job(AT_IT)], stop('got timeout'), false],
    ['a job that had ended', [job(AT_IT, 60)], stop(LOCKED), false],
    ['a job of other guests', [job(AT_IT.replace('101', '102'))], stop(LOCKED), false],
    ['a job that met the same lock', [job(`ERROR: Backup of VM 101 failed - ${LOCKED}`)], stop(LOCKED), false],
    ['a job that was waiting for its turn', [{ id: '102', seconds: 900 }, job(AT_IT)], stop(LOCKED), false],
    ['the backup that a job waited for', [{ id: '102' }], { status: QUEUED }, true],
    ['a backup beside a job that failed otherwise', [{ id: '102' }], { status: 'job errors' }, false],
  ])('whether it names %s', async (_, backups, failure, isNamed) => {
    const from = h.demo.requests.length;
    const { text } = await h.call('get_task', { upid: failAfter(backups, failure) });
    expect(/^Note: .*had been running/m.test(text)).toBe(isNamed);
    const lists = h.demo.requests.slice(from).filter(({ path, query }) => path.endsWith('/pve1/tasks') && 'until' in query);
    expect(lists).toHaveLength(1);
  });
});

test("tasks without a guest aren't at work on the same one", () => {
  expect(lockHolderOf({ ...FAILED, id: '' }, [{ ...task(1, 'running', 'aptupdate'), id: undefined }])).toBeUndefined();
});

test("a storage's server is known by its whole address, and not by a word", () => {
  const servers = ['10.9.0.51', '10.9.0.5', 'backup'];
  expect(servers.filter((server) => mentionsServer('backup via root@10.9.0.51 failed', { server }))).toEqual(['10.9.0.51']);
});
