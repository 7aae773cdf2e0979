/** What the answers about one guest say when the only backup job is disabled, or there is none. */

import { expect, test } from 'vitest';
import { DAY, HomeLab } from '../../support/home-lab.ts';

function createLab(): HomeLab {
  const lab = new HomeLab();
  const backupAges = [20 * DAY, 21 * DAY, 22 * DAY];
  lab.addGuest(100, { backupAges });
  lab.addGuest(101);
  lab.addGuest(102, { backupAges, status: 'stopped', config: { onboot: 0 } });
  lab.jobs[0].enabled = 0;
  return lab;
}

async function ask(lab: HomeLab, tool: string, args: object) {
  const { summary, findings = [] } = (await lab.ask(tool, args, { form: 'structured' })).structured;
  return { summary, alarms: findings.filter(({ severity }) => severity !== 'info').map(({ id }) => id) };
}

test.each([
  ['get_guest', {}],
  ['check_health', {}],
  ['check_health', { area: ['backups'] }],
])("%s %o calls an overdue guest's job disabled", async (tool, args) => {
  const { summary, alarms } = await ask(createLab(), tool, { vmid: 100, ...args });
  expect(alarms).toEqual(['PVE-B02']);
  expect(summary).toContain('job nightly is disabled');
});

test.each(['get_guest', 'check_health'])(
  'without any job, %s warns only of a guest in use that lacks a recent backup',
  async (tool) => {
    const lab = createLab();
    lab.jobs.pop();
    const answers = await Promise.all([100, 101, 102].map((vmid) => ask(lab, tool, { vmid })));
    expect(answers.map(({ alarms }) => alarms)).toEqual([['PVE-B02'], [], []]);
  },
);

test.each([101, 102])('guest %i, which has a recent backup or is switched off, raises no alarm', async (vmid) => {
  expect((await ask(createLab(), 'get_guest', { vmid })).alarms).toEqual([]);
});

test.each([
  ['all', 'critical', []],
  ['100', 'warning', []],
  ['101', 'warning', ['PVE-B02']],
  ['all', 'info', ['PVE-B02']],
])('accepting the fault %s as %s leaves %j', async (fault, severity, alarms) => {
  const lab = createLab();
  lab.health.ignore.push({ id: 'PVE-B02', on: 'cluster', exact: true, fault, severity, reason: 'meant' });
  for (const tool of ['get_guest', 'check_health']) expect((await ask(lab, tool, { vmid: 100 })).alarms).toEqual(alarms);
});

test("a guest's own fault comes before the cluster's lack of a job", async () => {
  const lab = createLab();
  lab.addGuest(103, { type: 'lxc', backupAges: [], row: { disk: 7.9e9 } });
  expect((await ask(lab, 'check_health', { vmid: 103 })).alarms).toEqual(['PVE-G03', 'PVE-B02']);
});
