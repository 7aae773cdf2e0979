/** The kernel names a logical volume only by its number, so a file system on `dm-N` may be any container's on LVM. */
import { expect, test } from 'vitest';
import { rows } from '../../../src/view/answers.ts';
import { HomeLab } from '../../support/home-lab.ts';
import { GIB } from '../../support/small-cluster.ts';
import { logInKernel } from '../agreement/planted-faults.ts';

function labWithReadOnly(device) {
  const lab = new HomeLab();
  const thin = { storage: 'thin', type: 'lvmthin', vgname: 'pve', thinpool: 'data', content: 'images,rootdir' };
  lab.storages.push({ ...thin, total: 900 * GIB, used: 90 * GIB });
  const onThin = (vmid) => `thin:vm-${vmid}-disk-0,size=8G`;
  lab.addGuest(100, { type: 'lxc', config: { rootfs: onThin(100) } });
  lab.addGuest(101, { type: 'lxc', config: { mp0: `${onThin(101)},mp=/srv,backup=1` } });
  lab.addGuest(102, { type: 'lxc', status: 'stopped', config: { rootfs: onThin(102) } });
  lab.addGuest(103, { type: 'lxc', config: { unused0: 'thin:vm-103-disk-0' } });
  lab.addGuest(104, { config: { scsi0: onThin(104) } });
  logInKernel(lab, `EXT4-fs (${device}): Remounting filesystem read-only`);
  return lab;
}

test.each([
  ['dm-9', ['100', '101']],
  ['sda1', []],
])('the finding on %s names the containers %j', async (device, vmids) => {
  const { viewData } = await labWithReadOnly(device).ask('check_health', { check: 'N18' });
  const [{ evidence }] = rows(viewData, 'details');
  expect(evidence.match(/\b10\d\b/g) ?? []).toEqual(vmids);
});

test.each([
  [100, true],
  [103, false],
])('get_guest of container %i shows it: %s', async (vmid, isShown) => {
  const { viewData } = await labWithReadOnly('dm-9').ask('get_guest', { vmid });
  expect(rows(viewData, 'findings').some(({ id }) => id === 'PVE-N18')).toBe(isShown);
});

test("a running container whose configuration can't be read is named too", async () => {
  const lab = labWithReadOnly('dm-9');
  lab.fails = ({ path }) => (path.includes('/lxc/103/') ? { status: 500, reason: 'got timeout' } : undefined);
  const [{ evidence }] = rows((await lab.ask('check_health', { check: 'N18' })).viewData, 'details');
  expect(evidence.match(/\b10\d\b/g)).toEqual(['100', '101', '103']);
});
