import { expect, test } from 'vitest';
import { guestOfFault } from './guest-of-fault.ts';

test.each([
  ['qmigrate 100', 100],
  ['vzdump from 100', 100],
  ['vzdump nightly', undefined],
  ['cephdestroyosd 100', undefined],
  ['aptupdate', undefined],
])('the guest of "%s" is %s', (fault, vmid) => {
  expect(guestOfFault(fault)).toBe(vmid);
});
