/** A VM that boots from a passed-through drive, which no backup can include. */

import { expect, test } from 'vitest';
import { HomeLab } from '../../support/home-lab.ts';

test.each([
  ['get_guest', 'order=usb0', true],
  ['get_guest', 'order=usb0;scsi0', false],
  ['check_backup_coverage', 'order=usb0', true],
  ['check_backup_coverage', 'order=usb0;scsi0', false],
])('%s with %s names the drive that the backups lack: %s', async (tool, boot, isNamed) => {
  const lab = new HomeLab();
  lab.addGuest(100, { config: { boot, usb0: 'host=1-2' } });
  const { summary, findings = [] } = (await lab.ask(tool, { vmid: 100 }, { form: 'structured' })).structured;
  expect(summary.includes('usb0')).toBe(isNamed);
  expect(findings.filter(({ severity }) => severity !== 'info')).toEqual([]);
});
