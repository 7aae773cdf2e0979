import { expect, test } from 'vitest';
import { guest } from '../../../test/support/health-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { ApiError } from '../../api/errors.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import type { NodeDigest } from '../../pve/logs/read-digest.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { readDeaths, TASKS_PER_NODE } from './read-deaths.ts';

const NOW = 1_800_000_000;

function consoles(count: number) {
  return Array.from({ length: count }, (_, at) => ({
    upid: `UPID:n1:${String(at).padStart(8, '0')}:00000001:00000001:vncshell::root@pam:`,
    starttime: NOW - at - 2,
    endtime: NOW - at - 1,
    status: 'OK',
  }));
}

test.each([
  ['were all read', DAY, () => consoles(1), 1],
  ['are too many to reach back to it', DAY, () => consoles(TASKS_PER_NODE), 0],
  ["can't be read", DAY, () => new ApiError('timeout', 'No answer.'), 0],
  ['are hidden, like its uptime', undefined, () => [], 0],
])("an end in the journal is a death only if no task can be missing: the node's tasks %s", async (_, uptime, tasks, count) => {
  const call = stubCall((path) => (path === '/nodes/{node}/tasks' ? tasks() : []));
  const guests = [guest(100, { node: 'n1', status: 'stopped' })];
  const inventory = { guests, nodes: [{ node: 'n1', status: 'online', uptime }], readAt: NOW } as unknown as Inventory;
  const digest = { node: 'n1', guestEnds: [{ vmid: 100, time: NOW - HOUR }] } as unknown as NodeDigest;
  const { data } = await readDeaths(call, inventory, { guests, tasks: [], node: undefined, from: NOW - DAY, to: NOW }, [digest]);
  expect(data).toHaveLength(count);
});

test("a container's end in the journal gets the error of the backup that couldn't start it again", async () => {
  const backup = { upid: 'UPID:n1:00000001:00000001:00000001:vzdump::root@pam:', status: 'OK' };
  const log = [
    'INFO: Starting Backup of VM 100 (lxc)',
    'INFO: restarting vm',
    'no device',
    'INFO: Finished Backup of VM 100 (00:01:00)',
  ];
  const call = stubCall((path) => {
    if (path.endsWith('/log')) return log.map((t, at) => ({ n: at + 1, t }));
    return path === '/nodes/{node}/tasks' ? [{ ...backup, starttime: NOW - HOUR - 5, endtime: NOW - HOUR + 55 }] : [];
  });
  const guests = [guest(100, { node: 'n1', type: 'lxc', status: 'stopped' })];
  const inventory = { guests, nodes: [{ node: 'n1', status: 'online', uptime: DAY }], readAt: NOW };
  const digest = { node: 'n1', guestEnds: [{ vmid: 100, time: NOW - HOUR }] };
  const { data } = await readDeaths(call, inventory, { guests, tasks: [], node: undefined, from: NOW - DAY, to: NOW }, [digest]);
  expect(data).toMatchObject([{ restartError: 'no device', level: 'warning' }]);
});
