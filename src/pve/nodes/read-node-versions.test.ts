import { expect, test } from 'vitest';
import { kernelPending, parseNodeVersions } from './read-node-versions.ts';

test.each([
  ['6.14.8-2-bpo12-pve', ['6.8.12-20-pve', '6.14.8-2-bpo12-pve', '6.14.11-4-bpo12-pve'], '6.14.11-4-bpo12-pve', true],
  ['6.8.12-20-pve', ['6.8.12-20-pve', '6.14.8-2-bpo12-pve'], '6.14.8-2-bpo12-pve', true],
  ['6.14.8-2-bpo12-pve', ['6.8.12-20-pve', '6.14.8-2-bpo12-pve'], '6.14.8-2-bpo12-pve', false],
  // The upgrade to release 9 brings the kernel of which the running one is a backport.
  ['6.14.8-2-bpo12-pve', ['6.14.8-2-bpo12-pve', '6.14.8-2-pve'], '6.14.8-2-pve', true],
  ['6.14.8-2-pve', ['6.14.8-2-bpo12-pve', '6.14.8-2-pve'], '6.14.8-2-pve', false],
])(
  'running %s with %j installed, the newest kernel is %s, and a reboot is pending: %s',
  (running, kernels, newest, isPending) => {
    const rows = kernels.map((kernel) => ({
      Package: `proxmox-kernel-${kernel}-signed`,
      Version: '1',
      CurrentState: 'Installed',
    }));
    const { newestKernel } = parseNodeVersions(rows);
    expect([newestKernel, kernelPending(running, newestKernel)]).toEqual([newest, isPending]);
  },
);
