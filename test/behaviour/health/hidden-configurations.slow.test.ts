/** How an answer names the containers whose environment variables hide their configuration. */

import { expect, test } from 'vitest';
import { HomeLab } from '../../support/home-lab.ts';

function labHiding(vmids: readonly number[]) {
  const lab = new HomeLab();
  for (const vmid of [101, 102, 103]) lab.addGuest(vmid, { type: 'lxc' });
  lab.fails = ({ path }) => {
    const vmid = Number(/\/lxc\/(\d+)\/(?:config|pending)/.exec(path)?.[1]);
    return vmids.includes(vmid)
      ? { status: 403, reason: `Permission check failed (/vms/${vmid}, VM.Config.Options)` }
      : undefined;
  };
  return lab;
}

test.each([
  [[102], 'the configuration of guest 102.', 'settings (guest 102)'],
  [[101, 103], 'the configurations of guests 101 and 103.', 'settings (guest 101, guest 103)'],
  [[101, 102, 103], 'the configurations of 3 guests.', 'settings (guest 101, guest 102, guest 103)'],
])('all of %j are named or counted', async (vmids, inHeadline, inLastLine) => {
  expect((await labHiding(vmids).ask('check_health', { check: ['G23'] })).text).toContain(inHeadline);
  expect((await labHiding(vmids).ask('check_health')).text).toContain(inLastLine);
});
