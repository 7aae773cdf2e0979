import { expect, test } from 'vitest';
import { parseHaStatus } from '../../pve/ha/read-ha.ts';
import { parseServices } from '../../pve/inventory/read-services.ts';
import { parseTasks } from '../../pve/tasks/read-tasks.ts';
import { findWaitingShutdown } from './waiting-shutdown.ts';

const STOPPING_LRM = { service: 'pve-ha-lrm', state: 'stop', 'active-state': 'deactivating', 'unit-state': 'enabled' };
const stopped = (unit = 'enabled') =>
  ['cron', 'postfix'].map((service) => ({ service, state: 'dead', 'active-state': 'inactive', 'unit-state': unit }));

test("services that are disabled don't make a restart of HA's service a shutdown", () => {
  expect(findWaitingShutdown('n1', parseServices([STOPPING_LRM, ...stopped('disabled')]))).toBeUndefined();
});

test("only the node's own stopall counts", () => {
  const running = parseTasks([{ upid: 'a', node: 'n1', type: 'stopall', user: 'root@pam', starttime: 1_800_000_000 }]);
  const shutdowns = ['n1', 'n2'].map((node) => findWaitingShutdown(node, parseServices(stopped()), running));
  expect(shutdowns).toEqual([{ vmids: [], waitsForHa: false }, undefined]);
});

test("it waits only for HA's guests that still run on the node", () => {
  const ha = parseHaStatus([
    { type: 'service', sid: 'vm:100', node: 'n1', state: 'stopped' },
    { type: 'service', sid: 'ct:101', node: 'n1', state: 'migrate' },
    { type: 'service', sid: 'vm:102', node: 'n2', state: 'started' },
  ]);
  expect(findWaitingShutdown('n1', parseServices([STOPPING_LRM, ...stopped()]), [], ha)?.vmids).toEqual([101]);
});
