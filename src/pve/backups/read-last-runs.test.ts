import { expect, test } from 'vitest';
import { guest, task } from '../../../test/support/health-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { undeliveredIn } from '../../health/notifications/undelivered.ts';
import { parseInventory } from '../inventory/read-inventory.ts';
import { readBackupLog, runsByGuest } from './read-backup-log.ts';
import { isLastLogUnread, readBackupRuns, withRunsThatMade } from './read-backup-runs.ts';
import { readSavedElsewhere } from './read-elsewhere.ts';
import { readLastRunOf, readLastRuns } from './read-last-runs.ts';

const HOUR = 3_600;
const now = Math.floor(Date.now() / 1000);
const inventory = parseInventory([
  { type: 'node', node: 'n1', status: 'online' },
  ...[100, 101].map((vmid) => ({ type: 'qemu', vmid, node: 'n1', status: 'running' })),
]);
const saved = (vmid: number) => [`INFO: Finished Backup of VM ${vmid} (00:01:00)`];

/** A successful run: how many hours ago it began, the guest that it names, its log, and how long it took. */
type Run = readonly [hoursAgo: number, id?: string, log?: readonly string[], seconds?: number];

function serving(runs: readonly Run[]) {
  return stubCall((path, { upid }) => {
    if (path === '/access/permissions') return { '/nodes': { 'Sys.Audit': 1 } };
    if (path.endsWith('/log')) return (runs.find(([ago]) => String(ago) === upid)?.[2] ?? []).map((t, at) => ({ n: at + 1, t }));
    return runs.map(([ago, id, , seconds = 60]) => {
      const starttime = now - ago * HOUR;
      return { upid: String(ago), node: 'n1', type: 'vzdump', id, starttime, endtime: starttime + seconds, status: 'OK' };
    });
  });
}

async function read(runs: readonly Run[], vmids?: readonly number[]) {
  return (await readLastRuns(serving(runs), inventory, { nodes: ['n1'], logs: 3, ...(vmids && { vmids }) })).data;
}

test.each<[string, Run[], number[] | undefined, string[]]>([
  ['the last run of each job', [[5], [8], [29], [32]], undefined, ['5', '8']],
  ['a job behind several backups by hand', [[1, '100'], [2, '101'], [3, '102'], [9]], undefined, ['1', '2', '9']],
  ['the nightly job behind an hourly one', [[1], [2], [3], [9, undefined, [], 900]], undefined, ['1', '2', '9']],
  ['no long run of an earlier day', [[1], [2], [3], [60, undefined, [], 900]], undefined, ['1', '2', '3']],
  ['no run of another guest', [[1, '100'], [2, '101'], [9]], [101], ['2', '9']],
  ['no run of weeks ago', [[24 * 20]], undefined, []],
])('reads the logs of %s', async (_, runs, vmids, upids) => {
  expect((await read(runs, vmids)).logs.map(({ task }) => task.upid)).toEqual(upids);
});

test('for one guest, the reading ends at the log that has it', async () => {
  const runs: Run[] = [
    [1, undefined, saved(101)],
    [5, undefined, saved(100)],
    [9, undefined, saved(100)],
  ];
  const { logs } = (await readLastRunOf(serving(runs), inventory, guest(100), 3)).data;
  expect(logs.map(({ task }) => task.upid)).toEqual(['1', '5']);
});

const behindHourly = [1, 2, 3, 4, 9].map((ago): Run => [ago, undefined, saved(ago === 9 ? 100 : 101)]);

test('names the guests that the limit may have left out', async () => {
  expect((await read(behindHourly)).unsearched).toMatchObject([{ vmid: 100 }]);
  expect((await read(behindHourly.slice(0, 3))).unsearched).toEqual([]);
});

test("for one guest, the time of its newest backup leads to that run's log", async () => {
  expect((await readLastRunOf(serving(behindHourly), inventory, guest(100), 3)).data.unsearched).toHaveLength(1);
  const { byGuest, unsearched } = (await readLastRunOf(serving(behindHourly), inventory, guest(100), 3, now - 9 * HOUR + 5)).data;
  expect([byGuest.get(100)?.[0]?.task.upid, unsearched]).toEqual(['9', []]);
});

test("the coverage reads the run that made a guest's newest backup, beyond its limit", async () => {
  const call = serving(behindHourly);
  const newest = { guest: guest(100), time: now - 9 * HOUR + 5 };
  const { data } = await readBackupRuns(call, inventory, { since: 0, logs: 2, byDay: false, vmids: new Set([100]) });
  const { data: further } = await withRunsThatMade(call, data, [newest], 3);
  expect(further.logs.map(({ task }) => task.upid)).toEqual(['1', '2', '9']);
  expect([isLastLogUnread(newest, data), isLastLogUnread(newest, further)]).toEqual([true, false]);
});

test('a guest is saved although its task fails afterwards', async () => {
  const failed = task('vzdump', { id: '100', state: 'failed', status: 'hook failed', upid: '1' });
  const log = await readBackupLog(serving([[1, '100', saved(100)]]), failed);
  expect(runsByGuest([failed], [log]).get(100)).toMatchObject([{ ok: true }]);
  expect(runsByGuest([failed], []).get(100)).toMatchObject([{ ok: false }]);
});

test.each([
  [true, ['INFO: got global lock', 'INFO: starting new backup job: vzdump 100 --dumpdir /mnt/out']],
  [true, ['INFO: starting new backup job: vzdump 100', 'INFO: sending archive to stdout']],
  [false, ['INFO: starting new backup job: vzdump 100']],
])('a run wrote outside the storages: %s, for %j', async (isOutside, log) => {
  expect((await read([[1, '100', log]])).byGuest.get(100)).toMatchObject([{ ok: true, isOutside }]);
});

test("only a node's latest backup tells whether notifications get out", async () => {
  const refused = ['ERROR: could not notify via target `chat`: http status: 400'];
  const undelivered = async (...runs: Run[]) => undeliveredIn((await read(runs)).logs);
  expect(await undelivered([1], [5, undefined, refused])).toEqual([]);
  expect(await undelivered([1, undefined, refused], [5])).toEqual([{ node: 'n1', target: 'chat', error: 'http status: 400' }]);
});

test.each([
  ['nas', "storage 'nas' is not online", []],
  ['usb', "storage 'nas' is not online", ['2']],
  ['usb', "can't acquire lock", []],
])('a backup to %s follows one that failed with "%s"', async (storage, status, upids) => {
  const call = serving([[1, '100', [`INFO: starting new backup job: vzdump 100 --storage ${storage}`]]]);
  const last = task('vzdump', { id: '100', state: 'failed', status, upid: '2' });
  const streak = { last, count: 1, since: undefined, recovery: task('vzdump', { id: '100', upid: '1' }) };
  expect([...(await readSavedElsewhere(call, [streak], 3)).data]).toEqual(upids);
});

test('a call that reads everything goes on until it has found each guest', async () => {
  const runs = [1, 2, 3, 4, 5, 6].map((ago): Run => [ago, undefined, saved(ago === 5 ? 101 : 100)]);
  expect((await read(runs)).unsearched).toMatchObject([{ vmid: 101 }]);
  const { data } = await readLastRuns({ ...serving(runs), readsAll: true }, inventory, { nodes: ['n1'], logs: 3 });
  expect([data.logs.map(({ task }) => task.upid), data.unsearched]).toEqual([['1', '2', '3', '4', '5'], []]);
});
