import { expect, test } from 'vitest';
import { parseInventory } from '../../pve/inventory/parse-inventory.ts';
import { backupLocations } from './backup-locations.ts';

const inventory = parseInventory([
  { type: 'node', node: 'n1', status: 'online' },
  { type: 'node', node: 'n2', status: 'online' },
  { type: 'node', node: 'n3', status: 'offline' },
  ...['n1', 'n2', 'n3'].map((node) => ({
    type: 'storage',
    storage: 'local',
    node,
    status: node === 'n3' ? 'unknown' : 'available',
    content: 'backup,iso',
    shared: 0,
  })),
  ...['n1', 'n2', 'n3'].map((node) => ({
    type: 'storage',
    storage: 'nas',
    node,
    status: node === 'n2' ? 'available' : 'unknown',
    content: 'backup',
    shared: 1,
  })),
  { type: 'storage', storage: 'pbs', node: 'n1', status: 'available', content: 'backup', shared: 1, plugintype: 'pbs' },
  { type: 'storage', storage: 'dead', node: 'n1', status: 'unknown', content: 'backup', shared: 1 },
  { type: 'storage', storage: 'isos', node: 'n1', status: 'available', content: 'iso', shared: 1 },
]);

test('queries each shared storage once, through a node that can reach it, starting with backup servers', () => {
  const { places, unreachable } = backupLocations(inventory, 'n1', false);
  expect(places.map((p) => [p.storage, p.node])).toEqual([
    ['pbs', 'n1'],
    ['nas', 'n2'],
    ['local', 'n1'],
  ]);
  expect(unreachable).toMatchObject([{ where: { storage: 'dead' }, kind: 'unreachable' }]);
});

test("if the guest's node is down, reads shared storages through other nodes and reports its local storage as a problem", () => {
  const { places, unreachable } = backupLocations(inventory, 'n3', false);
  expect(places.map((p) => p.storage)).toEqual(['pbs', 'nas']);
  expect(unreachable.map((p) => [p.where.storage, p.kind])).toEqual([
    ['dead', 'unreachable'],
    ['local', 'node-unreachable'],
  ]);
});

test('can include the local storages of other nodes', () => {
  expect(
    backupLocations(inventory, 'n1', true)
      .places.filter((p) => p.storage === 'local')
      .map((p) => p.node),
  ).toEqual(['n1', 'n2']);
});

test.each([
  [
    'has another size elsewhere',
    900,
    [
      ['n1', true, false],
      ['n2', false, true],
    ],
  ],
  ['is exported to the other node', 100, [['n1', true, false]]],
])("a shared directory on one node's root file system that %s", (_, maxdisk, expected) => {
  const usb = { type: 'storage', storage: 'usb', plugintype: 'dir', status: 'available', content: 'backup', shared: 1, disk: 50 };
  const cluster = parseInventory([
    { type: 'node', node: 'n1', status: 'online', maxdisk: 200, disk: 20 },
    { type: 'node', node: 'n2', status: 'online', maxdisk: 100, disk: 50 },
    { ...usb, node: 'n1', maxdisk },
    { ...usb, node: 'n2', maxdisk: 100 },
  ]);
  expect(backupLocations(cluster, 'n1', true).places.map((p) => [p.node, p.shared, p.isUnmounted])).toEqual(expected);
});

test("while the node that has a shared directory's disk is off, another node's empty folder doesn't stand for it", () => {
  const usb = { type: 'storage', storage: 'usb', plugintype: 'dir', content: 'backup', shared: 1 };
  const cluster = parseInventory([
    { type: 'node', node: 'n1', status: 'offline' },
    { type: 'node', node: 'n2', status: 'online', maxdisk: 100, disk: 50 },
    { ...usb, node: 'n1', status: 'unknown' },
    { ...usb, node: 'n2', status: 'available', maxdisk: 100, disk: 50 },
  ]);
  const { places, unreachable } = backupLocations(cluster, 'n1', true);
  expect(places).toMatchObject([{ node: 'n2', shared: false, isUnmounted: false }]);
  expect(unreachable).toMatchObject([{ where: { storage: 'usb' } }]);
});
