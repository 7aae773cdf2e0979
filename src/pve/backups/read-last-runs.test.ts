import { expect, test } from 'vitest';
import { guest } from '../../../test/support/health-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { parseInventory } from '../inventory/read-inventory.ts';
import { readLastRunOf, readLastRuns } from './read-last-runs.ts';
import { undeliveredIn } from './undelivered.ts';

const HOUR = 3_600;
const now = Math.floor(Date.now() / 1000);
const inventory = parseInventory([{ type: 'node', node: 'n1', status: 'online' }]);

/** A successful run: how many hours ago it began, the guest that it names, and its log. */
type Run = readonly [hoursAgo: number, id?: string, log?: readonly string[]];

function serving(runs: readonly Run[]) {
  return stubCall((path, { upid }) => {
    if (path === '/access/permissions') return { '/nodes': { 'Sys.Audit': 1 } };
    if (path.endsWith('/log')) return (runs.find(([ago]) => String(ago) === upid)?.[2] ?? []).map((t, at) => ({ n: at + 1, t }));
    return runs.map(([ago, id]) => {
      const starttime = now - ago * HOUR;
      return { upid: String(ago), node: 'n1', type: 'vzdump', id, starttime, endtime: starttime + 60, status: 'OK' };
    });
  });
}

async function read(runs: readonly Run[], vmids?: readonly number[]) {
  return (await readLastRuns(serving(runs), inventory, { nodes: ['n1'], logs: 3, ...(vmids && { vmids }) })).data;
}

test.each<[string, Run[], number[] | undefined, string[]]>([
  ['the last run of each job', [[5], [8], [29], [32]], undefined, ['5', '8']],
  ['a job behind several backups by hand', [[1, '100'], [2, '101'], [3, '102'], [9]], undefined, ['1', '2', '9']],
  ['no run of another guest', [[1, '100'], [2, '101'], [9]], [101], ['2', '9']],
  ['no run of weeks ago', [[24 * 20]], undefined, []],
])('reads the logs of %s', async (_, runs, vmids, upids) => {
  expect((await read(runs, vmids)).logs.map(({ task }) => task.upid)).toEqual(upids);
});

test('for one guest, the reading ends at the log that has it', async () => {
  const saved = (vmid: number) => [`INFO: Finished Backup of VM ${vmid} (00:01:00)`];
  const runs: Run[] = [
    [1, undefined, saved(101)],
    [5, undefined, saved(100)],
    [9, undefined, saved(100)],
  ];
  const { logs } = await readLastRunOf(serving(runs), guest(100), 3);
  expect(logs.map(({ task }) => task.upid)).toEqual(['1', '5']);
});

test('finds where a run wrote to, also if it had to wait for another', async () => {
  const log = ['INFO: got global lock', 'INFO: starting new backup job: vzdump 100 --dumpdir /mnt/out'];
  expect((await read([[1, '100', log]])).byGuest.get(100)).toMatchObject([{ ok: true, directory: '/mnt/out' }]);
});

test("only a node's latest backup tells whether notifications get out", async () => {
  const refused = ['ERROR: could not notify via target `chat`: http status: 400'];
  const undelivered = async (...runs: Run[]) => undeliveredIn((await read(runs)).logs);
  expect(await undelivered([1], [5, undefined, refused])).toEqual([]);
  expect(await undelivered([1, undefined, refused], [5])).toEqual([{ node: 'n1', target: 'chat', error: 'http status: 400' }]);
});
