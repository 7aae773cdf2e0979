import fc from 'fast-check';
import { expect, test } from 'vitest';
import { GIB, storage } from '../../../test/support/health-facts.ts';
import { isUndecidable, layouts, listStorages } from '../../../test/support/storage-layouts.ts';
import { sum } from '../../answer/units.ts';
import { mergeStorages, parseStorageDefinitions } from '../../pve/storage/read-storage.ts';
import { groupByPool, sumFreeBytes, sumSpace } from './space-totals.ts';

function computeTotals({ definitions, rows }) {
  const inventory = { nodes: [], storages: rows.map((row) => ({ ...row, status: 'available', shared: false })) };
  const storages = mergeStorages(inventory, parseStorageDefinitions(definitions));
  const freeOf = ({ storage: name }) => rows.find((row) => row.storage === name).avail;
  const pools = groupByPool(storages);
  return {
    ...sumSpace(storages),
    free: sumFreeBytes(pools, freeOf),
    freeForBackups: sumFreeBytes(pools, (member) => (member.content.includes('backup') ? freeOf(member) : 0)),
  };
}

test('the totals of a generated layout are its true ones', () => {
  const property = fc.property(layouts, (layout) => {
    fc.pre(!isUndecidable(layout));
    const totals = computeTotals(listStorages(layout));
    for (const key of ['size', 'used', 'free', 'freeForBackups']) {
      const truth = sum(layout.map((device) => device[key]));
      // Each device's figures drift by up to 100 MiB between its storages.
      expect(Math.abs(totals[key] - truth), key).toBeLessThanOrEqual(layout.length * 0.1 * GIB);
    }
  });
  fc.assert(property, { numRuns: 300, seed: 1, maxSkipsPerRun: 1 });
});

const sized = (used: number, free: number, more) => ({ used: used * GIB, total: (used + free) * GIB, ...more });
const dir = (place: string) => ({ plugin: 'dir', place });
const zfs = (place: string) => ({ plugin: 'zfspool', place });
const share = (server: string, nodes = ['pve1']) => ({ plugin: 'nfs', shared: true, server, nodes });
const ceph = (externalMonitors?: string) => ({ plugin: 'rbd', shared: true, externalMonitors });

// The generator skips these, or seldom draws them.
test.each([
  ['two new ZFS pools', 2, sized(0, 900, zfs('ssd1')), sized(0, 900, zfs('ssd2'))],
  ['two new disks of nearly one size', 2, sized(0, 900, dir('/a')), sized(0, 900.2, dir('/b'))],
  ['two new disks with XFS', 2, sized(7, 900, dir('/a')), sized(7, 900, dir('/b'))],
  ['two disks that are full', 2, sized(500, 0, dir('/a')), sized(900, 0, dir('/b'))],
  ['two disks that are nearly full', 2, sized(500, 0.2, dir('/a')), sized(900, 0.9, dir('/b'))],
  ['two disks with nearly the same free space', 2, sized(500, 900, dir('/a')), sized(20, 901.1, dir('/b'))],
  ['two datasets of a pool that is no storage', 1, sized(500, 900, dir('/a')), sized(20, 900.9, dir('/b'))],
  ['a directory and a thin pool', 2, sized(20, 70, dir('/a')), sized(700, 70, { plugin: 'lvmthin' })],
  ['a directory on a large, busy ZFS pool', 1, sized(20, 9000, dir('/a')), sized(700, 9003, zfs('rpool/data'))],
  ['a busy file system', 1, sized(500, 400, dir('/a')), sized(503, 397, dir('/b'))],
  ['a ZFS pool and a fuller disk under its path', 2, sized(100, 900, zfs('tank')), sized(300, 100, dir('/tank/usb'))],
  ['a ZFS pool and a larger disk under its path', 2, sized(100, 900, zfs('tank')), sized(10, 4000, dir('/tank/usb'))],
  ['a ZFS pool and a fuller directory with its free space', 1, sized(100, 900, zfs('tank')), sized(300, 900, dir('/tank/a'))],
  ['a busy ZFS pool and its only dataset', 1, sized(900, 100, zfs('tank')), sized(903, 97, dir('/tank/dump'))],
  ['a dataset with a quota, and a larger one beside it', 1, sized(10, 90, zfs('tank/vm')), sized(300, 900, dir('/tank/dump'))],
  ['two exports of a nearly full NAS', 1, sized(900, 40, share('nas')), sized(30, 40.6, share('nas'))],
  ['two servers', 2, sized(10, 90, share('nas1')), sized(30, 90, share('nas2'))],
  ['one server, for different nodes', 1, sized(10, 90, share('nas')), sized(30, 90, share('nas', ['pve2']))],
  ['two Ceph clusters', 2, sized(10, 90, ceph('10.0.0.1 10.0.0.2')), sized(30, 90, ceph('10.1.0.1'))],
  ['one Ceph, by different monitors', 1, sized(10, 90, ceph('10.0.0.1;10.0.0.2')), sized(30, 90, ceph('10.0.0.2'))],
  ['one Ceph, with and without monitors', 1, sized(10, 90, ceph()), sized(30, 90, ceph('10.0.0.2'))],
  ['a ZFS pool and a disabled dataset', 1, sized(10, 90, zfs('a')), sized(30, 90, { ...zfs('b'), state: 'disabled' })],
])('%s: %i in all', (_, count, a, b) => {
  expect(groupByPool([storage('a', a), storage('b', b)])).toHaveLength(count);
  expect(groupByPool([storage('b', b), storage('a', a)])).toHaveLength(count);
});

test('a busy file system counts once, although its figures differ by more than 1 GiB', () => {
  const storages = [storage('a', sized(500, 400, dir('/a'))), storage('b', sized(503, 397, dir('/b')))];
  expect(sumSpace(storages)).toEqual({ used: 500 * GIB, size: 900 * GIB });
});

test("a share that two nodes' pools both seem to fit doesn't tie them together", () => {
  const [first, second] = ['pve1', 'pve2'].map((node) =>
    storage('vm', sized(10, 90, { ...zfs('tank/vm'), shared: false, nodes: [node] })),
  );
  const shared = storage('dump', sized(5, 90, { ...dir('/tank/dump'), shared: true, nodes: ['pve1', 'pve2'] }));
  const other = storage('iso', sized(2, 90, { ...dir('/srv/iso'), shared: false, nodes: ['pve2'] }));
  const nodesOf = (pool) => pool.filter((member) => !member.shared).flatMap(({ nodes }) => nodes);
  expect(groupByPool([first, second, shared, other]).map(nodesOf)).toEqual([['pve1'], ['pve2', 'pve2']]);
});
