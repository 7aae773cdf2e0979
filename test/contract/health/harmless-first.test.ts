/** The mail has only a finding's remark, so that sentence must hold the harmless step and the risk. */
import { expect, test } from 'vitest';
import { findingsOf } from '../../support/findings-of.ts';
import { guest } from '../../support/health-facts.ts';
import { reviewFrom } from '../../support/small-cluster.ts';
import { CASES } from './all-cases.ts';

const DEAD = { lrm: 'old timestamp - dead?' };

test('H15 leads to the dead LRM that causes it', () => {
  const nodes = { n1: {}, n2: DEAD, n3: {} };
  expect(findingsOf('H15', { placement: reviewFrom({ nodes, guests: { 100: { ha: 'started' } } }) })).toMatchObject([
    { remark: expect.stringContaining('pve-ha-lrm on n2'), causedBy: [{ check: 'PVE-H04', node: 'n2' }] },
  ]);
});

test('a node that also lacks the disk still needs a rule', () => {
  const guests = { 100: { ha: 'started', config: { scsi0: 'tank:vm-100-disk-0' }, replicas: { n3: {} } } };
  const [finding] = findingsOf('H15', { placement: reviewFrom({ nodes: { n1: {}, n2: DEAD, n3: {} }, guests }) });
  expect(finding?.remark).toContain('strict rule');
});

test.each([
  ['G29', /mounted.*restore to a new VMID/],
  ['D13', /reconnect.*restoremissing.*only if it is dead/],
  ['S06', /^extend.*no longer need/],
  ['G41', /storage before you reset/],
  ['V03', /quorum.*reboot/],
  ['Q10', /remove one.* only if/],
])('%s', (id, order) => {
  expect(findingsOf(id, CASES[`PVE-${id}`]?.fires ?? {})[0]?.remark).toMatch(order);
});

test("unlocking doesn't complete an interrupted rollback", () => {
  const [finding] = findingsOf('G01', { guestStates: [guest(100, { lock: 'rollback' })], running: [] });
  expect(finding?.remark).toContain('half written');
});
