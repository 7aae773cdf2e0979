import { expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { parseInventory } from '../inventory/read-inventory.ts';
import { readBackupRuns } from './read-backup-runs.ts';

const DAY = 86_400;
const now = Math.floor(Date.now() / 1000);
const since = now - 22 * DAY;
const inventory = parseInventory([{ type: 'node', node: 'a', status: 'online' }]);

/** Returns the number of days of complete run history for a node with these tasks (type and age in days). */
async function knownDays(tasks: readonly (readonly [type: string, ago: number])[], privileges: object = { 'Sys.Audit': 1 }) {
  const rows = tasks.map(([type, ago]) => {
    const starttime = now - ago * DAY;
    const upid = `UPID:a:00000001:00000001:${starttime.toString(16).toUpperCase()}:${type}:100:root@pam:`;
    return { upid, node: 'a', type, id: '100', starttime, endtime: starttime + 60, status: 'OK' };
  });
  const call = stubCall((path, _, query) => {
    if (path === '/access/permissions') return { '/': privileges, '/nodes': privileges, '/nodes/a': privileges };
    if (path === '/nodes/{node}/tasks/{upid}/log') return [{ n: 1, t: 'INFO: starting new backup job: vzdump 100' }];
    if (path !== '/nodes/{node}/tasks') return [];
    return rows.filter(
      (row) =>
        (query['typefilter'] === undefined || row.type === query['typefilter']) &&
        row.starttime >= Number(query['since'] ?? 0) &&
        row.starttime <= Number(query['until'] ?? now),
    );
  });
  const { data } = await readBackupRuns(call, inventory, { since, logs: 5, byDay: true, vmids: new Set([100]) });
  const known = data.knownSince.get('a');
  return known === undefined ? undefined : (now - known) / DAY;
}

test('an empty run history is complete if the task list goes back far enough', async () => {
  expect(await knownDays([['qmstart', 30]])).toBe(22);
  expect(await knownDays([['qmstart', 10]])).toBeUndefined();
});

test('the history is complete back to the oldest run, or earlier if the task list goes back further', async () => {
  expect(await knownDays([['vzdump', 5]])).toBe(5);
  expect(
    await knownDays([
      ['vzdump', 5],
      ['qmstart', 30],
    ]),
  ).toBe(22);
});

test('the history is incomplete if the token sees only its own tasks', async () => {
  expect(
    await knownDays(
      [
        ['vzdump', 5],
        ['qmstart', 30],
      ],
      {},
    ),
  ).toBeUndefined();
});
