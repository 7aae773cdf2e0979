import { expect, test } from 'vitest';
import type { Snapshot } from '../../pbs/snapshots/read-snapshots.ts';
import { doubtfulAmong } from './damage.ts';

type Given = Partial<Pick<Snapshot, 'verification' | 'missedChunkAt' | 'finished'>>;

const result = (state: 'ok' | 'failed', time: number, datastore = 'main'): Given => ({
  verification: { state, time, datastore, node: 'pbs' },
});

/** The snapshots are keyed by their time. */
test.each<[string, Record<number, Given>, number[]]>([
  ['nothing is damaged', { 10: result('ok', 11), 20: {} }, []],
  ['backups are built on one that was skipped', { 10: result('failed', 25), 20: result('ok', 21), 30: {}, 40: {} }, [20, 30, 40]],
  ['one broke off in between', { 10: result('failed', 25), 20: {}, 30: { finished: false }, 40: {} }, [20, 40]],
  ['a backup follows the failed one, so it sends all its data', { 10: {}, 20: result('failed', 25), 30: {} }, [10]],
  ['a successor has passed', { 10: result('failed', 25), 20: {}, 30: result('ok', 35), 40: {} }, [20]],
  ['the one before has passed since', { 10: result('failed', 25), 20: result('ok', 45), 30: {} }, []],
  ['a collection misses a chunk of the newest', { 10: {}, 20: { ...result('ok', 21), missedChunkAt: 25 }, 30: {} }, [10, 20, 30]],
  ['a collection misses a chunk that only an old one needs', { 10: { missedChunkAt: 25 }, 20: {}, 30: {} }, [10]],
  ['the missing chunk is back', { 10: {}, 20: { ...result('ok', 26), missedChunkAt: 25 } }, []],
  ['a failure came with a sync', { 10: result('failed', 25, 'source'), 20: result('ok', 21) }, []],
  ['a pass came with a sync', { 10: result('failed', 25), 20: result('ok', 26, 'source'), 30: result('ok', 31, 'source') }, [20]],
])('which snapshots are in doubt if %s', (_, given, expected) => {
  const snapshots = Object.entries(given)
    .map(([time, more]) => ({ time: Number(time), datastore: 'main', finished: true, verification: undefined, ...more }))
    .reverse();
  expect([...doubtfulAmong(snapshots)].map(({ time }) => time)).toEqual(expected);
});
