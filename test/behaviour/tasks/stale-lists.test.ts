/** What the readers make of task lists that have lost their older part, or missed the end of a task. */

import { describe, expect, test } from 'vitest';
import { parseInventory } from '../../../src/pve/inventory/parse-inventory.ts';
import { readGuestTasks } from '../../../src/pve/tasks/read-guest-tasks.ts';
import { readLastDayTasks } from '../../../src/pve/tasks/read-last-day-tasks.ts';
import { hadStartedBy, parseTasks, readTasks, type TaskQuery } from '../../../src/pve/tasks/read-tasks.ts';
import { listRecentTasks } from '../../../src/tools/tasks/list-recent-tasks.ts';
import { DAY, HOUR } from '../../../src/util/time/durations.ts';
import { FIRST_PAGE, stubCall } from '../../support/stub-call.ts';
import { summed } from '../../support/summed.ts';

const AUDIT = { 'Sys.Audit': 1 };
const now = Math.floor(Date.now() / 1000);
const resources = [
  { type: 'node', node: 'a', status: 'online', uptime: DAY, maxmem: 1, mem: 1, cpu: 0, maxcpu: 1 },
  { type: 'qemu', node: 'a', vmid: 101, status: 'stopped' },
];
const inventory = parseInventory(resources);

function row(type: string, id: number, ago: number, status?: string) {
  const starttime = now - ago;
  const upid = `UPID:a:00001234:00ABCDEF:${starttime.toString(16).toUpperCase()}:${type}:${id}:root@pam:`;
  return { upid, node: 'a', type, id, starttime, status, endtime: status === undefined ? undefined : starttime + 5 };
}

const consoles = (count: number, every: number) =>
  Array.from({ length: count }, (_, at) => row('vncproxy', 100, (at + 1) * every, 'OK'));

function nodeWith(rows: readonly ReturnType<typeof row>[], live: unknown = { status: 'running' }) {
  return stubCall((path, _, query) => {
    if (path === '/access/permissions') return { '/': AUDIT, '/nodes': AUDIT, '/nodes/a': AUDIT };
    if (path === '/cluster/resources') return resources;
    if (path === '/cluster/tasks') return rows.slice(0, 25);
    if (path.endsWith('/status')) return live;
    const { typefilter, vmid, statusfilter, since = 0, until = now, limit = 50 } = query;
    return rows
      .filter(({ type, id }) => (typefilter ?? type) === type && (vmid ?? id) === id)
      .filter(({ status }) => statusfilter === undefined || status !== 'OK')
      .filter(({ starttime }) => starttime >= Number(since) && starttime <= Number(until))
      .slice(0, Number(limit));
  });
}

const saysReach = (gaps: Parameters<typeof summed>[0]) => summed(gaps).why.some((reason) => reason.includes('reaches back'));

describe.each<[string, Partial<TaskQuery>]>([
  ['all tasks', {}],
  ['one type', { type: 'vzdump' }],
  ['one guest', { vmid: 101 }],
  ['failures', { states: ['failed'] }],
  ['days that are over', { until: now - 3 * DAY }],
])('a week of %s', (_, filter) => {
  test.each([
    ['has dropped the older ones', consoles(800, 100), true],
    ['is new or quiet', consoles(60, 100), false],
    ['has a full list that reaches back', consoles(800, HOUR), false],
  ])('on a node that %s', async (_node, rows, says) => {
    const reading = await readTasks(nodeWith(rows), inventory, { since: now - 7 * DAY, maxPerNode: 5_000, ...filter });
    expect(saysReach(reading)).toBe(says);
  });
});

test.each([
  ['OK', /^Found no failed tasks since \S+, but older tasks of this period/],
  [
    'unexpected status',
    /^Found no failed tasks since \S+, but 1 ended with an unknown status .*, and older tasks of this period/,
  ],
])('the first line says that tasks were dropped, after one that ended with "%s"', async (status, wanted) => {
  const call = nodeWith([row('qmstart', 101, 50, status), ...consoles(800, 100)]);
  const { headline } = await listRecentTasks.prepare({ state: 'failed', since: '7d' }).run(call, FIRST_PAGE);
  expect(headline).toMatch(wanted);
});

test("the last day's failures and a guest's missing tasks say how far back the list reaches", async () => {
  const saysOn = async (count: number) => {
    const call = nodeWith(consoles(count, 30));
    const ofGuests = inventory.guests.map((guest) => readGuestTasks(call, guest, inventory));
    return (await Promise.all([readLastDayTasks(call, inventory), ...ofGuests])).map(saysReach);
  };
  expect([await saysOn(800), await saysOn(60)]).toEqual([
    [true, true],
    [false, false],
  ]);
});

test.each([
  ['has failed', { status: 'stopped', exitstatus: 'job errors' }, 'failed'],
  ['runs', { status: 'running' }, 'running'],
  ["can't be asked", 'no status', 'running'],
])('a task that is listed as running and %s', async (_, live, state) => {
  const call = nodeWith([row('vzdump', 101, 90)], live);
  const day = (await readLastDayTasks(call, inventory)).data;
  const listed = await readTasks(call, inventory, { maxPerNode: 50 });
  const [own] = await Promise.all(inventory.guests.map((guest) => readGuestTasks(call, guest, inventory)));
  const seen = [state === 'running' ? day?.running : day?.problemTasks, listed.data.tasks, own?.data];
  expect(seen).toMatchObject(Array(3).fill([{ state }]));
  expect(day?.running.length).toBe(Number(state === 'running'));
});

test('a running task has run too long from the threshold on, unless it is a console', () => {
  const rows = [row('vzdump', 101, DAY), row('vzdump', 101, DAY - 1), row('vncproxy', 101, DAY)];
  expect(parseTasks(rows).filter((task) => hadStartedBy(task, now - DAY))).toMatchObject([{ type: 'vzdump', start: now - DAY }]);
});

test.each([
  [undefined, true],
  ['job errors', false],
])('whether the list of failures points to an old task with the status %s', async (status, isNamed) => {
  const old = row('vzdump', 101, 2 * DAY, status);
  const { notes = [] } = await listRecentTasks
    .prepare({ state: 'failed', since: '7d' })
    .run(nodeWith([old]), { ...FIRST_PAGE, asked: now });
  expect(notes.some((note) => note.includes(old.upid))).toBe(isNamed);
});
