/** A new series of kernels that failed to install. The list of packages lacks it, so only APT's history shows it. */
import { expect, test } from 'vitest';
import { HOUR, HomeLab, NOW } from '../../support/home-lab.ts';

const KERNEL = 'proxmox-kernel-7.1';
const run = (hoursAgo: number, name: string, action: string, error?: string) => ({
  'start-time': NOW - hoursAgo * HOUR,
  'end-time': NOW - hoursAgo * HOUR + 60,
  error,
  packages: [{ package: name, action }],
});
const FAILED = run(2, KERNEL, 'install', 'dpkg returned an error code (1)');

function labWith(runs: readonly object[], kernelState?: string, version = '9.2.31') {
  const lab = new HomeLab();
  lab.responses['/version'] = { version };
  lab.responses['/nodes/{node}/version'] = { version };
  lab.responses['/nodes/{node}/apt/history'] = runs;
  lab.responses['/nodes/{node}/apt/versions'] = [
    { Package: 'pve-manager', Version: version, CurrentState: 'Installed' },
    ...(kernelState === undefined ? [] : [{ Package: KERNEL, Version: '7.1.4-1', CurrentState: kernelState }]),
  ];
  return lab;
}

const isSafe = async (lab: HomeLab) =>
  /^safe: yes/m.test((await lab.ask('get_node_status', { node: 'pve1', sections: ['reboot'] })).text);

test.each([
  ['failed', [FAILED], undefined, false],
  ['failed, and is listed as not installed', [FAILED], 'NotInstalled', false],
  ['was interrupted', [{ ...FAILED, error: undefined, 'end-time': undefined, running: 0 }], undefined, false],
  ['was repaired with dpkg', [FAILED], 'Installed', true],
  ['was removed with APT', [run(1, KERNEL, 'purge'), FAILED], undefined, true],
  ["wasn't what failed", [run(2, 'nvidia-kernel-470xx-dkms', 'install', 'failed')], undefined, true],
])('the installation of a kernel %s', async (_, runs, state, isFine) => {
  const lab = labWith(runs, state);
  expect(await isSafe(lab)).toBe(isFine);
  const { findings = [] } = (await lab.ask('get_node_status', { node: 'pve1' }, { form: 'structured' })).structured;
  expect(findings.some(({ id }) => id === 'PVE-V06')).toBe(!isFine);
});

test("a reboot isn't called safe if APT's history can't be read", async () => {
  const lab = labWith([FAILED]);
  lab.fails = ({ path }) => (path.endsWith('/apt/history') ? { status: 500, reason: 'broken' } : undefined);
  expect(await isSafe(lab)).toBe(false);
});

test('an older release costs no request', async () => {
  const { sent } = await labWith([], undefined, '9.2.30').ask('check_health', { check: ['V06'] });
  expect(sent.filter(({ path }) => /pve1\/(?:version|apt\/history)$/.test(path))).toEqual([]);
});
