import { expect, test } from 'vitest';
import { parseGuestConfig } from './read-guest-config.ts';
import { measureRootDisk } from './root-disk.ts';

const MIB = 2 ** 20;
/** A real ext4 file system on a volume of 8 GiB, filled until writes failed. */
const FULL = { maxDisk: 8_350_298_112, disk: 7_904_026_624 };

const measure = (rootfs: string, figures = FULL) => measureRootDisk(figures, parseGuestConfig({ rootfs }, 'lxc'));

test.each([
  'local-lvm:vm-101-disk-0',
  'local:101/vm-101-disk-0.raw',
  'ceph:base-900-disk-0/vm-101-disk-0',
  'subvol-store:vm-101-disk-0',
])('%s is full where Proxmox VE shows 94.7%%', (volume) => {
  expect(measure(`${volume},size=8G`)).toMatchObject({ share: 1, free: 0, shareInProxmox: expect.closeTo(0.947, 3) });
});

test.each([
  'tank:subvol-101-disk-0',
  'tank:basevol-900-disk-0/subvol-101-disk-0',
  'btrfs:101/subvol-101-disk-0.subvol',
  '/srv/ct',
])('%s has no reserve', (volume) => {
  expect(measure(`${volume},size=8G`)).toMatchObject({ usable: FULL.maxDisk, shareInProxmox: undefined });
});

test('the free space is what df shows inside', () => {
  expect(Math.round(measure('lvm:vm-101-disk-0,size=8G', { ...FULL, disk: 7_557_019_791 }).free / MIB)).toBe(331);
});

test.each([',size=80G', ',size=1G', ''])('a size that is outdated or missing gives way to the measured one: %j', (size) => {
  expect(measure(`lvm:vm-101-disk-0${size}`).usable / FULL.maxDisk).toBeCloseTo(0.948, 3);
});

test("without a configuration Proxmox VE's figures stand, and without figures there is no measure", () => {
  expect(measureRootDisk(FULL, undefined)).toMatchObject({ usable: FULL.maxDisk, shareInProxmox: undefined });
  expect(measureRootDisk({ ...FULL, disk: undefined }, undefined)).toBeUndefined();
  expect(measureRootDisk({ disk: 0, maxDisk: 0 }, undefined)).toBeUndefined();
});
