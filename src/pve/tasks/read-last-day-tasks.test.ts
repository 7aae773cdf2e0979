import { describe, expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { summed } from '../../../test/support/summed.ts';
import { parseInventory } from '../inventory/parse-inventory.ts';
import { readLastDayTasks } from './read-last-day-tasks.ts';
import { readTasks } from './read-tasks.ts';

const now = Math.floor(Date.now() / 1000);
const HOUR = 3_600;
const inventory = parseInventory(['a', 'b'].map((node) => ({ type: 'node', node, status: 'online' })));

let pid = 0;
function task(node: string, start: number, status: string | undefined, { type = 'qmstart', end = start + 1 } = {}) {
  pid += 1;
  const upid = `UPID:${node}:${pid.toString(16).padStart(8, '0')}:00000001:${start.toString(16).toUpperCase()}:${type}:100:root@pam:`;
  return { upid, node, type, starttime: start, ...(status === undefined ? {} : { endtime: end, status }) };
}
type Row = ReturnType<typeof task>;
const audit = { 'Sys.Audit': 1 };
const many = (count: number, node: string, ago: number, status: string) =>
  Array.from({ length: count }, (_, i) => task(node, now - ago - i, status));

/** Builds a cluster whose task list keeps the newest 25 tasks per node, as Proxmox VE does. */
function clusterOf(rows: readonly Row[], archives: boolean = true) {
  const asked: string[] = [];
  const runs = (t: Row) => Number(t.status === undefined);
  const sorted = [...rows].sort((x, y) => runs(y) - runs(x) || y.starttime - x.starttime);
  const call = stubCall((path, params, query) => {
    if (path === '/access/permissions') return { '/': audit, '/nodes': audit, '/access': audit };
    if (path === '/cluster/tasks') return ['a', 'b'].flatMap((node) => sorted.filter((t) => t.node === node).slice(0, 25));
    if (path !== '/nodes/{node}/tasks') return [];
    asked.push(String(params['node']));
    if (!archives) return 'not a list';
    const wanted = sorted.filter((t) => t.node === params['node'] && t.starttime >= Number(query['since'] ?? 0));
    return wanted.filter((t) => query['statusfilter'] === undefined || t.status !== 'OK').slice(0, Number(query['limit']));
  });
  return { call, asked };
}
const failed = (tasks: readonly { readonly state: string }[] | undefined) => tasks?.filter((t) => t.state === 'failed').length;

describe('failed tasks in the last 24 hours', () => {
  test('are all counted on a busy node, with the same total as the task list', async () => {
    const { call, asked } = clusterOf([
      ...many(25, 'a', HOUR, 'OK'),
      ...many(33, 'a', 9 * HOUR, 'no space left'),
      ...many(2, 'b', HOUR, 'x'),
    ]);
    const { data, coverage } = summed(await readLastDayTasks(call, inventory));
    expect(failed(data?.problemTasks)).toBe(35);
    expect(data?.cut).toEqual([]);
    expect(coverage).toBe('complete');
    expect(asked).toEqual(['a']);
    const list = await readTasks(call, inventory, { since: now - 24 * HOUR, states: ['failed'], maxPerNode: 500 });
    expect(failed(list.data.tasks)).toBe(35);
  });

  test('need no extra request if the cluster lists them all, however long a task runs', async () => {
    const { call, asked } = clusterOf([
      task('a', now - 50 * HOUR, undefined),
      ...many(20, 'a', HOUR, 'x'),
      ...many(9, 'a', 400 * HOUR, 'x'),
    ]);
    const { data } = await readLastDayTasks(call, inventory);
    expect([data?.running.length, failed(data?.problemTasks), asked]).toEqual([1, 20, []]);
  });

  test('include a task that began days before', async () => {
    const late = task('a', now - 200 * HOUR, 'job errors', { end: now - HOUR });
    expect(failed((await readLastDayTasks(clusterOf([late]).call, inventory)).data?.problemTasks)).toBe(1);
    expect(
      failed((await readLastDayTasks(clusterOf([late, ...many(40, 'a', HOUR, 'OK')]).call, inventory)).data?.problemTasks),
    ).toBe(1);
  });

  test('are listed with a task that ran for days, and without the short ones since then', async () => {
    const long = task('a', now - 100 * HOUR, 'job errors', { end: now - HOUR });
    const { call } = clusterOf([long, ...many(3, 'a', 50 * HOUR, 'x')]);
    const { data } = await readTasks(call, inventory, { since: now - 2 * HOUR, maxPerNode: 4 });
    expect([data.tasks.map(({ upid }) => upid), data.mayHaveOlder]).toEqual([[long.upid], false]);
  });

  test('are incomplete if a busy node does not respond or exceeds the task limit', async () => {
    const busy = many(30, 'a', HOUR, 'x');
    const mute = await readLastDayTasks(clusterOf(busy, false).call, inventory);
    expect([failed(mute.data?.problemTasks), mute.data?.cut, summed(mute).coverage]).toEqual([25, ['a'], 'partial']);
    const full = await readLastDayTasks(clusterOf(many(501, 'a', HOUR, 'x')).call, inventory);
    expect([full.data?.cut, summed(full).why]).toEqual([['a'], ['only the newest tasks of a were read']]);
  });

  test('leave out consoles, which end with an error when someone closes them', async () => {
    const consoles = ['vncproxy', 'termproxy'].map((type) => task('a', now - HOUR, 'connection timed out', { type }));
    expect((await readLastDayTasks(clusterOf(consoles).call, inventory)).data?.problemTasks).toEqual([]);
  });
});
