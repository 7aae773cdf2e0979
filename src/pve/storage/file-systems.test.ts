import { expect, test } from 'vitest';
import { GIB, storage } from '../../../test/support/health-facts.ts';
import { byFileSystem } from './file-systems.ts';
import type { Storage } from './read-storage.ts';

const on = (name: string, node: string, used: number, total = 250): Storage =>
  storage(name, { plugin: 'dir', shared: false, nodes: [node], used: used * GIB, total: total * GIB });
const names = (...storages: Storage[]) =>
  byFileSystem(storages).map((group) => group.map((s) => `${s.storage}@${s.nodes}`).join());

test('storages on one file system are recognised even if measured at different moments', () => {
  expect(names(on('local', 'a', 26), on('fast', 'a', 26.0001), on('vault', 'a', 27.9))).toEqual(['local@a,fast@a,vault@a']);
});

test('does not group identical disks on two nodes, disks with different usage, or new disks', () => {
  expect(names(on('local', 'a', 26), on('local', 'b', 26))).toHaveLength(2);
  expect(names(on('usb1', 'a', 26), on('usb2', 'a', 60))).toHaveLength(2);
  expect(names(on('usb1', 'a', 26), on('usb2', 'a', 26, 251))).toHaveLength(2);
  expect(names(on('new1', 'a', 0.1), on('new2', 'a', 0.1))).toHaveLength(2);
});

test('datasets and directories on one ZFS pool are recognised by their matching free space', () => {
  const pool = (name: string, used: number) => ({ ...on(name, 'a', used, used + 200), plugin: 'zfspool' });
  expect(names(pool('local-zfs', 60), on('local', 'a', 12, 212.001), pool('vault', 60))).toEqual(['local-zfs@a,local@a,vault@a']);
  expect(names(on('one', 'a', 60, 260), on('two', 'a', 12, 212))).toHaveLength(2);
  expect(names(pool('tank', 60), on('local', 'a', 12, 250))).toHaveLength(2);
});

test('a shared storage is grouped with only one of its nodes', () => {
  const vault = storage('vault', { nodes: ['a', 'b'], used: 26 * GIB, total: 250 * GIB });
  expect(names(on('local', 'a', 26), on('local', 'b', 26), vault)).toEqual(['local@a,vault@a,b', 'local@b']);
});
