import { expect, test } from 'vitest';
import { daemonDown, NO_QUORUM, silentNode } from '../api/outages.ts';
import { outageOf } from './outage.ts';
import { parseInventory } from './parse-inventory.ts';

const inventory = parseInventory([
  { type: 'node', node: 'a', status: 'online' },
  { type: 'node', node: 'b', status: 'offline' },
  { type: 'node', node: 'c', status: 'offline' },
  { type: 'qemu', vmid: 100, node: 'a', status: 'running' },
  { type: 'qemu', vmid: 101, node: 'b', status: 'running' },
  { type: 'lxc', vmid: 102, node: 'c', status: 'running' },
]);
const said = (...of: Parameters<typeof outageOf>): string[] => outageOf(...of).map(({ what }) => what);

test('lists outages and the affected guests, starting with outages the cluster has not detected', () => {
  expect(said(inventory, false, [NO_QUORUM, silentNode('a'), daemonDown('a')])).toMatchInlineSnapshot(`
    [
      "No quorum, so nothing can be changed or started",
      "a is not responding, so its 1 guest can't be checked",
      "pvedaemon on a is not responding",
      "b and c are offline, so the state of their 2 guests is unknown",
    ]
  `);
});

test('reports nothing if nothing is wrong', () => {
  expect(said({ ...inventory, nodes: inventory.nodes.slice(0, 1) }, undefined, [])).toEqual([]);
});

test('without quorum, lists the nodes that HA may reset', () => {
  const next = (node: string, hastate: string) => {
    const guest = { type: 'qemu', vmid: 100, node, status: 'running', hastate };
    return outageOf(parseInventory([{ type: 'node', node: 'a', status: 'online' }, guest]), false, [])[0]?.next;
  };
  expect(String(next('a', 'started'))).toContain('HA may reset a at any moment');
  expect(next('a', 'ignored')).toBe(NO_QUORUM.next);
  expect(next('b', 'started')).toBe(NO_QUORUM.next);
});
