import { expect, test } from 'vitest';
import { guest, NOW, task } from '../../../test/support/health-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { findUnfulfilledStart, readLastStarts } from './read-last-starts.ts';

const DOWN = guest(100, { status: 'stopped' });

test.each([
  [['qmstart', 'qmshutdown'], 'qmstart'],
  [['vncproxy', 'vzdump', 'qmsnapshot', 'vzstart'], 'vzstart'],
  [['qmshutdown', 'qmstart'], undefined],
  [['qmsuspend', 'qmstart'], undefined],
  [['qmigrate', 'qmstart'], undefined],
  [['vzrollback', 'vzstart'], undefined],
  [['qmreboot', 'qmstart'], 'qmreboot'],
  [['qmcreate', 'qmstart'], undefined],
  // A clone's task has the VMID of its source.
  [['qmdestroy', 'qmstart'], undefined],
  [[], undefined],
])('after %j, newest first, the standing start is %s', (types, expected) => {
  expect(
    findUnfulfilledStart(
      DOWN,
      types.map((type) => task(type)),
      NOW,
    )?.type,
  ).toBe(expected);
});

test('a start that is under way has no result yet', () => {
  expect(findUnfulfilledStart(DOWN, [task('qmstart', { state: 'running' }), task('qmstart')], NOW)).toBeUndefined();
});

test.each([
  ['qmigrate', 'qmstart'],
  ['vzmigrate', undefined],
  ['qmrollback', undefined],
  ['qmshutdown', undefined],
])('after a failed %s, the standing start is %s', (type, expected) => {
  expect(findUnfulfilledStart(DOWN, [task(type, { state: 'failed' }), task('qmstart')], NOW)?.type).toBe(expected);
});

test("a backup job's lock explains a container's stop, which leaves no task, but not a VM's", () => {
  expect(findUnfulfilledStart({ ...DOWN, type: 'lxc', lock: 'backup' }, [task('vzstart')], NOW)).toBeUndefined();
  expect(findUnfulfilledStart({ ...DOWN, lock: 'backup' }, [task('qmstart')], NOW)?.type).toBe('qmstart');
});

test("among many stopped guests, a start in the node's list counts only for its own guest", async () => {
  const { node } = DOWN;
  const starttime = NOW - 3_600;
  const upid = `UPID:${node}:00000001:00000001:${starttime.toString(16).toUpperCase()}:qmstart:101:root@pam:`;
  const row = { upid, node, type: 'qmstart', id: '101', user: 'root@pam', starttime, endtime: starttime + 1, status: 'OK' };
  const call = stubCall((path) => (path.endsWith('/tasks') ? [row] : { '/': { 'Sys.Audit': 1 } }));
  const guests = [100, 101, 102, 103].map((vmid) => guest(vmid, { status: 'stopped' }));
  const { data } = await readLastStarts(call, { nodes: [{ node, status: 'online' }], guests, readAt: NOW }, guests);
  expect(data.map((start) => start.guest.vmid)).toEqual([101]);
});
