import { expect, test } from 'vitest';
import { buildGuest } from './guest-builder.ts';

test.each([
  ['local-lvm:vm-100-disk-0', 0.948],
  ['tank:subvol-100-disk-0', 1],
])('a full container on %s shows a share of %d', (volume, share) => {
  const spec = { vmid: 100, node: 'pve1', power: 'running', diskUse: 1, config: { rootfs: `${volume},size=8G` } };
  const { disk, maxdisk } = buildGuest('lxc', spec, 0, 8);
  expect(disk / maxdisk).toBeCloseTo(share, 3);
});
