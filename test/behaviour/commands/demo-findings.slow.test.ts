/** The demo shows a company whose faults were planted, as packages/fake-proxmox/src/company/create-company.ts lists them. */
import { expect, test } from 'vitest';
import { openHarness } from '../../support/harness.ts';

const PLANTED = {
  'the failing disk': ['critical PVE-D01 pve1 /dev/sdb', 'critical PVE-D03 pve1 tank'],
  'the data disk in no backup': ['critical PVE-B13 101 fileserver'],
  'the damaged backup': [
    'critical PBS-V01 pbs main vm/102',
    'critical PBS-J01 102 erp',
    'critical PVE-B11 102 erp',
    'warning PBS-V02 pbs verify job verify-prod',
  ],
  'the failed backup': ['warning PVE-B14 nightly'],
  'the crash': ['warning PVE-N17 pve1', 'info PVE-Q08 cluster'],
  'the NAS': ['warning PVE-S03 nas'],
  'the old disk': ['info PVE-G25 105 accounting'],
  'the guesses at the password': ['info PVE-F08 cluster'],
  "Debian's updates": ['info PVE-U01 pve1,pve2,pve3', 'info PVE-U02 pve1,pve2,pve3'],
};

/** What last night's two faults bring as the day goes on. */
const FAILED_TASK = 'warning PVE-T01 pve3';
const OVERDUE = 'warning PVE-B09 102 erp,104 mail';
const LATE_ON_SERVER = 'warning PBS-B02 pbs main vm/104';

test.each([
  ['Monday morning', '2027-01-04T07:00Z', [FAILED_TASK]],
  ['Tuesday afternoon', '2027-01-05T14:20Z', [FAILED_TASK, OVERDUE]],
  ["Wednesday, before the night's jobs are done", '2027-01-06T02:20Z', [OVERDUE, LATE_ON_SERVER]],
  ['Thursday, just after them', '2027-01-07T03:20Z', [FAILED_TASK]],
  ['Friday evening', '2027-01-08T21:00Z', [FAILED_TASK, OVERDUE]],
  ['Saturday in summer', '2027-07-03T09:00Z', [FAILED_TASK]],
  ['the Sunday on which the clocks go back', '2027-10-31T10:00Z', [FAILED_TASK]],
])('on %s, a full check finds the planted faults, and no others', async (_, time, ofThatHour) => {
  const options = { company: true, systemLog: true, backupServer: {}, coarseHistory: false, frozenClock: true };
  const demo = await openHarness({ ...options, now: Date.parse(time) });
  const { structured, unexpectedGaps = [] } = await demo.call('check_health', { deep: true }, { form: 'structured' });
  await demo.close();
  const found = structured.findings.map(({ severity, id, on }) => `${severity} ${id} ${on}`);
  expect(found.sort()).toEqual([...Object.values(PLANTED).flat(), ...ofThatHour].sort());
  expect(unexpectedGaps).toEqual([]);
});
