/** What the checks know of an updated cluster must also show in the tool for that subject. */

import { expect, onTestFinished, test } from 'vitest';
import { type Harness, openHarness } from '../../support/harness.ts';
import { tableOf } from '../../support/read-answer.ts';

async function clusterWith(match: RegExp, data: unknown): Promise<Harness> {
  const h = await openHarness();
  onTestFinished(() => h.close());
  h.demo.faults.add({ kind: 'changed', match, change: () => ({ status: 200, body: JSON.stringify({ data }) }) });
  return h;
}

test("get_firewall_rules names a rule's unknown setting", async () => {
  const rule = { type: 'in', action: 'ACCEPT', enable: 1 };
  const h = await clusterWith(/\/cluster\/firewall\/rules$/, [rule, { ...rule, country: 'de' }]);
  const { text } = await h.call('get_firewall_rules');
  expect(tableOf(text, 'rules').map((row) => row['unknown_settings'])).toEqual(['', 'country']);
});

test('get_guest names the unknown setting of a job that may select the guest', async () => {
  const h = await clusterWith(/\/cluster\/backup$/, [{ id: 'j', schedule: '02:00', vmid: '101', 'by-tag': 'web' }]);
  expect((await h.call('get_guest', { vmid: 100 })).text).toContain('by-tag');
  expect((await h.call('get_guest', { vmid: 101 })).text).not.toContain('by-tag');
});

test.each([
  ['AUTH_INSECURE_SERVICE_TICKETS', true],
  ['AUTH_INSECURE_GLOBAL_ID_RECLAIM', false],
])('get_ceph_status explains %s by the old keys: %s', async (check, isExplained) => {
  const health = { status: 'HEALTH_ERR', checks: { [check]: { severity: 'HEALTH_ERR', summary: { message: 'insecure' } } } };
  const h = await clusterWith(/\/ceph\/status$/, { health });
  const { text } = await h.call('get_ceph_status');
  expect(text.includes('pve-cephx-rotate-service-keys')).toBe(isExplained);
});

test("a job's unknown setting qualifies the count of guests without a job, and their coverage", async () => {
  const h = await clusterWith(/\/cluster\/backup$/, [
    { id: 'j', schedule: '02:00', storage: 'pbs-main', all: 1, 'skip-tag': 'web' },
  ]);
  expect((await h.call('check_backup_coverage', { vmid: 100 })).text).toContain('skip-tag');
  expect((await h.call('list_backup_jobs')).text).toMatch(/^[^\n]*Can't tell whether every guest is in an enabled backup job/);
});
