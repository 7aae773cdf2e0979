/** What the first answer says while Ceph or HA is at a standstill. */

import { expect, test } from 'vitest';
import { askCeph, groupLines } from '../../support/ceph-cluster.ts';
import { findingsOf } from '../../support/findings-of.ts';
import { guest, ha, haRule, NOW, node } from '../../support/health-facts.ts';

const PAUSED = {
  checks: { OSDMAP_FLAGS: ['pauserd,pausewr flag(s) set'] },
  responses: { '/cluster/ceph/flags': [{ name: 'pause', value: 1 }] },
};
const INACTIVE = {
  checks: {
    PG_AVAILABILITY: ['8 pgs inactive', ...groupLines(1, 8, 'stuck inactive for 8m, current state down, last acting [0]')],
  },
  groups: { down: 8 },
  responses: {},
};

test.each([
  ['a pause', PAUSED, 100, /storage, vm, takes no writes\. A flag stops Ceph's I\/O/],
  ['inactive PGs', INACTIVE, 100, /storage, vm, fails some writes.*Ceph pool vm/],
  ["another pool's inactive PGs", INACTIVE, 101, /no such snapshot/],
])("with %s, a guest's first line puts its stopped writes before its past", async (_, cluster, vmid, expected) => {
  const starttime = Math.floor(Date.now() / 1000) - 600;
  const upid = `UPID:n1:00000001:00000001:${starttime.toString(16).toUpperCase()}:qmrollback:${vmid}:root@pam:`;
  const task = { upid, node: 'n1', type: 'qmrollback', id: `${vmid}`, user: 'root@pam', starttime, endtime: starttime + 1 };
  const responses = { ...cluster.responses, '/nodes/{node}/tasks': [{ ...task, status: 'no such snapshot' }] };
  const { answer } = await askCeph({ ...cluster, responses }, 'get_guest', { vmid });
  expect(answer.summary).toMatch(expected);
});

test.each([true, false])("Ceph's figures are called old unless a manager is active: %s", async (available) => {
  const cluster = { status: { mgrmap: { available, num_standbys: 1 } } };
  const { answer } = await askCeph(cluster, 'get_ceph_status');
  const { findings } = await askCeph(cluster, 'check_health', { area: 'ceph' });
  const says = [answer.summary, findings[0]?.evidence].map((text) => /out of date/.test(text ?? ''));
  expect(says).toEqual([!available, !available]);
});

test("a pvestatd that is stuck shares a row with Ceph's silence", () => {
  const own = { requests: [], isShutOut: false, isStatdKnown: true, clearingStep: '', stuckStatd: { since: NOW - 180 } };
  const [stuck] = findingsOf('N19', { hangs: new Map([['n1', own]]) });
  expect(stuck.causedBy).toContainEqual(expect.objectContaining({ check: 'PVE-E12' }));
});

const APART = { type: 'resource-affinity', affinity: 'apart', nodes: [], strict: undefined, resources: ['vm:100', 'vm:101'] };

test.each([
  ['rule pinned', { rules: [haRule('pinned', { nodes: ['n9'] })] }],
  ['rule apart', { rules: [haRule('apart', APART)] }],
  ['group g', { group: 'g', groups: [{ group: 'g', nodes: ['n9'], restricted: true }] }],
  [undefined, { rules: [haRule('soft', { nodes: ['n9'], strict: false })] }],
  [undefined, { rules: [haRule('other', { nodes: ['n9'], resources: ['vm:101'] })] }],
])('a guest that waits for its recovery is told what leaves it no node: %s', (obstacle, more) => {
  const facts = { ha: ha({ 'vm:100': 'recovery', 'vm:101': 'started' }, more), nodes: [node('n1')] };
  const [{ evidence }] = findingsOf('H02', facts);
  expect(/(?:rule|group) \w+/.exec(evidence)?.[0]).toBe(obstacle);
});

test.each([
  ['has stopped', 'started', 600, 1],
  ['has stopped', 'stopped', 600, 0],
  ['runs', 'started', 5, 0],
])('a frozen guest that is off, whose LRM %s and that is to be %s', (_, requested, age, count) => {
  const managers = [{ role: 'lrm', node: 'n1', status: 'active', heartbeat: NOW - age }];
  const facts = { ha: ha({ 'vm:100': 'freeze' }, { requested, managers }), guests: [guest(100, { status: 'stopped' })] };
  expect(findingsOf('H10', facts)).toHaveLength(count);
});

test.each([
  ['undersized+peered', false],
  ['down', false],
  ['peering', true],
  ['active+undersized', true],
])("in the minute before Ceph's health reports PGs that are %s, a disk fits: %s", async (state, fits) => {
  const { rows } = await askCeph({ groups: { [state]: 8 }, storages: ['vm'] }, 'check_capacity', { disk: '1G' });
  expect(rows('candidate_storages').some((row) => row.fits === true)).toBe(fits);
});
