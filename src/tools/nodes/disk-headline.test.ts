import { expect, test } from 'vitest';
import { HomeLab } from '../../../test/support/home-lab.ts';
import { headlineOf } from '../../../test/support/read-answer.ts';
import { NO_GAPS } from '../../api/reading.ts';
import { diskLines } from './disk-headline.ts';

test('the first line names the parts that were not read, instead of counting the others', () => {
  const unread = { disks: undefined, groups: undefined, thin: undefined, zfs: undefined };
  const node = { node: 'n1', asked: new Set(['disks', 'lvm', 'directories'] as const), ...unread, directories: [] };
  const { headline } = diskLines([node], NO_GAPS, (_): _ is number => false, false, { configs: [], storages: [] });
  expect(headline).toBe("Couldn't read the disks or volume groups of n1.");
});

test.each([
  [0.969, true],
  [0.96, false],
])('at %d of its size, a pool is said to refuse writes: %s', async (share, isFull) => {
  const lab = new HomeLab();
  lab.pools[0].alloc = share * lab.pools[0].size;
  lab.storages[1].used = (isFull ? 1 : 0.99) * lab.storages[1].total;
  expect(headlineOf((await lab.ask('list_node_disks')).text).includes('writes fail')).toBe(isFull);
});
