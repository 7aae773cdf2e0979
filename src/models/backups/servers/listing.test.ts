import { expect, test } from 'vitest';
import { groupToCopies } from './listing.ts';

const place = (datastore) => ({ server: 'pbs', datastore, namespace: '' });
const joinedAt = (storage, datastore) => ({ storage, listed: place(datastore) });
const group = { ...place('second'), type: 'ct', id: '101', count: 2, lastFinished: Date.UTC(2026, 10, 29, 2, 0, 5) / 1000 };

test.each([
  ['its own storage', [joinedAt('alias', 'second'), joinedAt('copy', 'second')], 'copy', 'copy'],
  ["the storage of a sync job's target", [joinedAt('main', 'main'), joinedAt('copy', 'second')], 'second on pbs', 'copy'],
  ['no storage', [joinedAt('main', 'main')], 'second on pbs', undefined],
])('a backup that is reached through %s', (_, joined, label, storage) => {
  const [copy] = groupToCopies({ joined, snapshots: new Map() }, group, label, {});
  expect(copy.volid).toBe(storage && `${storage}:backup/ct/101/2026-11-29T02:00:05Z`);
});
