import { expect, test } from 'vitest';
import { parseDisks } from '../../pve/guests/guest-disks.ts';
import { hookStatusMeaning } from './hook-status.ts';

const log = (status: number, hook = 'lxc.hook.pre-start') =>
  `Script exited with status ${status}\ninit: Failed to run ${hook} for it`;
const having = (key: string) => ({ rawLines: [{ key, value: 'x' }], disks: [] });

test("a hook's status is explained only where the hook is known", () => {
  expect(hookStatusMeaning(log(28), having('lxc.idmap'))).toContain('full');
  expect(hookStatusMeaning(log(127), having('lxc.hook.pre-start'))).toContain('127');
  expect(hookStatusMeaning(log(28), having('lxc.hook.pre-start'))).toBeUndefined();
  expect(hookStatusMeaning(log(28), undefined)).toBeUndefined();
  expect(hookStatusMeaning(log(28, 'autodev hooks'), having('lxc.idmap'))).toBeUndefined();
  expect(hookStatusMeaning(log(25), having('lxc.idmap'))).toBeUndefined();
});

test("a missing folder points to the container's bind mounts, and not to its volumes", () => {
  const values = new Map(Object.entries({ mp0: '/srv/photos,mp=/srv', mp1: 'local:7/subvol-7-disk-1.subvol,mp=/data' }));
  const meaning = hookStatusMeaning(log(2), { rawLines: [], disks: parseDisks(values, 'lxc') });
  expect(meaning?.match(/mp\d|\/srv\/photos/g)).toEqual(['mp0', '/srv/photos']);
});
