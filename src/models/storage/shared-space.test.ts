import { expect, test } from 'vitest';
import { GIB, storage } from '../../../test/support/health-facts.ts';
import { findSharing } from './shared-space.ts';

const sized = (used: number, free: number, more) => ({ used: used * GIB, total: (used + free) * GIB, ...more });
const dir = (place: string) => ({ plugin: 'dir', place });
const zfs = (place: string) => ({ plugin: 'zfspool', place });
const share = (place: string, nodes = ['pve1']) => ({ plugin: 'nfs', shared: true, place, nodes });
const ceph = { plugin: 'rbd', shared: true };

test.each([
  ['two new ZFS pools', false, sized(0, 900, zfs('ssd1')), sized(0, 900, zfs('ssd2'))],
  ['two disks that are full', false, sized(500, 0, dir('/a')), sized(900, 0, dir('/b'))],
  ['two disks that are nearly full', false, sized(500, 0.2, dir('/a')), sized(900, 0.9, dir('/b'))],
  ['two disks with nearly the same free space', false, sized(500, 900, dir('/a')), sized(20, 901.1, dir('/b'))],
  ['two datasets of a pool that is no storage', true, sized(500, 900, dir('/a')), sized(20, 900.9, dir('/b'))],
  ['a directory on a large, busy ZFS pool', true, sized(20, 9000, dir('/a')), sized(700, 9003, zfs('rpool/data'))],
  ['a busy file system', true, sized(500, 400, dir('/a')), sized(503, 397, dir('/b'))],
  ['a ZFS pool and a fuller directory with its free space', true, sized(100, 900, zfs('tank')), sized(300, 900, dir('/tank/a'))],
  ['a busy ZFS pool and its only dataset', true, sized(900, 100, zfs('tank')), sized(903, 97, dir('/tank/dump'))],
  ['a dataset with a quota, and a larger one beside it', true, sized(10, 90, zfs('tank/vm')), sized(300, 900, dir('/tank/dump'))],
  ['two exports of a nearly full NAS', true, sized(900, 40, share('nas')), sized(30, 40.6, share('nas'))],
  ['one server, for different nodes', true, sized(10, 90, share('nas')), sized(30, 90, share('nas', ['pve2']))],
  ['two pools of one Ceph', true, sized(10, 90, ceph), sized(30, 90, ceph)],
  ['Ceph pools on two kinds of disks', false, sized(10, 90, ceph), sized(30, 900, ceph)],
  ["an export of a node's own pool", true, sized(10, 90, zfs('tank/vm')), sized(30, 90, share('pve1'))],
  ['a ZFS pool and a disabled dataset', false, sized(10, 90, zfs('a')), sized(30, 90, { ...zfs('b'), state: 'disabled' })],
])('%s may share their space: %s', (_, mayShare, a, b) => {
  expect(findSharing([storage('a', a), storage('b', b)], []).length > 0).toBe(mayShare);
  expect(findSharing([storage('b', b), storage('a', a)], []).length > 0).toBe(mayShare);
});

test("a share that two nodes' pools both seem to fit doesn't tie them together", () => {
  const [first, second] = ['pve1', 'pve2'].map((node) =>
    storage('vm', sized(10, 90, { ...zfs('tank/vm'), shared: false, nodes: [node] })),
  );
  const shared = storage('dump', sized(5, 90, { ...dir('/tank/dump'), shared: true, nodes: ['pve1', 'pve2'] }));
  const other = storage('iso', sized(2, 90, { ...dir('/srv/iso'), shared: false, nodes: ['pve2'] }));
  const nodesOf = (pool) => pool.filter((member) => !member.shared).flatMap(({ nodes }) => nodes);
  expect(findSharing([first, second, shared, other], []).map(nodesOf)).toEqual([['pve1'], ['pve2', 'pve2']]);
});
