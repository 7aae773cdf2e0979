import { expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { parseInventory } from '../inventory/parse-inventory.ts';
import { parseTasks } from '../tasks/read-tasks.ts';
import { findShutdown, readShutdowns } from './read-shutdowns.ts';

const STOP_ALL = 1_800_000_000;

const task = (type: string, after: number, more = {}) => ({
  ...{ upid: `${type} ${after}`, node: 'n1', type, user: 'root@pam', status: 'OK' },
  ...{ starttime: STOP_ALL + after, endtime: STOP_ALL + after + 60, ...more },
});

test.each([
  ['nothing follows it', [task('vzdump', -900), task('stopall', 0)], undefined, true],
  ["HA's own moves follow it", [task('stopall', 0), task('qmigrate', 500), task('vzmigrate', 1_000)], STOP_ALL + 1_100, true],
  ['a boot follows it', [task('stopall', 0), task('startall', 300)], undefined, false],
  ['a backup follows it', [task('stopall', 0), task('vzdump', 90)], undefined, false],
  ['a migration follows an hour later', [task('stopall', 0), task('qmigrate', 3_600)], undefined, false],
  ['HA heard from the node an hour later', [task('stopall', 0)], STOP_ALL + 3_600, false],
  ['an administrator ran it', [task('stopall', 0, { user: 'anna@pve' })], undefined, false],
])('if %s, a stopall is judged', (_name, rows, heartbeat, isShutdown) => {
  expect(findShutdown(parseTasks(rows), heartbeat)).toBe(isShutdown ? STOP_ALL : undefined);
});

test.each([
  [false, ['n1']],
  [true, []],
])("an offline node that responds (%s) wasn't shut down", async (responds, found) => {
  const call = stubCall((path) => (path === '/cluster/tasks' ? [task('stopall', 0)] : []));
  const nodes = parseInventory([{ type: 'node', node: 'n1', status: 'offline' }]).nodes.map((node) => ({ ...node, responds }));
  expect([...(await readShutdowns(call, { nodes })).data.keys()]).toEqual(found);
});

test.each([
  [0, ['n1']],
  [740, ['n1']],
  [3 * 3_600, []],
])('with metrics until %i s after its bulk stop, the nodes that were shut down are %j', async (seconds, found) => {
  const points = [-120, -60, 0].map((ago) => ({ time: STOP_ALL + seconds + ago, cpu: 0.1 }));
  const responses = { '/cluster/tasks': [task('stopall', 0)], '/nodes/{node}/rrddata': points };
  const call = stubCall((path) => responses[path] ?? []);
  const { nodes } = parseInventory([{ type: 'node', node: 'n1', status: 'offline' }]);
  expect([...(await readShutdowns(call, { nodes })).data.keys()]).toEqual(found);
});
