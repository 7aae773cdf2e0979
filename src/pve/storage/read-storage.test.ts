import { expect, test } from 'vitest';
import { parseInventory } from '../inventory/parse-inventory.ts';
import { mergeStorages, parseStorageDefinitions, storagesOf } from './read-storage.ts';

const NODES = [
  { type: 'node', node: 'pve1', status: 'online' },
  { type: 'node', node: 'pve2', status: 'offline' },
];
const row = (storage: string, node: string, more: Record<string, unknown> = {}) => ({
  type: 'storage',
  storage,
  node,
  status: 'available',
  disk: 1,
  maxdisk: 4,
  ...more,
});

function statesOf(rows: Record<string, unknown>[], definitions: Record<string, unknown>[]): Record<string, string> {
  const merged = mergeStorages(parseInventory([...NODES, ...rows]), parseStorageDefinitions(definitions));
  return Object.fromEntries(merged.map((s) => [`${s.storage} on ${s.nodes.join('+')}`, s.state]));
}

test('the state of a storage depends on its nodes and on what they report', () => {
  const states = statesOf(
    [
      row('local', 'pve1'),
      row('local', 'pve2', { status: 'unknown' }),
      row('nfs', 'pve1', { shared: 1, status: 'unknown' }),
      row('nfs', 'pve2', { shared: 1 }),
    ],
    [
      { storage: 'local', type: 'dir' },
      { storage: 'nfs', type: 'nfs' },
      { storage: 'off', type: 'dir', disable: 1 },
    ],
  );
  expect(states).toEqual({
    'local on pve1': 'available',
    'local on pve2': 'unknown',
    'nfs on pve1+pve2': 'inactive',
    'off on pve1+pve2': 'disabled',
  });
});

test('a storage whose usage is hidden is not reported as unreachable', () => {
  // A token with only Datastore.AllocateSpace sees the storage's definition, but not its row in the cluster resource list.
  expect(statesOf([], [{ storage: 'backup', type: 'dir', nodes: 'pve1' }])).toEqual({ 'backup on pve1': 'unknown' });
});

test("a shared storage is inactive for a node that can't reach it, even if others can", () => {
  const nodes = ['pve1', 'pve2'].map((node) => ({ type: 'node', node, status: 'online' }));
  const rows = [row('nfs', 'pve1', { shared: 1, status: 'unknown' }), row('nfs', 'pve2', { shared: 1 })];
  const all = mergeStorages(parseInventory([...nodes, ...rows]), []);
  expect(storagesOf('pve1', all)).toMatchObject([{ state: 'inactive', used: undefined, total: undefined }]);
  expect(storagesOf('pve2', all)).toEqual(all);
  expect(storagesOf('pve3', all)).toEqual([]);
});

test.each([
  [{ iso: 'images', backup: 'archives' }, ['content-dirs=backup=archives,iso=images']],
  [{}, []],
])('content-dirs, which arrives as %j, gives the options %j', (folders, options) => {
  const [definition] = parseStorageDefinitions([{ storage: 'usb', type: 'dir', 'content-dirs': folders }]);
  expect(definition.options).toEqual(options);
});
