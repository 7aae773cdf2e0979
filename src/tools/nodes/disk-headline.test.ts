import { expect, test } from 'vitest';
import { NO_GAPS } from '../../api/reading.ts';
import { diskLines } from './disk-headline.ts';

test('the first line names the parts that were not read, instead of counting the others', () => {
  const unread = { disks: undefined, groups: undefined, thin: undefined, zfs: undefined };
  const node = { node: 'n1', asked: new Set(['disks', 'lvm', 'directories'] as const), ...unread, directories: [] };
  const { headline } = diskLines([node], NO_GAPS, (_): _ is number => false, false, []);
  expect(headline).toBe("Couldn't read the disks or volume groups of n1.");
});
