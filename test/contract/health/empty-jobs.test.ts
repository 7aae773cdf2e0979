/** A backup job whose pool is gone or empty starts no task, so only we can tell. */

import { expect, test } from 'vitest';
import { rows } from '../../../src/view/answers.ts';
import { DAY } from '../../support/home-lab.ts';
import { failReads } from '../../support/limited-labs.ts';
import { ReplicatedLab } from '../../support/replicated-lab.ts';

const JOB = { type: 'vzdump', enabled: 1, schedule: '02:00', storage: 'pbs', mode: 'snapshot' };

function labWith(others = [], status = 'running', selection = { pool: 'gone' }) {
  const lab = new ReplicatedLab(['pve1']);
  lab.addGuest(100, { status, row: { node: 'pve1' } });
  lab.jobs = [{ id: 'pooled', ...selection }, ...others].map((job) => ({ ...JOB, ...job }));
  return lab;
}

function asServer(lab) {
  lab.guest(100).config.ipconfig0 = 'ip=10.0.0.40/24';
  return lab;
}

function withoutBackups(lab) {
  lab.guest(100).backupAges = [];
  return lab;
}

test.each([
  ['a running guest is in no job', labWith(), 'warning'],
  ["the guest's other job is disabled", labWith([{ id: 'b', all: 1, enabled: 0 }]), 'warning'],
  ['the guest is stopped', labWith([], 'stopped'), 'info'],
  ['the guest has never had a backup', withoutBackups(labWith()), 'info'],
  ["the guest's backups can't be listed", failReads(withoutBackups(labWith()), /\/(content|prunebackups)$/), 'warning'],
  ["the backup server's backups can't be listed", failReads(asServer(withoutBackups(labWith())), /\/prunebackups$/), 'info'],
  ['the backup server has had backups', asServer(labWith()), 'warning'],
  ['another job has the guest', labWith([{ id: 'b', vmid: '100' }]), 'info'],
  ['another job excludes the guest', labWith([{ id: 'b', all: 1, exclude: '100' }]), 'info'],
  ['a disabled job excludes the guest', labWith([{ id: 'b', all: 1, exclude: '100', enabled: 0 }]), 'info'],
  ['the job lists a deleted guest instead of a pool', labWith([], 'running', { vmid: '999' }), 'info'],
])('%s', async (_, lab, severity) => {
  const { viewData } = await lab.ask('check_health', { check: 'B08' });
  expect(rows(viewData, 'details').find(({ on }) => on === 'pooled')).toMatchObject({ severity });
});

test.each([
  ['the guest is stopped', false, (lab) => Object.assign(lab.guest(100), { status: 'stopped', uptime: 0 })],
  ["the guest's state is unknown", false, (lab) => Object.assign(lab.guest(100), { status: 'unknown', uptime: 0 })],
  ['the job is disabled', false, (lab) => Object.assign(lab.jobs[0], { enabled: 0 })],
  ['the job is removed', false, (lab) => lab.jobs.pop()],
  ['the job gets the guest', true, (lab) => Object.assign(lab.jobs[0], { pool: undefined, vmid: '100' })],
  ['a job for all guests replaces it', true, (lab) => lab.jobs.splice(0, 1, { ...JOB, id: 'new', all: 1 })],
])('if %s, that is good news: %s', async (_, isGoodNews, change) => {
  const lab = labWith();
  await lab.report();
  change(lab);
  const { comparison } = await lab.pass(DAY).report();
  const kinds = comparison.changes.filter(({ finding }) => finding.check === 'PVE-B08').map(({ kind }) => kind);
  expect(kinds.some((kind) => kind === 'resolved' || kind === 'better')).toBe(isGoodNews);
});
