import { expect, test } from 'vitest';
import { parseSnapshots } from './read-snapshots.ts';

test('snapshots are in tree order, without the pseudo snapshot', () => {
  const tree = parseSnapshots([
    { name: 'current', parent: 'c', description: 'You are here!', running: 1 },
    { name: 'c', parent: 'b', snaptime: '30', vmstate: '1' },
    { name: 'other', parent: 'a', snaptime: 40 },
    { name: 'a', snaptime: 10, description: ' first\n' },
    { name: 'b', parent: 'a', snaptime: 20, snapstate: 'delete' },
  ]);
  expect(tree.parentOfCurrent).toBe('c');
  expect(tree.snapshots.map((s) => [s.name, s.depth])).toEqual([
    ['a', 0],
    ['b', 1],
    ['c', 2],
    ['other', 1],
  ]);
  expect(tree.snapshots[0]).toMatchObject({ description: undefined, hasDescription: true, vmState: undefined, state: undefined });
  expect(tree.snapshots[1]).toMatchObject({ state: 'delete', hasDescription: false });
  expect(tree.snapshots[2]).toMatchObject({ time: 30, vmState: true });
});

test('keeps snapshots despite a missing parent, a missing timestamp or a cycle', () => {
  const tree = parseSnapshots([
    null,
    'x',
    { description: 'no name' },
    { name: 'orphan', parent: 'gone', snaptime: 0 },
    { name: 'x', parent: 'y', snaptime: 1 },
    { name: 'y', parent: 'x', snaptime: 2 },
  ]);
  expect(tree.snapshots.map((s) => s.name)).toEqual(['orphan', 'x', 'y']);
  expect(tree.snapshots[0]).toMatchObject({ time: undefined, depth: 0, parent: 'gone' });
});

test('the pseudo snapshot alone means no snapshots', () => {
  expect(parseSnapshots([{ name: 'current', running: 0 }])).toEqual({ snapshots: [], parentOfCurrent: undefined });
  expect(() => parseSnapshots(null)).toThrow('not a list');
});

test('a description is read only if notes are shown', () =>
  expect(parseSnapshots([{ name: 'a', description: ' first\n' }], true).snapshots).toMatchObject([{ description: 'first' }]));
