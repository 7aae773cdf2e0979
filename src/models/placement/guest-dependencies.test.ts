import { expect, test } from 'vitest';
import { parseDisks } from '../../pve/guests/guest-disks.ts';
import { isEssentialDiskOrBindMount } from './guest-dependencies.ts';

test.each([
  ['rootfs', 'tank:subvol-100-disk-0,size=8G', true],
  ['mp0', '/srv/media,mp=/media', true],
  ['unused0', 'tank:subvol-100-disk-1', false],
])('whether a container needs %s: %s to run: %s', (key, value, expected) => {
  expect(parseDisks(new Map([[key, value]]), 'lxc').map(isEssentialDiskOrBindMount)).toEqual([expected]);
});
